package node

import (
	"cmp"
	"slices"

	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// Seal is the server's seal configuration.
type Seal struct {
	Type    string               `hcl:"type,label"`
	Options map[string]string    `hcl:",remain"` // of the server's seal stanza
	Files   []reference.SealFile // the options that are files of their own, sorted by their keys
	// Disabled marks the seal that the cluster is leaving.
	Disabled bool
	// Previous is the disabled seal while the cluster changes to this one; nil: there is none.
	Previous *Seal
	// Plugin is the SHA-256 of the seal's plugin, which configure fills in; empty: the seal is built in.
	Plugin string
}

// All returns this seal, followed by the previous one if there is one.
func (s *Seal) All() []*Seal {
	if s.Previous == nil {
		return []*Seal{s}
	}
	return []*Seal{s, s.Previous}
}

// FileName returns the name of the file for one of the seal's options. Two seals can have the same options.
func (s Seal) FileName(option string) string {
	if s.Disabled {
		return "disabled_" + option
	}
	return option
}

// ChooseSeal checks the seal blocks of a file, and returns the seal that is in use. As for the server, that is shamir
// if no block is enabled.
func ChooseSeal(seals []Seal, blocks []*hclfile.Block) Seal {
	var enabled, disabled *Seal
	for i, at := range blocks {
		if !at.Valid() {
			continue
		}
		s := &seals[i]
		switch s.check(at); {
		case s.Disabled && disabled != nil:
			at.Fail(at.Start(), "keep only the seal that the cluster uses now", "duplicate disabled seal block")
		case s.Disabled:
			disabled = s
		case enabled != nil:
			at.Fail(at.Start(), "to change the seal, set disabled = true in the old block (see imagebuild help change-seal)",
				"duplicate seal block")
		default:
			enabled = s
		}
	}
	chosen := *cmp.Or(enabled, &Seal{Type: "shamir"})
	chosen.Previous = disabled
	return chosen
}

// sealType is a supported seal.
type sealType struct {
	name   string
	server string // empty: both
	keys   []hclfile.Key
	files  []sealFile
}

// sealFile is a key that refers to a secret or to certificates, which configure writes to a file.
type sealFile struct {
	key      string
	required bool
	option   string // of the server's stanza; empty: the same as key
	indirect bool   // the server expects file://PATH instead of the path
	content  reference.Content
}

// sealTypes are the supported seals. The first is the default. Options of the servers are missing on purpose if they
// disable verification (tls_skip_verify), refer to files of an account (shared_creds_filename, auth_type_api_key), or
// need several seals at once (priority).
var sealTypes = []sealType{
	{name: "shamir"},
	{name: "transit", keys: []hclfile.Key{
		{Name: "address", Required: true, Format: serverURL},
		{Name: "key_name", Required: true},
		{Name: "mount_path", Default: "transit/"},
		{Name: "namespace"},
		{Name: "disable_renewal", Type: hclfile.Bool},
		{Name: "key_id_prefix"},
		{Name: "server_name"},
	}, files: []sealFile{
		{key: "ca", option: "tls_ca_cert", content: reference.ContentCertificates},
		{key: "client_cert", option: "tls_client_cert", content: reference.ContentCertificates},
		{key: "client_key", option: "tls_client_key", content: reference.ContentPrivateKey},
		{key: "token", required: true, indirect: true},
	}},
	{name: "awskms", keys: []hclfile.Key{
		{Name: "kms_key_id", Required: true},
		{Name: "region", Required: true},
		{Name: "endpoint", Format: endpoint},
		{Name: "role_arn"},
		{Name: "role_session_name"},
	}, files: []sealFile{
		{key: "access_key", indirect: true},
		{key: "secret_key", indirect: true},
		{key: "session_token", indirect: true},
	}},
	{name: "gcpckms", keys: []hclfile.Key{
		{Name: "project", Required: true},
		{Name: "region", Required: true},
		{Name: "key_ring", Required: true},
		{Name: "crypto_key", Required: true},
	}, files: []sealFile{
		{key: "credentials", content: reference.ContentJSON},
	}},
	{name: "azurekeyvault", keys: []hclfile.Key{
		{Name: "tenant_id", Required: true},
		{Name: "vault_name", Required: true},
		{Name: "key_name", Required: true},
		{Name: "environment", OneOf: []string{"AZUREPUBLICCLOUD", "AZURECHINACLOUD", "AZUREUSGOVERNMENTCLOUD", "AZUREGERMANCLOUD"}},
		{Name: "resource"},
		{Name: "client_id"},
	}, files: []sealFile{
		{key: "client_secret", indirect: true},
	}},
	{name: "ocikms", keys: []hclfile.Key{
		{Name: "key_id", Required: true},
		{Name: "crypto_endpoint", Required: true, Format: endpoint},
		{Name: "management_endpoint", Required: true, Format: endpoint},
	}},
	{name: "static", server: "openbao", keys: []hclfile.Key{
		{Name: "current_key_id", Required: true},
		{Name: "previous_key_id"},
	}, files: []sealFile{
		{key: "current_key", required: true, indirect: true, content: reference.ContentKey},
		{key: "previous_key", indirect: true, content: reference.ContentKey},
	}},
	pkcs11OfVault, pkcs11OfOpenBao, kmipSeal,
}

func sealKinds(server string) []hclfile.Schema {
	var kinds []hclfile.Schema
	for _, t := range sealTypes {
		if t.server != "" && t.server != server {
			continue
		}
		keys := slices.Clone(t.keys)
		if t.name != "shamir" { // the servers refuse to disable it: it is left by naming only the new seal
			keys = append(keys, hclfile.Key{Name: "disabled", Type: hclfile.Bool})
		}
		for _, f := range t.files {
			format := secretIn(CredentialNames)
			if f.content == reference.ContentCertificates {
				format = referenceTo(CredentialNames)
			}
			keys = append(keys, hclfile.Key{Name: f.key, Required: f.required, Format: format})
		}
		kinds = append(kinds, kind(t.name, keys...))
	}
	return kinds
}

// check also moves the references from Options to Files, and gives each option the name that the server knows it by.
func (s *Seal) check(at *hclfile.Block) {
	s.Disabled = take(s.Options, "disabled") == "true"
	checkTogether(at, "client_cert", "client_key")
	checkTogether(at, "access_key", "secret_key")
	checkTogether(at, "previous_key_id", "previous_key")
	i := slices.IndexFunc(sealTypes, func(t sealType) bool { return t.name == s.Type })
	for _, f := range sealTypes[i].files {
		if from := take(s.Options, f.key); from != "" {
			s.Files = append(s.Files, reference.SealFile{
				Option: cmp.Or(f.option, f.key), Reference: Reference(from), Indirect: f.indirect, Content: f.content,
			})
		}
	}
	if s.Type == "pkcs11" {
		checkPKCS11(at)
	}
	if s.Type == "transit" && at.Has("server_name") {
		s.Options["tls_server_name"] = take(s.Options, "server_name")
	}
}
