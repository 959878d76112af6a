package images

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type prod struct{ clusterdir.Provider }

func (prod) Cluster() clusterdir.Cluster { return clusterdir.Cluster{Name: "prod"} }

// listingOf shows the copies on this computer.
func listingOf(t *testing.T, v verifier) *Listing {
	l := &Listing{run: &clusterdir.Run{Dir: v.dir, Provider: prod{}, Say: func(string) {}}}
	l.add(t.Context(), l.local())
	return l
}

// misreading fails each read, or returns other bytes if it has no error.
type misreading struct {
	snapshot.File
	err error
}

func (m misreading) Open(context.Context, string) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader("other")), m.err
}

func TestFailedReadBackSparesOnlyAnEarlierCopy(t *testing.T) {
	for name, test := range map[string]struct {
		err              error
		wasListed, stays bool
	}{
		"earlier copy": {io.ErrUnexpectedEOF, true, true},
		"new copy":     {io.ErrUnexpectedEOF, false, false},
		"damaged copy": {nil, true, false},
	} {
		store := misreading{snapshot.File{Directory: t.TempDir()}, test.err}
		c := Copy{cluster: "prod", store: store}
		must.Get(c.sum.Write([]byte("image")))
		l := &Listing{run: &clusterdir.Run{Say: func(string) {}}}
		if test.wasListed {
			l.Copies = []Copy{c}
		}
		err := l.put(t.Context(), c, store, strings.NewReader("image"))
		stays := len(must.Get(store.List(t.Context()))) > 0
		if err == nil || stays != test.stays {
			t.Errorf("%s: it stays: %t, after the error %v", name, stays, err)
		}
	}
}

func TestPruneKnowsImagesOfAnEarlierKeyByTheirRootHash(t *testing.T) {
	v := newImage(t, 16)
	must.NoError(t, listingOf(t, v).Keep(t.Context(), v.image))
	write(v, clusterdir.SigningPublicKey, must.Get(signature.PublicPEM(keyOf(2).Public())))
	leftAfter := func(ownRootHash string) int {
		listingOf(t, v).Prune(t.Context(), []string{ownRootHash}, func(clusterdir.Image) bool { return true })
		return len(listingOf(t, v).Copies)
	}
	if leftAfter("another") != 1 {
		t.Error("the image of another directory was deleted")
	}
	if leftAfter(v.image.RootHash) != 0 {
		t.Error("the directory's own image was left")
	}
}
