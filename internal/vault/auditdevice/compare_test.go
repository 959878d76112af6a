package auditdevice

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/config"
)

const (
	discard = `file_path = "discard"`
	usual   = `options { ` + discard + `, hmac_accessor = "false" }`
	// storedBlocks were declared by the previous active node. The cluster also has api/ from the API.
	storedBlocks = `audit "file" "main" { ` + usual + ` }` + "\n" + nestedBlock
	nestedBlock  = `audit "file" "site/a" { ` + usual + ` }` + "\n"
)

// declarations contain our reason for a conflict, and a part of the server's. Both are empty if there is none.
var declarations = []struct{ name, block, ours, theirs string }{
	{"the same", `audit "file" "main" { ` + usual + ` }`, "", ""},
	{"another spelling", `audit { type = "file", path = "main/", local = false, description = "", ` + usual + ` }`, "", ""},
	{"type", `audit "syslog" "main" { ` + usual + ` }`, "in type", "different types"},
	{"description", `audit "file" "main" { description = "x", ` + usual + ` }`, "in description", "different descriptions"},
	{"local", `audit "file" "main" { local = true, ` + usual + ` }`, "in local", "different values for local"},
	{"a value's spelling", `audit "file" "main" { options { ` + discard + `, hmac_accessor = "0" } }`,
		"in hmac_accessor", "hmac_accessor differs"},
	{"an option less", `audit "file" "main" { options { ` + discard + ` } }`, "in hmac_accessor", "missing option hmac_accessor"},
	{"a default", `audit "file" "main" { options { ` + discard + `, hmac_accessor = "false", format = "json" } }`,
		"in format", "missing option format"},
	{"an empty option", `audit "file" "main" { options { ` + discard + `, hmac_accessor = "false", mode = "" } }`,
		"in mode", "missing option mode"},
	{"from the API", `audit "file" "api" { options { ` + discard + ` } }`, "through the API", "already created by API"},
	{"above a path", `audit "file" "site" { ` + usual + ` }`, "stored device site/a/", "path already in use"},
	{"below a path", `audit "file" "main/b" { ` + usual + ` }`, "stored device main/", "path already in use"},
	{"a new name", `audit "file" "main-2" { options { ` + discard + ` } }`, "", ""},
}

func declare(blocks string) Table {
	return DeclaredIn(must.Get(config.Parse("openbao.hcl", []byte(blocks))))
}

func storedDevices() Table {
	stored := declare(storedBlocks + `audit "file" "api" { options { ` + discard + ` } }`)
	stored.SetOrigins([]string{"main", "site/a/"})
	return stored
}

func wantConflict(t *testing.T, found []Conflict, reason string) {
	t.Helper()
	if reason == "" && len(found) == 0 {
		return
	}
	if reason == "" || len(found) != 1 || !strings.HasSuffix(found[0].Reason, reason) {
		t.Errorf("got %+v, want %q", found, reason)
	}
}

func TestConflictsNameWhatDiffers(t *testing.T) {
	for _, c := range declarations {
		t.Run(c.name, func(t *testing.T) { wantConflict(t, Conflicts(declare(c.block), storedDevices()), c.ours) })
	}
}

func TestOnlyDeclaredDevicesWithoutASuccessorAreLost(t *testing.T) {
	for block, want := range map[string][]string{
		`audit "file" "new" { ` + usual + ` }`:   nil,
		`audit "syslog" "new" { ` + usual + ` }`: {"main/", "site/a/"},
	} {
		if got := Lost(declare(block), storedDevices()); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", block, got, want)
		}
	}
}

func TestConflictsContainNoAddress(t *testing.T) {
	err := Check(declare(`audit "socket" "s" { options { address = "192.0.2.1:9" } }`),
		declare(`audit "socket" "s" { options { address = "192.0.2.2:9" } }`))
	if err == nil || strings.Contains(hints.Render(err), "192.0.2") {
		t.Errorf("got %v", err)
	}
}
