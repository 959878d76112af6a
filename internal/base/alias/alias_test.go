package alias_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/alias"
)

const id = "8e8c002d-51f4-4c0e-9d55-0a1b2c3d4e5f"

func table() *alias.Table {
	t := alias.New()
	t.SetName("10.0.2.66:9811", "prod-2")
	t.SetID("10.0.2.66:9811", id)
	t.SetName("[2001:db8::3]:9811", "prod-3")
	return t
}

func TestIDsAndAddressesBecomeNames(t *testing.T) {
	for message, want := range map[string]string{
		"10.0.2.66:9811: waiting: " + id + " is upgrading": "prod-2: waiting: prod-2 is upgrading",
		"the active node is https://10.0.2.66:8200":        "the active node is prod-2",
		"Reboot [2001:db8::3]:9811, then " + id + ".":      "Reboot prod-3, then prod-2.",
		"10.0.2.66:9811: dial tcp 10.0.2.66:9811: refused": "prod-2: dial tcp 10.0.2.66:9811: refused",
	} {
		if got := table().Replace(message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCommandsPathsAndOtherAddressesStay(t *testing.T) {
	for _, message := range []string{
		"https://10.0.2.66:9811/hello", "read tcp 10.0.2.1:4000->10.0.2.66:9811: reset", "110.0.2.66:9811", "10.0.2.66:8200",
		"the active node is https://vault.example.net:8200",
		"add 10.0.2.66 to operator.clients", "imagebuild node reset --node 10.0.2.66:9811", "imagebuild node recover --keep " + id,
		"vault operator raft remove-peer " + id, "server_id " + id, "server_id=" + id, "backups/" + id, "prod-" + id + ".snap",
	} {
		if got := table().Replace(message); got != message {
			t.Errorf("%q has become %q", message, got)
		}
	}
}

func TestReplacedNodeLosesItsName(t *testing.T) {
	names := table()
	names.SetID("10.0.2.66:9811", "i-0123-1a2b3c4d")
	names.SetID("[2001:db8::3]:9811", "waits")
	if got := names.Replace("i-0123-1a2b3c4d waits for " + id); got != "prod-2 waits for "+id {
		t.Errorf("got %q", got)
	}
}

func TestNodesWithoutNamesKeepTheirIDs(t *testing.T) {
	for _, names := range []*alias.Table{alias.New(), alias.From(t.Context())} {
		names.SetID("10.0.2.66:9811", id)
		if got := names.Replace("10.0.2.66:9811 is " + id); !strings.HasSuffix(got, ":9811 is "+id) {
			t.Errorf("got %q", got)
		}
	}
}
