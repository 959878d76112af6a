package nodeclient_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestOneConnectionIsNotReplaced(t *testing.T) {
	site := operatortest.NewSite(t)
	n := site.Start("node-1", nil)
	pinned := must.Get(site.Client(n, operator.Reader).Pin(t.Context()))
	err := pinned.OnOneConnection(t.Context(), func(one *nodeclient.Pinned) error {
		for range 3 {
			must.Get(one.Hello(t.Context()))
		}
		n.Restart()
		must.Get(pinned.Hello(t.Context()))
		if _, err := one.Hello(t.Context()); err == nil {
			t.Error("a request has reached another listener with the same key")
		}
		return nil
	})
	must.NoError(t, err)
}
