package adopt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// sealKey is a key that a seal needs in node.hcl. The server can also take it from its environment.
type sealKey struct{ name, example string }

var sealNeeds = map[string][]sealKey{
	"transit": {{"address", "https://unseal.example.net:8200"}, {"key_name", "unseal"}, {"mount_path", "transit/"}, {"token", ""}},
	"awskms":  {{"kms_key_id", "alias/unseal"}, {"region", "eu-central-1"}},
	"gcpckms": {{"project", "prod"}, {"region", "global"}, {"key_ring", "vault"}, {"crypto_key", "unseal"}},
	"azurekeyvault": {
		{"tenant_id", "00000000-0000-0000-0000-000000000000"}, {"vault_name", "prod"}, {"key_name", "unseal"},
	},
	"ocikms": {
		{"key_id", "ocid1.key.oc1.eu-frankfurt-1.example"}, {"crypto_endpoint", "https://crypto.example.net"},
		{"management_endpoint", "https://management.example.net"},
	},
	"pkcs11": {{"lib", exampleLibrary}, {"slot", "0"}, {"key_label", "unseal"}, {"pin", ""}},
	"kmip":   {{"endpoint", "kmip.example.net:5696"}, {"kms_key_id", "unseal"}, {"client_cert", ""}, {"client_key", ""}},
	"static": {{"current_key_id", "2026-1"}, {"current_key", ""}},
}

// sealAlternatives are keys that can stand in place of a needed one.
var sealAlternatives = map[string]string{"slot": "token_label", "key_label": "key_id"}

const exampleLibrary = "/usr/lib/hsm/libpkcs11.so"

// sealReferences are the options that are a secret or a file for the server, and a reference in node.hcl.
var sealReferences = map[string]struct{ key, credential string }{
	"token": {"token", "token"}, "pin": {"pin", "secret"}, "credentials": {"credentials", "credentials"},
	"access_key": {"access_key", "id"}, "secret_key": {"secret_key", "secret"}, "session_token": {"session_token", "session"},
	"client_secret": {"client_secret", "secret"}, "current_key": {"current_key", "key"}, "previous_key": {"previous_key", "previous"},
	"tls_ca_cert": {"ca", "ca"}, "tls_ca_path": {"ca", "ca"}, "ca_cert": {"ca_cert", "ca"},
	"tls_client_cert": {"client_cert", "client.crt"}, "client_cert": {"client_cert", "client.crt"},
	"tls_client_key": {"client_key", "client.key"}, "client_key": {"client_key", "client.key"},
}

// seals writes the seal block. A node with another seal than the cluster's cannot join.
func (p *planner) seals() {
	all := p.old.take("seal")
	active := slices.DeleteFunc(slices.Clone(all), func(s *stanza) bool { return isTrue(s.take("disabled")) })
	var running status
	if p.in.Cluster != nil {
		running = p.in.Cluster.status
	}
	if len(active) < len(all) || running.Migration {
		p.find(Blocker, "seal", "The configuration contains a disabled seal, or a change of the seal is under way.",
			"Finish the migration, remove the disabled block from all members, and restart them.")
	}
	if len(active) > 1 {
		p.find(Blocker, "seal", "The cluster uses several seals at once, and a node uses one. node.hcl has the first.",
			"Remove all seals but one from the cluster.")
	}
	p.old.top.take("enable_multiseal")
	s := newStanza("seal", "shamir")
	if len(active) > 0 {
		s = active[0]
	}
	// VAULT_SEAL_TYPE selects a seal without a block.
	if s.label == "shamir" && running.Seal != "" && running.Seal != "shamir" {
		s = newStanza("seal", running.Seal)
	}
	if s.label == "shamir" {
		p.find(Change, "seal", "With a Shamir seal, the key holders must unseal each new node before it can join, and after each reboot.",
			"Have them ready during the rollout, or change to auto-unseal (see imagebuild help change-seal).")
		return
	}
	p.seal(s)
}

func (p *planner) seal(s *stanza) {
	block := p.node.block("seal", s.label).from(s.name(""))
	if s.label == "pkcs11" {
		p.Parameters[plugins.LibraryParameter] = cmp.Or(s.get("lib"), exampleLibrary)
		p.find(Change, s.name("lib"), "The HSM's library and its files must be part of the image, and the template does not install them.",
			"Add a provisioner for them, and the parameters pkcs11_files and pkcs11_devices (see imagebuild help hsm).")
	}
	if s.label == "transit" && len(s.values) == 0 {
		p.find(Change, "seal", "The optional settings of the seal are not known, such as namespace and the CA of its server.",
			"Pass the configuration files, or set them, for example with --set seal.ca=credential:strongroom.seal.ca.")
	}
	for _, need := range sealNeeds[s.label] {
		if _, written := s.values[need.name]; !written && s.get(sealAlternatives[need.name]) == "" {
			s.values[need.name] = nil
		}
	}
	for _, key := range s.keys() {
		name, value := s.name(key), s.get(key)
		reference, isReference := sealReferences[key]
		isSecret, _ := backends.IsSecret(name)
		need := slices.IndexFunc(sealNeeds[s.label], func(k sealKey) bool { return k.name == key })
		switch {
		case need < 0 && (value == "" || value == "false" || key == "name" || key == "priority"): // they change nothing
		case isReference:
			p.askReference(block.key(reference.key), "the seal's "+key, "strongroom.seal."+reference.credential)
		case isSecret: // of a seal that nodes do not have, which gets a finding as a whole
		case need >= 0:
			if key == "address" {
				value = strings.TrimRight(value, "/")
			}
			block.set(key, value).from(name).required("The seal's "+key+" is not known. Look for it in the old members' "+
				"configuration and environment.", sealNeeds[s.label][need].example)
		case key == "tls_server_name":
			block.set("server_name", value).from(name)
		case key == "endpoint" && s.label == "awskms" && !strings.Contains(value, "://"): // the SDK adds the scheme
			block.set(key, "https://"+value).from(name)
		case key == "environment":
			block.set(key, strings.ToUpper(value)).from(name)
		default:
			block.set(key, value).from(name)
		}
	}
}
