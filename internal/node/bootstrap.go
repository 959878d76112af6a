package node

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/threshold"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// Bootstrap says how a new cluster is initialized. It contains no secrets.
type Bootstrap struct {
	// One of Here, Host, Lock and LockStore selects the node that initializes the cluster: this one, the one with this
	// host in its cluster_addr, or the first to take a lock in a directory or in an object store that all candidates share.
	Here      bool          `json:"here" hcl:"here,optional"`
	Host      string        `json:"host,omitempty" hcl:"host,optional" format:"certificate name"`
	Lock      string        `json:"lock,omitempty" hcl:"lock,optional" format:"bootstrap path"`
	LockStore *SnapshotSink `json:"lock_store,omitempty" hcl:"lock_store,block" kinds:"lock store"`

	Threshold   int              `json:"threshold" hcl:"threshold,optional" min:"1" max:"20"` // the number of shares that unseal
	Shares      []BootstrapShare `json:"shares" hcl:"share,block" min:"1"`
	Nodes       []string         `json:"nodes" hcl:"nodes" min:"1" format:"name pattern"` // in the nodes' certificates
	Logins      []BootstrapLogin `json:"logins" hcl:"login,block"`
	Provisioner Provisioner      `json:"provisioner" hcl:"provisioner,block"`
	Autopilot   Autopilot        `json:"autopilot" hcl:"autopilot,block" absent:"empty"`
	// Replaces lists the ids of earlier clusters of this name whose traces do not prevent a new cluster. It may contain
	// [UnknownCluster].
	Replaces []string `json:"replaces,omitempty" hcl:"replaces,optional" format:"cluster id"`
	// KeepOnNode lets owners fetch the secrets from the node, although they also go to sinks.
	KeepOnNode bool `json:"keep_on_node,omitempty" hcl:"keep_on_node,optional"`
}

// UnknownCluster stands for the id of a cluster where nothing records it, as for an archive without a valid manifest.
const UnknownCluster = "unknown"

const maxShares = 20

// BootstrapShare is one share of the recovery key, or of the unseal key if the seal is shamir. It is encrypted for the
// public key of its holder.
type BootstrapShare struct {
	Name string        `json:"name" hcl:"name,label"`
	Age  string        `json:"age,omitempty" hcl:"age,optional" format:"holder key"`
	PGP  string        `json:"pgp,omitempty" hcl:"pgp,optional" format:"PGP key"`
	Sink BootstrapSink `json:"sink" hcl:"sink,block" kinds:"bootstrap sink" absent:"empty"`
}

// BootstrapLogin is a role of the cert auth method, for people.
type BootstrapLogin struct {
	Name   string    `json:"name" hcl:"name,label"`
	Policy string    `json:"policy" hcl:"policy" oneof:"admin provisioner break-glass"`
	Names  []string  `json:"names" hcl:"names" min:"1" format:"name pattern"` // in their certificates
	CA     Reference `json:"ca,omitempty" hcl:"ca,optional" format:"reference"`
}

// Provisioner is the token for setting up engines, auth methods and policies.
type Provisioner struct {
	Age  string        `json:"age" hcl:"age" format:"holder key"`
	TTL  time.Duration `json:"ttl" hcl:"ttl,optional" min:"5m" max:"32d" default:"24h"`   // of the token
	Wrap time.Duration `json:"wrap" hcl:"wrap,optional" min:"5m" max:"32d" default:"24h"` // of the wrapping token
	Sink BootstrapSink `json:"sink" hcl:"sink,block" kinds:"bootstrap sink" absent:"empty"`
}

// Autopilot is the configuration of Raft autopilot, with the server's names.
type Autopilot struct {
	CleanupDeadServers bool `json:"cleanup_dead_servers" hcl:"cleanup_dead_servers,optional"`
	MinQuorum          int  `json:"min_quorum" hcl:"min_quorum,optional" min:"3" max:"9" default:"3"`

	DeadAfter time.Duration `json:"dead_server_last_contact_threshold" hcl:"dead_server_last_contact_threshold,optional" min:"1m" max:"365d" default:"24h"`
}

func (b *Bootstrap) check(at *hclfile.Block) {
	if b.LockStore != nil {
		b.LockStore.check(at.Block("lock_store"))
	}
	if b.Here && b.Lock != "" || b.LockStore != nil && (b.Here || b.Lock != "") {
		at.Fail(at.Start(), "keep one: here = true on exactly one node, or the same lock or lock_store on all candidates",
			"bootstrap: here, lock and lock_store are mutually exclusive")
	}
	if b.Host != "" && (b.Here || b.hasLock()) {
		at.Fail(at.Key("host"), "keep one of them", "bootstrap: host excludes here, lock and lock_store")
	}
	if len(b.Shares) > maxShares {
		at.Fail(at.Start(), "five shares with threshold 3 are usual", "bootstrap: more than %d shares", maxShares)
	}
	b.completeThreshold(at)
	b.checkShares(at.Blocks("share"))
	b.checkLogins(at)
	var places []string
	for sink, block := range b.sinks(at) {
		sink.check(block)
		if sink.Type != SinkOnNode && slices.Contains(places, sink.place()) && block.Valid() {
			block.Fail(block.Start(), "use another sink or path for each secret",
				"two secrets have the same destination %s", sink.place())
		}
		places = append(places, sink.place())
	}
}

