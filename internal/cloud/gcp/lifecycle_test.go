package gcp

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
)

func TestNotices(t *testing.T) {
	values := map[string]string{"preempted": "FALSE", "maintenance-event": "NONE"}
	n := cloudtest.NewNetwork(t)
	n.Metadata(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Metadata-Flavor", "Google")
		text, there := values[strings.TrimPrefix(r.URL.Path, "/computeMetadata/v1/instance/")]
		if r.Header.Get("Metadata-Flavor") != "Google" || r.Host != "metadata.google.internal" || !there {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		fmt.Fprint(w, text)
	}))
	c := retirement().Open(n.Instance(Name), nil)
	cloudtest.Polls(t, c, lifecycle.None, "") // no graceful shutdown: its key is not there
	values["shutdown-details/stop-state"] = "UNSPECIFIED"
	values["maintenance-event"] = "MIGRATE_ON_HOST_MAINTENANCE"
	cloudtest.Polls(t, c, lifecycle.None, "")
	values["maintenance-event"] = "TERMINATE_ON_HOST_MAINTENANCE"
	cloudtest.Polls(t, c, lifecycle.Restart, "for maintenance")
	values["shutdown-details/stop-state"] = "PENDING_STOP"
	cloudtest.Polls(t, c, lifecycle.Terminate, "stops or deletes")
	values["preempted"] = "TRUE"
	cloudtest.Polls(t, c, lifecycle.Terminate, "preempts")
	if err := errors.Join(c.Extend(t.Context(), lifecycle.Notice{}), c.Release(t.Context(), lifecycle.Notice{})); err != nil {
		t.Error(err)
	}
}
