package validate

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// addition is what node.hcl gained after one release. An image contains the hostcheck of the release that baked it, so
// its nodes refuse all later additions.
type addition struct {
	// level is the lowest feature level whose nodes accept the addition.
	level feature.Level
	// names are keys, and blocks with all that they contain. A label follows the name of its block, except the labels
	// that users choose, and * stands for any label.
	names        []string
	optional     []string // keys, named like that, that earlier releases require
	credentials  []string // beginnings of their names
	secretStores bool     // references to the secret stores of clouds
	encodings    bool     // UTF-16, and the line breaks of old Macs
	holders      bool     // SSH keys and hardware keys, and secrets without a sink
	spellings    bool     // see earlier.checkSpelling
	logReceiver  bool     // see earlier.checkReceiver
	macSpellings bool     // those that net.ParseMAC refuses
}

// additions are in the order of the releases. A test fails for a name in the schema that is neither here nor in the
// first release.
var additions = []addition{
	{ // f9090bda
		level: feature.Issuers,
		names: []string{
			"virtual_ips", "license", "firewall.acme_servers", "raft.standby_reads", "tls.issuer",
			"bootstrap.share.sink.*.endpoint", "bootstrap.provisioner.sink.*.endpoint",
		},
		credentials:  []string{"strongroom.eab.", "strongroom.license"},
		secretStores: true,
		encodings:    true,
	},
	{ // 14af6f49
		level: feature.ServerBlock,
		names: []string{
			"server", "operator", "network", "proxy", "firewall.public_api", "firewall.strict_egress", "join.tolerate",
			"seal.pkcs11", "seal.kmip", "seal.*.disabled", "tls.fallback", "tls.client_cert", "tls.client_key",
			"bootstrap.replaces",
		},
		credentials: []string{
			"strongroom.tls.client.", "strongroom.clients.ca", "strongroom.consul.", "strongroom.operator.ca",
			"strongroom.proxy", "strongroom.seal2.",
		},
		spellings: true,
	},
	{ // cbeeee6f
		level:       feature.KeyHolders,
		credentials: []string{"strongroom.operator.ticket"},
		holders:     true,
		names: []string{"firewall.hide_uninitialised", "audit.name", "audit.*.name",
			"bootstrap.share.sink.node", "bootstrap.provisioner.sink.node", "bootstrap.keep_on_node", "tls.issuer.cluster",
			"snapshot.sink.file.make_room"},
	},
	{ // a84684a9
		level: feature.StoreCA,
		names: []string{"snapshot.sink.*.ca_pem", "bootstrap.lock_store.*.ca_pem"},

		logReceiver: true,
	},
	{ // a84684a9
		level:       feature.ClientListener,
		names:       []string{"client_listener", "tls.issuer.acme.account_key"},
		credentials: []string{"strongroom.listener."},
	},
	{level: feature.StoreCA, macSpellings: true},
	{
		level: feature.SafeDefaults,
		names: []string{"firewall.peer_networks", "bootstrap.host", "group", "retire.aws.launch_hook", "retire.gcp.endpoint",
			"snapshot.keep_audit_for"},
		optional: []string{"retire.aws.group", "retire.aws.hook"},
	},
}

// unknownTo returns all additions that the nodes of an image refuse, as one. It is nil for an image of this release.
func unknownTo(level feature.Level) (unknown *addition) {
	for _, a := range additions {
		if level.Has(a.level) {
			continue
		}
		if unknown == nil {
			unknown = &addition{}
		}
		unknown.names = append(unknown.names, a.names...)
		unknown.optional = append(unknown.optional, a.optional...)
		unknown.credentials = append(unknown.credentials, a.credentials...)
		unknown.secretStores = unknown.secretStores || a.secretStores
		unknown.encodings = unknown.encodings || a.encodings
		unknown.holders = unknown.holders || a.holders
		unknown.spellings = unknown.spellings || a.spellings
		unknown.logReceiver = unknown.logReceiver || a.logReceiver
		unknown.macSpellings = unknown.macSpellings || a.macSpellings
	}
	return unknown
}

// hasName reports whether a key or a block is one of the names.
func (a *addition) hasName(place []string) bool {
	return slices.ContainsFunc(a.names, func(name string) bool {
		return slices.EqualFunc(strings.Split(name, "."), place, func(want, got string) bool { return want == got || want == "*" })
	})
}

// hasReference reports whether a value refers to one of the credentials or secret stores.
func (a *addition) hasReference(value string) bool {
	if all.Providers().SecretStoreOf(value) != nil {
		return a.secretStores
	}
	return slices.ContainsFunc(a.credentials, func(name string) bool { return strings.HasPrefix(value, "credential:"+name) })
}
