package rollout

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/sbom"
	"github.com/strongroom/strongroom/internal/node"
)

var digest = strings.Repeat("ab", 32)

func write(t *testing.T, dir, name string, content []byte) string {
	t.Helper()
	name = filepath.Join(dir, name)
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// baked returns the output directory of an image whose SBOM lists a server with this version and digest.
func baked(t *testing.T, version, sha256 string) string {
	t.Helper()
	dir := t.TempDir()
	write(t, dir, "manifest.json", fmt.Appendf(nil, `{"schema": "strongroom.image/v1", "version": "2.0.0", "root_hash": "cd", "profile": "vault/vm",
		"parameters": {"api_port": "8200"}, "binaries": [{"path": "/usr/bin/vault", "sha256": %q}]}`, digest))
	documents, err := sbom.Inventory{Name: "image", Version: "2.0.0", Distribution: "debian/trixie", Created: time.Unix(1, 0), Programs: []sbom.Program{
		{Path: "/usr/bin/vault", SHA256: sha256, Main: sbom.Module{Path: "github.com/hashicorp/vault", Version: version}},
	}}.Documents()
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, sbom.CycloneDXName, documents[sbom.CycloneDXName])
	return dir
}

func TestReleaseComesFromTheSBOMOfTheSameProgram(t *testing.T) {
	for _, c := range []struct{ version, sha256, want string }{
		{"v1.20.4", digest, "v1.20.4"},
		{"v1.20.4", strings.Repeat("ef", 32), ""},
		{"v1.21.0-rc1.0.20260501120000-0123456789ab+dirty", digest, ""},
		{"", digest, ""},
	} {
		target, err := ReadBaked(baked(t, c.version, c.sha256), nil)
		if err != nil || target.Release != c.want || target.Server != "vault" || target.Parameters["api_port"] != "8200" {
			t.Errorf("%+v: %v, %+v", c, err, target)
		}
	}
}

func TestProofOfTheSameImageAddsReleaseAndWaivers(t *testing.T) {
	expires := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for root, applies := range map[string]bool{"cd": true, "another": false} {
		dir := baked(t, "", digest)
		proof, err := json.Marshal(report.Document{
			Schema: report.Schema, Stage: control.StageRun, Verdict: check.Pass, Host: report.Host{RootHash: root}, Node: report.Node{ServerVersion: "2.0.1"},
			Controls: []report.Control{
				{ID: "is-waived", Severity: control.Must, Stage: control.StageBoot, Outcome: control.Waived, Waiver: &report.Waiver{Expires: expires}},
				{ID: "it-passes", Severity: control.Must, Stage: control.StageBoot, Outcome: control.Pass, Waiver: &report.Waiver{Expires: expires}},
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		write(t, dir, proofName, proof)
		target, err := ReadBaked(dir, nil)
		if err != nil || (target.Release == "2.0.1") != applies || (len(target.Waivers) == 1 && target.Waivers["is-waived"].Equal(expires)) != applies {
			t.Errorf("a proof of the root %s: %v, %+v", root, err, target)
		}
	}
}

func TestNodeConfigMustBeANodeHCL(t *testing.T) {
	dir := baked(t, "", digest)
	good := []byte("cluster {\n  name = \"prod\"\n}\nserver { \"ui\" = true }\n") // The server block has the server's syntax.
	if target, err := ReadBaked(dir, []string{write(t, dir, "node.hcl", good)}); err != nil || !slices.Equal(target.Configs, []string{node.Digest(good)}) {
		t.Errorf("%v, %+v", err, target)
	}
	for content, want := range map[string]string{
		"": "node.hcl is not a node.hcl", "cluster {\n": "node.hcl:1",
		"a = " + strings.Repeat("[", 100):                                           "nested too deeply",
		"b {\n" + strings.Repeat(")", 100) + "\n}\na = " + strings.Repeat("[", 100): "nested too deeply",
	} {
		if _, err := ReadBaked(dir, []string{write(t, dir, "node.hcl", []byte(content))}); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("%q: %v; want %s", content, err, want)
		}
	}
}