// completeThreshold supplies the majority, unless the cluster would then not survive the loss of one key.
func (b *Bootstrap) completeThreshold(at *hclfile.Block) {
	holders := len(b.Shares)
	if at.Has("threshold") {
		if err := threshold.Check(b.Threshold, holders); err != nil {
			at.Fail(at.Key("threshold"), hints.Of(err), "%s", hints.Line(err))
		}
		return
	}
	b.Threshold = threshold.Majority(holders)
	if err := threshold.CheckLoss(b.Threshold, holders); err != nil {
		at.Fail(at.Start(), fmt.Sprintf("write three share blocks; to accept that risk, set threshold = %d", b.Threshold), "bootstrap: %v", err)
	}
}

func (b *Bootstrap) checkShares(blocks []*hclfile.Block) {
	var valid []BootstrapShare
	mixed := false
	for i, share := range b.Shares {
		at := blocks[i]
		sameName := func(other BootstrapShare) bool { return other.Name == share.Name }
		sameKey := slices.IndexFunc(valid, func(other BootstrapShare) bool {
			return agekey.Bare(other.Age) == agekey.Bare(share.Age) && other.PGP == share.PGP
		})
		switch {
		case !names.IsName(share.Name):
			at.Fail(at.Start(), nameHint, "share: invalid name %q", share.Name)
		case at.Has("age") == at.Has("pgp"):
			at.Fail(at.Start(), `set the public key of the holder: age = "age1…" or pgp = "BASE64"`,
				"share %q requires either age or pgp", share.Name)
		case share.PGP != "" && share.Sink.Type == SinkOnNode:
			at.Fail(at.Start(), "add a sink block, or set age to the holder's age key or SSH key",
				"share %q: a share for an OpenPGP key cannot be fetched from the node", share.Name)
		case slices.ContainsFunc(valid, sameName):
			at.Fail(at.Start(), "use one name, one key and one sink for each holder", "duplicate share %q", share.Name)
		case sameKey >= 0:
			at.Fail(at.Start(), "use one key for each share",
				"shares %q and %q have the same public key", valid[sameKey].Name, share.Name)
		case len(valid) > 0 && (valid[0].Age == "") != (share.Age == "") && !mixed:
			mixed = true
			at.Fail(at.Start(), "use age for all shares, or pgp for all: the server encrypts all shares or none",
				"shares %q and %q have different kinds of public keys", share.Name, valid[0].Name)
		default:
			valid = append(valid, share)
		}
	}
}

func (b *Bootstrap) checkLogins(bootstrap *hclfile.Block) {
	missing := []string{"admin", "break-glass"}
	for i, login := range b.Logins {
		switch at := bootstrap.Blocks("login")[i]; {
		case !names.IsName(login.Name):
			at.Fail(at.Start(), nameHint, "login: invalid name %q", login.Name)
		case slices.ContainsFunc(b.Logins[:i], func(other BootstrapLogin) bool { return other.Name == login.Name }):
			at.Fail(at.Start(), "use another name", "duplicate login %q", login.Name)
		}
		missing = slices.DeleteFunc(missing, func(policy string) bool { return policy == login.Policy })
	}
	if len(missing) > 0 {
		bootstrap.Fail(bootstrap.Start(),
			`add login "NAME" { … } with policy = "`+missing[0]+`" and names = ["NAME.people.example.net"]`,
			"bootstrap: missing login with policy %s, which is needed once the root token is revoked",
			strings.Join(missing, ", and one with policy "))
	}
}

// IsNamePattern reports whether a text can match DNS names in certificates, and does not match every certificate.
func IsNamePattern(text string) bool {
	return names.IsName(strings.ReplaceAll(text, "*", "x")) && strings.Count(text, "*") <= 1 &&
		strings.Contains(strings.TrimLeft(text, "*."), ".")
}

func namePattern(key, text string) (string, error) {
	if !IsNamePattern(text) {
		return invalid(`for example "*.nodes.example.net", with at most one * and a domain`,
			"%s: invalid DNS name %q", key, text)
	}
	return text, nil
}

func clusterID(key, text string) (string, error) {
	if !names.IsName(text) {
		return invalid("copy the id from the bootstrap's message, or from cluster_id in the manifest of a backup",
			"%s: invalid cluster id %q", key, text)
	}
	return text, nil
}

// holderKey is the public key of a person.
func holderKey(_, text string) (string, error) {
	if _, err := agekey.Parse(text); err != nil {
		message, hint := hints.Line(err), hints.Of(err)
		return invalid(hint, "%s", message)
	}
	return text, nil
}

// pgpKey is a binary OpenPGP public key in base64.
func pgpKey(key, text string) (string, error) {
	const export = "gpg --export FINGERPRINT | base64 -w0"
	packets, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(packets) < 16 || packets[0]&0x80 == 0 {
		return invalid(export, "%s: not a binary OpenPGP key in base64", key)
	}
	tag := packets[0] >> 2 & 0xf // the type of the first packet: RFC 9580, section 4.2
	if packets[0]&0x40 != 0 {
		tag = packets[0] & 0x3f
	}
	if tag != 6 {
		return invalid(export+"; if it was the private key, generate a new one", "%s: not a public key", key)
	}
	return text, nil
}
