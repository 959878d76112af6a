package snapshot

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func decision(id string, leftOut bool, hour int) leftout.Record {
	return leftout.Record{id: {LeftOut: leftOut, By: "a", At: time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC)}}
}

func TestBucketsKeepEveryVersionOfTheRecordOnce(t *testing.T) {
	bucket := newBucket(t).sink()
	directory := File{Directory: t.TempDir()}
	prod := Recoveries{Cluster: "prod", Sinks: []Sink{directory, bucket}}
	other := Recoveries{Cluster: "prod.eu", Sinks: prod.Sinks}
	undone := decision("b", false, 2)
	for _, record := range []leftout.Record{nil, undone, decision("b", true, 1), decision("c", true, 1), undone} {
		must.NoError(t, prod.Publish(t.Context(), record))
	}
	must.NoError(t, other.Publish(t.Context(), decision("d", true, 1)))

	got, err := prod.Read(t.Context())
	if want := undone.Merge(decision("c", true, 1)); err != nil || !got.Equal(want) {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
	if names := list(t, bucket); len(names) != 4 {
		t.Errorf("the bucket contains %v, want four versions", names)
	}
	if names := list(t, directory); len(names) > 0 {
		t.Errorf("the node's own directory contains %v", names)
	}
}

func TestADamagedCopyOrBucketHidesNoOtherRecord(t *testing.T) {
	const damaged = "prod.recoveries.0000000000000000.json"
	refusing := newBucket(t)
	refusing.before = func(w http.ResponseWriter, _ *http.Request) bool {
		s3Response(w, http.StatusForbidden, "AccessDenied", "no")
		return false
	}
	bucket := newBucket(t).sink()
	must.NoError(t, objectstore.Put(t.Context(), bucket, damaged, []byte("{")))
	prod := Recoveries{Cluster: "prod", Sinks: []Sink{refusing.sink(), bucket}}
	if err := prod.Publish(t.Context(), decision("b", true, 1)); err == nil {
		t.Error("the refusal is not reported")
	}

	got, err := prod.Read(t.Context())
	if !got.Excludes("b") || err == nil || !strings.Contains(hints.Render(err), damaged) {
		t.Errorf("got %v and %v", got, err)
	}
}
