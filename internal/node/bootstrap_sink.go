package node

import (
	"cmp"
	"iter"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// BootstrapDirectory is for the results of initializing a cluster. Volumes for key shares are mounted below it.
const BootstrapDirectory = "/var/lib/hostcheck/bootstrap"

// BootstrapSink is the destination of one secret.
type BootstrapSink struct {
	// Type is "file", "vault", "transit", or the label of a cloud's secret store.
	Type    string            `json:"type" hcl:"type,label"`
	Options map[string]string `json:"options" hcl:",remain"`
	Token   Reference         `json:"token,omitempty"`
	CA      Reference         `json:"ca,omitempty"`
}

// Name identifies the sink in the report and in messages.
func (s BootstrapSink) Name() string {
	o := s.Options
	switch s.Type {
	case "file":
		return "file:" + o["path"]
	case "vault":
		return "vault:" + o["address"] + "/" + path.Join(o["namespace"], o["mount"], o["path"])
	case "transit":
		return "transit:" + o["address"] + "/" + path.Join(o["namespace"], o["mount"], o["key"]) + ":" + o["path"]
	}
	if store := all.Providers().SecretStores().Find(s.Type); store != nil {
		return s.Type + ":" + strings.Join(store.Place(o), "/")
	}
	return ""
}

// place identifies the destination, which must be unique.
func (s BootstrapSink) place() string {
	if s.Type == "transit" {
		return "file:" + s.Options["path"]
	}
	return s.Name()
}

func bootstrapSinkKinds() []hclfile.Schema {
	file := hclfile.Key{Name: "path", Required: true, Format: bootstrapPath}
	// onServer is a sink in a secrets engine of another Vault or OpenBao.
	onServer := func(label, mount string, keys ...hclfile.Key) hclfile.Schema {
		mountOrDefault := func(key, text string) (string, error) { return apiPath(key, cmp.Or(text, mount)) }
		return kind(label, append(keys,
			hclfile.Key{Name: "address", Required: true, Format: serverURL},
			hclfile.Key{Name: "token", Required: true, Format: secretIn(BootstrapCredentialNames)},
			hclfile.Key{Name: "mount", Default: mount, Format: mountOrDefault},
			hclfile.Key{Name: "namespace", Format: apiPath},
			hclfile.Key{Name: "server_name", Format: hostName},
			hclfile.Key{Name: "ca", Format: referenceTo(CredentialNames)},
		)...)
	}
	kinds := []hclfile.Schema{
		kind("file", file),
		onServer("vault", "secret", hclfile.Key{Name: "path", Required: true, Format: apiPath}),
		onServer("transit", "transit", file, hclfile.Key{Name: "key", Required: true, Format: apiName}),
	}
	for _, store := range all.Providers().SecretStores() {
		kinds = append(kinds, cloudKind(store.Block, map[string]hclfile.Format{"endpoint": endpoint}))
	}
	return kinds
}

// check also moves the references from Options to their own fields.
func (s *BootstrapSink) check(at *hclfile.Block) {
	if store := all.Providers().SecretStores().Find(s.Type); store != nil {
		checkWithCloud(at, store.Block, s.Options)
		return
	}
	s.Token, s.CA = Reference(take(s.Options, "token")), Reference(take(s.Options, "ca"))
}

// sinks returns the sinks of the shares and of the provisioner, each with its block. It skips those that have an error.
func (b *Bootstrap) sinks(at *hclfile.Block) iter.Seq2[*BootstrapSink, *hclfile.Block] {
	return func(yield func(*BootstrapSink, *hclfile.Block) bool) {
		for i, share := range at.Blocks("share") {
			if share.Valid() && !yield(&b.Shares[i].Sink, share.Block("sink")) {
				return
			}
		}
		if provisioner := at.Block("provisioner"); provisioner.Valid() {
			yield(&b.Provisioner.Sink, provisioner.Block("sink"))
		}
	}
}

// bootstrapPath is below [BootstrapDirectory], because hostcheck cannot write anywhere else.
func bootstrapPath(key, text string) (string, error) {
	if path.Clean(text) != text || !strings.HasPrefix(text, BootstrapDirectory+"/") || strings.ContainsFunc(text, unprintable) {
		return invalid(`for example "`+BootstrapDirectory+`/alice/share.json", without a slash at the end; mount the volume there`,
			"%s must be below %s", key, BootstrapDirectory)
	}
	return text, nil
}
