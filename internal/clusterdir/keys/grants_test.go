package keys

import (
	"path"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func FuzzParseGrants(f *testing.F) {
	for _, name := range []string{"alice", "../../alice"} {
		f.Add(must.Get((&grants{Directory: "prod", People: []Grant{
			{Person: Person{Name: name, Role: operator.Admin}, Context: name},
		}}).encode()))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		g, err := parseGrants(content)
		if err != nil {
			return
		}
		for _, p := range g.People {
			if path.Dir(p.grantFile()) != folderOf(p.Role) || !filepath.IsLocal(p.Context) {
				t.Errorf("%+v leads out of its folder", p)
			}
		}
	})
}
