package configure

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"path/filepath"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Options of a run.
type Options struct {
	Root        string         // "/" on a node
	Credentials string         // $CREDENTIALS_DIRECTORY
	RootCAs     *x509.CertPool // trusted for https references; nil: those of the image
	Network     fetch.Fetcher  // for node.hcl; its Allow is replaced by the firewall's
	Server      server.Product // of the baseline's profile
	Baked       render.Baked   // parameters of the image
	Memory      func() uint64  // of the machine, in bytes; nil or 0: the server's garbage collector is not tuned
	Firewall    firewall.Firewall
	Interfaces  *Interfaces                       // nil: the host's network is not hostcheck's to set up
	Accept      func([]netip.Prefix) error        // makes the kernel accept packets to virtual IP addresses
	Resolve     func(addr string) (string, error) // expands a go-sockaddr template
	// Issue has a certificate issued that is valid for all names, for a new key. The reader trusts the cluster's CAs too.
	Issue func(ctx context.Context, issuer node.Issuer, reader reference.Reader, names []string) (cert []byte, key reference.Secret, err error)
	// Secret reads from the secret stores of clouds.
	Secret func(context.Context, string) ([]byte, error)
	// Release reads the version of a server's program; nil: release.OfProgram.
	Release func(path string) (release.Version, error)
	Now     func() time.Time
	Random  io.Reader
	Log     *slog.Logger

	// Run sets these during a reload.
	trial    *Trial
	previous *previous
	// Renew sets this.
	renewing bool
}

// Run configures the node. It is idempotent.
//
// The firewall and the operator's API are configured as soon as node.hcl is valid, so that monitoring and operators can
// read the reason when anything else fails (an expired certificate, a template without an address). The server's
// configuration is written last, because the server does not start without it.
func Run(ctx context.Context, o Options) (*node.Identity, error) {
	if err := writeMeasurements(o.Root, o.reader()); err != nil {
		return nil, err
	}
	var err error
	if o.trial, err = readJSON[Trial](o.Root, trialPath); err != nil {
		return nil, errors.Join(err, o.operatorAPI().rescue(ctx, nil))
	}
	if o.previous, err = o.rememberPrevious(); err != nil {
		return nil, errors.Join(err, o.operatorAPI().rescue(ctx, nil))
	}
	sources := o.sources()
	zone := sync.OnceValue(func() string { return cloudZone(ctx, o.Log, o.Root, sources.Zone) })
	document, err := o.choose(ctx, sources, zone)
	if err != nil && o.trial != nil {
		return nil, errors.Join(err, o.operatorAPI().rescue(ctx, nil)) // Nothing of a refused file takes effect.
	}
	if err != nil {
		// The source's operator block comes before the last good one, which is on the unencrypted partition.
		return nil, errors.Join(err, o.operatorAPI().rescue(ctx, document.Content))
	}
	o.Log.InfoContext(ctx, "node.hcl found", "source", document.Source)
	config, err := parse(o.image(), document)
	if err != nil {
		newNetwork(o).showPorts(ctx, document)
		return nil, errors.Join(err, o.operatorAPI().rescue(ctx, document.Content))
	}
	defer newLister(o).record(ctx, document)
	var in inputs
	defer func() { o.writeUnconfigured(ctx, config, in) }()
	sets := newFirewallSetup(o, zone)
	var restored *proxy.Settings
	if o.restores() {
		restored = o.previous.Proxy
	}
	// The outbound rules depend on the network's DNS and time servers. A failure here is reported after the steps that
	// let monitoring and operators in.
	setupErr := errors.Join(newNetwork(o).apply(ctx, config.Network, document), sets.applyInbound(config),
		sets.applyOutbound(ctx, config, restored), o.operatorOfRun(ctx, config))
	o.writeDestinations(ctx, config, zone, nil)
	version := o.serverVersion(ctx)
	subject := validate.Node{Config: config, Baked: o.Baked, OpenBao: version, OwnsNetwork: o.Interfaces != nil}
	setupErr = errors.Join(setupErr, subject.Refuses(validate.EveryBoot), o.checkCredentials(config))
	if len(config.VirtualIPs) > 0 {
		if err := o.Accept(config.VirtualIPs.Prefixes()); err != nil {
			return nil, errors.Join(setupErr, err)
		}
	}
	pluginErr := o.findSealPlugins(ctx, config, version)
	own, err := o.resolveAddresses(config)
	if err != nil {
		return nil, errors.Join(setupErr, err)
	}
	in, err = o.inputsOfRun(ctx, config, own)
	o.operatorAPI().endorse(ctx, in.material)
	keyringStore{o.Root, o.Log}.publishEnrolment(ctx, config, own, in)
	o.writeDestinations(ctx, config, zone, in.material.CA)
	for _, notice := range validate.Notices(config, o.Baked) {
		o.Log.WarnContext(ctx, notice.Text(document.Source))
	}
	if err := errors.Join(setupErr, pluginErr, err); err != nil {
		return nil, err
	}
	if problem := errors.Join(in.notRenewed, in.listenerErr); problem != nil {
		o.Log.ErrorContext(ctx, problem.Error())
	}
	if err := o.checkTLS(ctx, in.material, own.api); err != nil {
		return nil, err
	}
	if err := o.chooseMembersCA(ctx, config, in.material); err != nil {
		return nil, err
	}
	machine, err := sources.Machine(ctx)
	if err != nil {
		return nil, err
	}
	o.setZone(ctx, config, zone)
	o.omitMetricsOfOtherClouds(ctx, config, machine)
	id, err := o.identify(config, own, in, machine)
	if err != nil {
		return nil, err
	}
	id.ConfigDigest = node.Digest(document.Content)
	config.Identity = id
	warnClients(ctx, o.Log, o.Now(), config, in)
	if err := writeDocument(o.Root, document); err != nil {
		return nil, err
	}
	if err := newServiceFiles(o).write(config, in); err != nil {
		return nil, err
	}
	if err := writeSealSettings(o.Root, config, in); err != nil {
		return nil, err
	}
	if err := o.writeFingerprint(); err != nil {
		return nil, err
	}
	o.recordCluster(ctx, id)
	if o.returning() {
		return &id, o.forgetPrevious()
	}
	return &id, nil
}

