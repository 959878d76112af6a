package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// The zone is not in the printed configuration, and it can take the vote from most members.
func TestCheckSaysWhenANodeWouldTakeTheZoneOfItsCloud(t *testing.T) {
	const start = `cluster { name = "test" }
api_addr     = "https://node.example:8200"
cluster_addr = "https://10.1.2.3:8201"
firewall { api_clients = ["10.0.0.0/8"] }
`
	const license = "license { key = \"credential:strongroom.license\" }\n"
	profile := checktest.Compile(t, checktest.Profile()).Profile
	image := validate.Image{Server: checktest.Product(t, profile), Parameters: profile.Parameters}
	for blocks, want := range map[string]bool{
		license + `server { ui = true }`:                                         true,
		license + `server { storage "raft" { autopilot_redundancy_zone = "" } }`: false,
		license:                false,
		`server { ui = true }`: false,
	} {
		r, err := validate.Check("node.hcl", []byte(start+blocks+"\n"), image)
		got := slices.ContainsFunc(r.Notices, func(f validate.Finding) bool { return strings.Contains(f.Message, "one voter") })
		if err != nil || !r.Valid || got != want {
			t.Errorf("%s: %v, mistakes %v, notices %v", blocks, err, r.Mistakes, r.Notices)
		}
	}
}
