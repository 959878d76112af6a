package scalinggroup

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestProviderThatAnEarlierReleaseHasLockedGetsAHint(t *testing.T) {
	s := newScene(t)
	s.useTerraform()
	for name, content := range map[string]string{
		"module/versions.tf":  "terraform {\nrequired_providers {\nexample = { source = \"localhost/test/example\", version = \"~> 5.1\" }\n}\n}\n",
		".terraform.lock.hcl": "provider \"localhost/test/example\" {\nversion = \"4.74.0\"\n}\n",
	} {
		must.NoError(t, writeFile(s.run.Dir, name, []byte(content)))
	}
	p, _ := s.listen()
	err := p.terraform.install(t.Context(), "-plugin-dir="+t.TempDir())
	if err == nil || !strings.Contains(hints.Render(err), "-chdir="+string(s.run.Dir)+" init -upgrade -backend=false") {
		t.Errorf("got %v", err)
	}
}
