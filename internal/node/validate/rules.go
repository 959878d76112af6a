package validate

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Phase is when a node applies a rule.
type Phase int

// The moments.
const (
	EveryBoot Phase = iota // in hostcheck configure
	FirstBoot              // in hostcheck recovery, which runs only until the data partitions exist
	Bootstrap              // in hostcheck bootstrap, unless the cluster exists
	// Attempt is for what shows only when a node tries to connect, or a person to decrypt. Only a workstation applies these
	// rules, so they never keep a member from booting.
	Attempt
)

// Node is what the rules know about a node.
type Node struct {
	Config  *node.Config
	Baked   render.Baked
	OpenBao release.Version // zero: the version is unknown, or the server is Vault
	// IsOpenBao is set only on a workstation, which may know the product without its version.
	IsOpenBao bool
	// OwnsNetwork means that the node sets up its network, which an installed host leaves to its distribution.
	OwnsNetwork bool
	// HasNoShell means that nobody can read the node's files.
	HasNoShell bool
	// ServesShares means that holders can fetch their shares through the operator's API.
	ServesShares bool
	// IsVolume reports whether a directory is on a file system of its own. It is nil on a workstation.
	IsVolume func(directory string) bool
	// Encrypts means that the node encrypts its data partitions.
	Encrypts bool
	Now      time.Time

	sinkVolume bool // see [Image.SinkVolume]
}

// rules are all refusals that follow from node.hcl and the image. What follows from node.hcl alone is in [node.Parse].
var rules = []struct {
	at    Phase
	check func(Node) error
	// parameters are those of the bake whose other values would lift the refusal.
	parameters []parameter
}{
	{EveryBoot, Node.checkNetwork, nil},
	{EveryBoot, Node.checkLogs, []parameter{logShipping, logPort}},
	{EveryBoot, Node.checkStaticSeal, nil},
	{EveryBoot, Node.checkAuditFormat, nil},
	{FirstBoot, Node.checkRecovery, []parameter{dataEncryption}},
	{Bootstrap, Node.checkPGPKeys, nil},
	{Bootstrap, Node.checkNodesAreNotPeople, nil},
	{Bootstrap, Node.checkFounderCanLogIn, nil},
	{Bootstrap, Node.checkSecretsAreReachable, nil},
	{Attempt, Node.checkReferencesAreAllowed, nil},
	{Attempt, Node.checkMetadataIsAllowed, []parameter{metadataEgress}},
	{Attempt, Node.checkProxiesOnly, nil},
	{Attempt, Node.checkSampleKeys, nil},
}

// Refuses returns every reason why the node refuses its node.hcl at a moment, or nil.
func (n Node) Refuses(at Phase) error {
	var errs []error
	for _, rule := range rules {
		if rule.at == at {
			errs = append(errs, rule.check(n))
		}
	}
	return errors.Join(errs...)
}

func (n Node) checkNetwork() error {
	if n.Config.Network == nil || n.OwnsNetwork {
		return nil
	}
	return hints.With(errors.New("network: only an immutable node sets up its network from node.hcl"),
		"remove the network block, and configure the network with the tools of the distribution")
}

func (n Node) checkLogs() error {
	switch logs := n.Config.Logs; {
	case logs == nil:
	case !n.Baked.LogShipping:
		return hints.With(errors.New("logs: this image was baked without log shipping"),
			"bake it with the parameter log_shipping = journal-upload, or remove the logs block")
	case logs.Port() != strconv.Itoa(n.Baked.LogPort):
		return hints.With(
			fmt.Errorf("logs: receiver: port %s, but this image allows port %d only", logs.Port(), n.Baked.LogPort),
			"bake the image with the parameter log_port = "+logs.Port())
	}
	return nil
}

func (n Node) knowsOpenBao() bool { return n.OpenBao != release.Version{} }

func (n Node) checkStaticSeal() error {
	isStatic := func(s *node.Seal) bool { return s.Type == "static" }
	lacksSeal := n.knowsOpenBao() && !release.StaticSeal.In(n.OpenBao)
	if !lacksSeal || !slices.ContainsFunc(n.Config.Seal.All(), isStatic) {
		return nil
	}
	return hints.With(fmt.Errorf("OpenBao %s has no seal static", n.OpenBao),
		"bake an image with OpenBao "+release.StaticSeal.Since.String()+" or later")
}

func (n Node) checkAuditFormat() error {
	isJSONx := func(d node.AuditDevice) bool { return d.Options["format"] == "jsonx" }
	lacksFormat := n.knowsOpenBao() && release.WithoutJSONx.In(n.OpenBao)
	if !lacksFormat || !slices.ContainsFunc(n.Config.Audit, isJSONx) {
		return nil
	}
	return hints.With(fmt.Errorf("OpenBao %s has no audit format jsonx", n.OpenBao),
		"remove format from the audit block of node.hcl")
}

func (n Node) checkProxiesOnly() error {
	if !n.IsOpenBao {
		return nil
	}
	for _, l := range n.Config.Server.Listeners(n.Baked.APIPort) {
		if l.ProxyBehavior == "deny_unauthorized" {
			return hints.With(fmt.Errorf("server: listener at port %d: with deny_unauthorized, OpenBao closes the "+
				"listener for good when anybody other than a proxy connects", l.Address.Port()),
				`set proxy_protocol_behavior = "allow_authorized", and admit only the proxies in the firewall block; `+
					"change running members before a node joins them, and not by a rollout (see imagebuild help listeners)")
		}
	}
	return nil
}

func (n Node) checkRecovery() error {
	if !n.Encrypts || n.Config.Recovery != nil {
		return nil
	}
	return hints.With(errors.New("node.hcl has no recovery block, which an image with data_encryption = tpm requires"),
		`add recovery { … } with recipients = ["age1…"] and deliver_to = ["node"]: see imagebuild help encryption`)
}

// checkPGPKeys checks the holders' OpenPGP keys. The server would only notice an unusable one after it has initialised
// itself, when the shares are lost.
func (n Node) checkPGPKeys() error {
	if n.Config.Bootstrap == nil {
		return nil
	}
	var errs []error
	for _, share := range n.Config.Bootstrap.Shares {
		if share.PGP == "" {
			continue
		}
		key, err := base64.StdEncoding.DecodeString(share.PGP)
		if err == nil {
			err = pgpkey.CheckEncrypts(key, n.Now)
		}
		if err != nil {
			errs = append(errs, hints.With(fmt.Errorf("share %s: cannot encrypt to the OpenPGP key: %w", share.Name, err),
				"export a valid key with an encryption subkey: gpg --export FINGERPRINT | base64 -w0; "+
					"if the cluster exists already, remove the bootstrap block"))
		}
	}
	return errors.Join(errs...)
}