func (o Options) sources() *source.Sources {
	network := o.Network
	network.Allow = o.Firewall.Allow
	return &source.Sources{Root: o.Root, Credentials: o.Credentials, MetadataEgress: o.Baked.MetadataEgress, Fetcher: network, Log: o.Log}
}

func parse(image node.Image, d source.Document) (*node.Config, error) {
	return node.Parse(d.Source, d.Content, image)
}

func (o Options) image() node.Image {
	return o.Baked.Image(o.Server.ID)
}

// checkTLS refuses an expired certificate or CA on a new node only, so it has to run before the node gets its id. On a node that has run before
// the date must not keep the server down: it reaches all nodes at once, and the cluster itself may be needed to issue the next certificate.
func (o Options) checkTLS(ctx context.Context, m reference.Material, apiAddr string) error {
	hosts := []string{node.Host(apiAddr)}
	warnings, err := reference.CheckTLS(m, hosts, o.Now())
	for _, w := range warnings {
		o.Log.WarnContext(ctx, w)
	}
	if err == nil || isNewNode(o.Root) {
		return err
	}
	if _, other := reference.CheckTLS(m, hosts, time.Time{}); other != nil { // nothing has expired at the zero time
		return err
	}
	o.Log.ErrorContext(ctx, "the server starts with expired TLS material, which clients refuse", "error", err)
	return nil
}

func (o Options) path(p string) string { return filepath.Join(o.Root, p) }

// find returns the source's node.hcl. The network that a downloaded node.hcl has set up may lack the way to its
// source, such as the DHCP lease with the URL. The download then stands for the source until the next boot.
func (o Options) find(ctx context.Context, sources *source.Sources) (source.Document, error) {
	found, err := sources.Find(ctx)
	if err == nil {
		return found, nil
	}
	fetched, _ := readJSON[source.Document](o.Root, fetchedPath)
	reloadsSource := o.trying() && o.trial.Sent == nil
	if fetched == nil || reloadsSource {
		return found, err
	}
	o.Log.WarnContext(ctx, "using the node.hcl that was read before the network changed", "error", err)
	return *fetched, nil
}
