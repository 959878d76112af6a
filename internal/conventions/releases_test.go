package conventions

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/release"
)

func TestManualTablesOfTestedReleases(t *testing.T) {
	table := docstest.Header("Server", "Releases")
	for _, id := range []string{"vault", "openbao"} {
		table += docstest.Row(must.Get(server.Find(id)).Name, strings.Join(release.Tested[id], ", "))
	}
	docstest.Regions{"tested": table}.Check(t, "compatibility", *update)
}
