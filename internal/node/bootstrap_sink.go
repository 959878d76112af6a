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

// SinkOnNode is the sink of a block that names none. The node keeps the secret until its owner has fetched it.
const SinkOnNode = "node"

// BootstrapSecret is a share, or the provisioner's token.
type BootstrapSecret struct {
	What string // "share alice", "provisioner"
	Age  string // empty: it is encrypted with OpenPGP
	Sink BootstrapSink
}

// Secrets returns the shares in their order, and then the provisioner's token.
func (b *Bootstrap) Secrets() []BootstrapSecret {
	var all []BootstrapSecret
	for _, share := range b.Shares {
		all = append(all, BootstrapSecret{"share " + share.Name, share.Age, share.Sink})
	}
	return append(all, b.Provisioner.Secret())
}

// Secret describes the provisioner's token.
func (p Provisioner) Secret() BootstrapSecret { return BootstrapSecret{"provisioner", p.Age, p.Sink} }

// CanBeFetched reports whether the operator's API returns the secret. It does not bypass a sink that decides who may read.
func (s BootstrapSecret) CanBeFetched() bool {
	return s.Age != "" && (s.Sink.Type == SinkOnNode || s.Sink.Type == "file")
}

// BootstrapSink is the destination of one secret.
type BootstrapSink struct {
	// Type is [SinkOnNode], "file", "vault", "transit", or the label of a cloud's secret store.
	Type    string            `json:"type" hcl:"type,label"`
	Options map[string]string `json:"options" hcl:",remain"`
	Token   Reference         `json:"token,omitempty"`
	CA      Reference         `json:"ca,omitempty"`
}

// Name identifies the sink in the report and in messages.
func (s BootstrapSink) Name() string {
	o := s.Options
	switch s.Type {
	case SinkOnNode:
		return SinkOnNode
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

// File returns the path of the file that the sink writes on the node, or "".
func (s BootstrapSink) File() string {
	if s.Type == "file" || s.Type == "transit" {
		return s.Options["path"]
	}
	return ""
}

// place identifies the destination, which must be unique.
func (s BootstrapSink) place() string {
	if s.File() != "" {
		return "file:" + s.File()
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
		kind(SinkOnNode), // The first kind is that of an absent block.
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
