package bundle

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestEarlierNodeShowsWhatIsInForce(t *testing.T) {
	root := t.TempDir()
	must.NoError(t, os.MkdirAll(filepath.Join(root, "run/hostcheck"), 0o755))
	nodeHCL := `operator {
  clients = ["192.0.2.0/24"]
  revoked = ["0A:BC"]
}
seal "transit" { token = "credential:strongroom.seal.token" }
` + credential.Versions{"strongroom.seal.token": "0123456789abcdef"}.Comments()[0] + "\n"
	write := func(content string) {
		must.NoError(t, os.WriteFile(filepath.Join(root, "run/hostcheck/node.hcl"), []byte(content), 0o600))
	}
	site := operatortest.NewSite(t)
	collector := diagnose.Collector{Root: root, Capture: func(context.Context, io.Writer) error { return nil }}
	client := site.Client(site.Start("a", collector.Handlers()), operator.Reader)
	status := &operator.NodeStatus{ConfigDigest: "any", Image: operator.Image{FeatureLevel: feature.Oldest}}

	write(nodeHCL)
	got := must.Get(InForce(t.Context(), client, status))
	if fmt.Sprint(got) != "{[abc] map[strongroom.seal.token:0123456789abcdef]}" {
		t.Errorf("got %v", got)
	}
	write("operator {")
	if got, err := InForce(t.Context(), client, status); err == nil {
		t.Errorf("an unreadable file gives %v", got)
	}
}
