package configure

import (
	"context"
	"errors"
	"path/filepath"
	"sync"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// run is one pass through [steps].
type run struct {
	opts Options
	mode mode

	sources     *source.Sources
	zone        func() string // asks the cloud once
	kept        keptFile
	credentials credentialChooser
	trial       *trialRun // nil in the mode booting
	network     network
	firewall    firewallSetup
	operator    operatorAPI
	services    serviceFiles

	// The steps fill these in, in this order.
	document  source.Document // after a failure, the rescue of the operator's API uses its operator block
	config    *node.Config
	version   release.Version // of OpenBao
	own       addresses
	in        inputs
	machine   cloud.MachineID
	postponed error
}

func newRun(ctx context.Context, o Options, trial *Trial) *run {
	r := &run{opts: o, mode: modeOf(trial), sources: o.sources(), network: newNetwork(o), services: newServiceFiles(o)}
	r.zone = sync.OnceValue(func() string { return cloudZone(ctx, o.Log, o.Root, r.sources.Zone) })
	r.firewall = newFirewallSetup(o, r.zone)
	ofSource := newSourceCredentials(o)
	r.kept = keptFile{root: o.Root, log: o.Log, mode: r.mode, trial: trial, source: ofSource, revocations: newRevocations(o)}
	r.credentials = credentialChooser{root: o.Root, log: o.Log, mode: r.mode, trial: trial, source: ofSource, reader: o.reader()}
	if r.mode == booting {
		r.operator = newOperatorAPI(o, nil)
		return r
	}
	r.operator = newOperatorAPI(o, trial.Terms.Issuers)
	trial.root = o.Root
	r.trial = &trialRun{
		Trial: trial, image: o.image(), product: o.Server, now: o.Now,
		kept: r.kept, revocations: r.kept.revocations, network: r.network,
	}
	return r
}

func (r *run) forgetPrevious(context.Context) error {
	return forgetPrevious(r.opts.Root, r.opts.Server)
}

func (r *run) copyPrevious(context.Context) (err error) {
	r.trial.copy, err = r.trial.rememberPrevious()
	return err
}

// chooseAtBoot takes the source's node.hcl, unless a reload has kept another one instead of it.
func (r *run) chooseAtBoot(ctx context.Context) error {
	// A rescue prefers the source's operator block to the last good one, which is on the unencrypted partition.
	var err error
	r.document, err = r.findSource(ctx)
	if err != nil {
		return err
	}
	e, credentialsErr := r.credentials.choose(ctx, r.examinerOf(ctx, r.document))
	k, unverified := r.kept.insteadOf(ctx, e)
	if err := r.kept.ignore(ctx, unverified); err != nil {
		return err
	}
	if k != nil {
		r.document = source.Document{Source: node.KeptConfigPath, Content: k.Content}
	}
	r.kept.revocations.release(ctx, r.document.Content)
	return credentialsErr
}

// chooseOnTrial takes the node.hcl that the reload asks for. Nothing of a refused file takes effect, except its revocations.
func (r *run) chooseOnTrial(ctx context.Context) error {
	found, err := r.findSource(ctx)
	if err != nil {
		return err
	}
	r.trial.Noted = Warnings{}
	e, credentialsErr := r.credentials.choose(ctx, r.examinerOf(ctx, found))
	k, unverified := r.kept.insteadOf(ctx, e)
	if r.trial.replacesKept(found) {
		unverified = nil
	}
	if err := r.kept.ignore(ctx, unverified); err != nil {
		return err
	}
	tried, err := r.trial.try(ctx, e, k, unverified != nil) // Its revocations count even if the credentials are refused.
	refusal := errors.Join(credentialsErr, err)
	r.trial.noteUsed(tried)
	if refusal != nil {
		r.trial.Source = "" // Accept refuses such a trial.
	}
	if err := errors.Join(refusal, writeJSON(r.opts.Root, trialPath, r.trial.Trial)); err != nil {
		return err
	}
	r.document = tried
	return nil
}

// choosePrevious asks no source, because the source may be what has failed.
func (r *run) choosePrevious(ctx context.Context) error {
	r.kept.markIgnored(ctx, r.kept.keepsOtherThan(r.trial.Previous))
	if err := r.credentials.restore(); err != nil {
		return err
	}
	r.document = source.Document{Source: "the previous node.hcl", Content: r.trial.Previous}
	return nil
}

// findSource returns the source's node.hcl. The network that a downloaded node.hcl has set up may lack the way to its
// source, such as the DHCP lease with the URL. The download then stands for the source until the next boot.
func (r *run) findSource(ctx context.Context) (source.Document, error) {
	found, err := r.sources.Find(ctx)
	if err == nil {
		return found, nil
	}
	fetched, _ := readJSON[source.Document](r.opts.Root, fetchedPath)
	reloadsSource := r.mode == trying && r.trial.Sent == nil
	if fetched == nil || reloadsSource {
		return found, err
	}
	r.opts.Log.WarnContext(ctx, "using the node.hcl that was read before the network changed", "error", err)
	return *fetched, nil
}

func (r *run) examinerOf(ctx context.Context, found source.Document) examiner {
	e := examiner{root: r.opts.Root, image: r.opts.image(), source: r.kept.source, found: found}
	if config, invalid := parse(e.image, found); invalid == nil {
		e.config = config
	}
	e.operators = sync.OnceValues(func() ([]byte, error) { return e.readOperators(ctx, r.mode, r.firewall) })
	return e
}

func (r *run) parse(ctx context.Context) error {
	r.opts.Log.InfoContext(ctx, "node.hcl found", "source", r.document.Source)
	config, err := parse(r.opts.image(), r.document)
	if err != nil {
		r.network.showPorts(ctx, r.document)
		return err
	}
	r.config = config
	return nil
}

func (r *run) applyNetwork(ctx context.Context) error {
	return r.network.apply(ctx, r.mode, r.config.Network, r.document)
}

func (r *run) applyInbound(context.Context) error { return r.firewall.applyInbound(r.config) }

func (r *run) applyOutbound(ctx context.Context) error {
	var restored *proxy.Settings
	if r.mode == returning && r.trial.copy != nil {
		restored = r.trial.copy.Proxy
	}
	return r.firewall.applyOutbound(ctx, r.config, restored)
}

func (r *run) applyOperator(ctx context.Context) error {
	return r.operator.apply(ctx, r.config.Operator, r.config.TLS.CA)
}

// restoreOperator restores the API's settings, but then reads the CA certificates again if it can: the removal of a CA is a
// revocation, which a failed reload must not undo.
func (r *run) restoreOperator(ctx context.Context) error {
	if r.trial.copy == nil || r.trial.copy.Operator == nil {
		return r.applyOperator(ctx)
	}
	if err := r.operator.start(ctx, *r.trial.copy.Operator); err != nil {
		return err
	}
	if err := r.applyOperator(ctx); err != nil {
		r.opts.Log.WarnContext(ctx, "operator: the previous CA certificates stay in use", "error", err)
	}
	return nil
}

func (r *run) checkAgainstImage(ctx context.Context) error {
	r.version = r.serverVersion(ctx)
	subject := validate.Node{Config: r.config, Baked: r.opts.Baked, OpenBao: r.version, OwnsNetwork: r.opts.Interfaces != nil}
	return subject.Refuses(validate.EveryBoot)
}

func (r *run) checkCredentials(context.Context) error { return r.credentials.check(r.config) }

func (r *run) acceptVirtualIPs(context.Context) error {
	if len(r.config.VirtualIPs) == 0 {
		return nil
	}
	return r.opts.Accept(r.config.VirtualIPs.Prefixes())
}

func (r *run) readInputs(ctx context.Context) (err error) {
	r.in, err = newInputReader(r.opts, r.mode, r.trial).read(ctx, r.config, r.own)
	return err
}

// tryInputs discards the inputs if their certificates are worse than the previous ones.
func (r *run) tryInputs(ctx context.Context) error {
	err := r.readInputs(ctx)
	if r.in.materialErr != nil {
		return err
	}
	refusal := errors.Join(r.trial.checkTriedTLS(r.config, r.in.material, r.own.api),
		r.trial.checkTriedClientListener(r.config.ClientListener, r.in.listenerErr))
	if refusal != nil {
		r.in = inputs{}
	}
	return errors.Join(refusal, err)
}

func (r *run) restoreInputs(ctx context.Context) error {
	if r.trial.copy == nil {
		return r.readInputs(ctx)
	}
	r.in = r.trial.copy.inputs(r.config)
	return nil
}

// updateOperator gives the operator's API what depends on the node's certificate.
func (r *run) updateOperator(ctx context.Context) error {
	r.operator.endorse(ctx, r.in.material)
	keyringStore{r.opts.Root, r.opts.Log}.publishEnrolment(ctx, r.config, r.own, r.in)
	return nil
}

func (r *run) logNotices(ctx context.Context) error {
	for _, notice := range validate.Notices(r.config, r.opts.Baked) {
		r.opts.Log.WarnContext(ctx, notice.Text(r.document.Source))
	}
	return nil
}

func (r *run) reportPostponed(context.Context) error {
	err := r.postponed
	r.postponed = nil
	return err
}

// logCertificateProblems reports those with which the server can start.
func (r *run) logCertificateProblems(ctx context.Context) error {
	if problem := errors.Join(r.in.notRenewed, r.in.listenerErr); problem != nil {
		r.opts.Log.ErrorContext(ctx, hints.Render(problem))
	}
	return nil
}

func (r *run) readMachine(ctx context.Context) (err error) {
	r.machine, err = r.sources.Machine(ctx)
	return err
}

func (r *run) warnClients(ctx context.Context) error {
	warnClients(ctx, r.opts.Log, r.opts.Now(), r.config, r.in)
	return nil
}

func (r *run) writeFiles(context.Context) error {
	if err := writeDocument(r.opts.Root, r.document); err != nil {
		return err
	}
	if err := r.services.write(r.config, r.in); err != nil {
		return err
	}
	return writeSealSettings(r.opts.Root, r.config, r.in)
}

func (r *run) writeFingerprint(context.Context) error { return r.services.writeFingerprint() }

// restoreFingerprint does not look at the files, because a renewal may have replaced the secrets since the server has read them.
func (r *run) restoreFingerprint(context.Context) error {
	return atomicfile.WriteFile(filepath.Join(r.opts.Root, fingerprintPath), []byte(r.trial.Fingerprint), 0o600)
}

// informAgent ends each run with a valid node.hcl, whether or not a step has failed.
func (r *run) informAgent(ctx context.Context) {
	if r.config == nil {
		return
	}
	r.writeUnconfigured(ctx)
	newLister(r.opts).record(ctx, r.document)
}
