package configure_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// releasedNode has the state partition of a node of the release 14af6f49, to which an admin has sent a node.hcl that
// turns the web UI on.
func releasedNode(t *testing.T) *operated {
	m := newOperated(t)
	if err := os.CopyFS(m.Root+"/var/lib/hostcheck", os.DirFS(surface.Directory(t, "14af6f49/reloaded/state"))); err != nil {
		t.Fatal(err)
	}
	m.provide(node.CredentialConfig, string(surface.Data(t, "14af6f49/reloaded/node.hcl")))
	m.provide(node.CredentialOperatorCA, string(surface.Data(t, "14af6f49/reloaded/operator-ca.crt")))
	return m
}

func TestOldKeptConfigStaysInUse(t *testing.T) {
	m := releasedNode(t)
	if err := m.boot(); err != nil {
		t.Fatal(err)
	}
	if document, _ := configure.Current(m.Root); !strings.Contains(string(document), "ui = true") {
		t.Errorf("the node uses:%s", document)
	}
}

func TestOldTagsProveTheKeptFileAndTheCredentials(t *testing.T) {
	m := newOperated(t)
	must.NoError(t, os.CopyFS(m.Root+"/var/lib/hostcheck", os.DirFS(surface.Directory(t, "cbeeee6f/reloaded/state"))))
	m.provide(node.CredentialConfig, string(surface.Data(t, "cbeeee6f/reloaded/node.hcl")))
	m.provide(node.CredentialToken, "source")
	m.provide("strongroom.seal.token", "the key of the samples' tags")
	const settings = "var/lib/hostcheck/operator/settings.json"
	put(t, m.Root, settings, edit(read(t, m.Root, settings), "{", `{"of_a_later_release":1,`))

	m.expectTokenAtBoot("changed")
	if document, _ := configure.Current(m.Root); !strings.Contains(string(document), "198.51.100.66") {
		t.Errorf("the node uses:%s", document)
	}
	if now := read(t, m.Root, settings); !strings.Contains(now, "of_a_later_release") || !strings.Contains(now, "schema") {
		t.Errorf("the operator's settings are %s", now)
	}
}

// The contexts of the operators have the node's key, and the last operator block is their way in when node.hcl is lost.
func TestOldOperatorStateKeepsTheKeyAndTheRevocations(t *testing.T) {
	const state = "14af6f49/reloaded/state/operator/"
	_, chain, err := nodekey.Unbundle(surface.Data(t, state+node.OperatorIdentityFile))
	if err != nil {
		t.Fatal(err)
	}
	m := releasedNode(t)
	m.provide(node.CredentialConfig, "")
	if m.boot() == nil {
		t.Fatal("the node is configured without node.hcl")
	}
	settings, key, _ := m.api()
	if key != nodekey.Fingerprint(chain[0]) || !slices.Equal(settings.Block.Revoked, []string{"abcd"}) {
		t.Errorf("the key is %s, and the settings are %+v", key, settings)
	}
	surface.Whole(t, state+node.OperatorSettingsFile, settings)
}
