package config_test

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/vault/config"
)

func parsed(t *testing.T, text string) *config.Settings {
	t.Helper()
	s, err := config.Parse("test.hcl", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestLaterArgumentsReplaceEarlierOnes(t *testing.T) {
	s := config.MergeInOrder(
		parsed(t, `storage "consul" { address = "a" } listener "tcp" { address = "a" }
			ui = true max_lease_ttl = "9h" log_level = "trace" api_addr = "a"`),
		parsed(t, `storage "raft" { path = "b" } listener "tcp" { address = "b" }
			ui = false max_lease_ttl = "1h" log_level = "info" api_addr = ""`))
	var got []string
	for name, values := range s.All() {
		for _, v := range values {
			if v.Text != "" {
				got = append(got, name+"="+v.Text)
			}
		}
	}
	for _, b := range s.Blocks {
		got = append(got, b.Name())
	}
	want := []string{
		"api_addr=a", "listener.tcp.address=a", "listener.tcp.address=b", "log_level=info", "max_lease_ttl=9h",
		"storage.raft.path=b", "ui=true", "listener.tcp", "storage.raft", "listener.tcp",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestConflicts(t *testing.T) {
	got := config.Conflicts(
		parsed(t, `ui = true cache_size = 1 telemetry { a = 1 } seal "awskms" {} listener "tcp" { address = "a" }
			user_lockout "ldap" { lockout_threshold = 1 } user_lockout "all" { lockout_threshold = 1 }`),
		parsed(t, `ui = "1" cache_size = 2 telemetry { b = 1 } seal "transit" {} listener "tcp" { address = "b" }
			user_lockout "ldap" { lockout_threshold = 2 } user_lockout "approle" { lockout_threshold = 2 }`))
	if want := []string{"cache_size", "telemetry", "user_lockout.ldap"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBlocksOfOneTypeStayApart(t *testing.T) {
	for _, text := range []string{
		`listener "tcp" { address = "a" } listener { type = "tcp" address = "b" }`,
		`{"listener": [{"tcp": {"address": "a"}}, {"tcp": {"address": "b"}}]}`,
		`{"listener": {"tcp": [{"address": "a"}, {"address": "b"}]}}`,
	} {
		var got []string
		for _, b := range parsed(t, text).Blocks {
			got = append(append(got, b.Name()), b.Texts("address")...)
		}
		if want := []string{"listener.tcp", "a", "listener.tcp", "b"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestAzureHasNamesInMixedCase(t *testing.T) {
	b := parsed(t, `storage "azure" { accountKey = "read" accountname = "ignored" }`).Blocks[0]
	if len(b.Texts("accountkey")) != 1 || len(b.Texts("accountname")) != 0 {
		t.Errorf("got %q and %q", b.Texts("accountkey"), b.Texts("accountname"))
	}
}
