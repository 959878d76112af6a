package configure

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/node"
)

// mode says why the node is being configured.
type mode int

const (
	booting   mode = 1 << iota // no reload is under way
	trying                     // a reload tries a node.hcl or credentials: see [Trial]
	returning                  // that trial has failed, and the node takes back what it had before
	renewing                   // [Renew] reads the references again, and performs none of the steps

	everyRun = booting | trying | returning
)

// onFailure says what the failure of a step means for the run.
type onFailure int

const (
	stop     onFailure = iota // the run ends
	rescue                    // the run ends, but first starts the operator's API, so that an admin can repair the node
	postpone                  // the run goes on, and ends at reportPostponed
)

// steps is the order of every [Run]. [run.informAgent] follows the last step that has run.
var steps = []struct {
	do        func(*run, context.Context) error
	modes     mode
	onFailure onFailure
}{
	// Choose node.hcl, and the credentials that go with it. "Previous" is what was in use when a reload began.
	{(*run).forgetPrevious, booting, rescue},
	{(*run).copyPrevious, trying | returning, rescue}, // A trial changes nothing before its way back is safe.
	{(*run).chooseAtBoot, booting, rescue},
	{(*run).chooseOnTrial, trying, rescue},
	{(*run).choosePrevious, returning, rescue},
	{(*run).parse, everyRun, rescue},

	// Let monitoring and operators in at once, so that they can read the reason if anything fails.
	{(*run).applyNetwork, everyRun, postpone},
	{(*run).applyInbound, everyRun, postpone},
	{(*run).applyOutbound, everyRun, postpone}, // Its rules depend on the network's DNS and time servers.
	{(*run).applyOperator, booting | trying, postpone},
	{(*run).restoreOperator, returning, postpone},
	{(*run).writeDestinations, everyRun, postpone}, // The probe needs this list most if a reference cannot be read.

	// Read all that node.hcl refers to, and report the mistakes together.
	{(*run).checkAgainstImage, everyRun, postpone},
	{(*run).checkCredentials, everyRun, postpone},
	{(*run).acceptVirtualIPs, everyRun, stop},
	{(*run).resolveAddresses, everyRun, stop}, // An issuer puts them into the node's certificate.
	{(*run).findSealPlugins, everyRun, postpone},
	{(*run).readInputs, booting, postpone},
	{(*run).tryInputs, trying, postpone},
	{(*run).restoreInputs, returning, postpone},
	{(*run).updateOperator, everyRun, postpone},    // A node that lacks its certificate publishes its request here.
	{(*run).writeDestinations, everyRun, postpone}, // The list now gets the cluster's CA.
	{(*run).logNotices, everyRun, postpone},
	{(*run).reportPostponed, everyRun, stop},

	// Decide whether the server may start, and complete its settings.
	{(*run).logCertificateProblems, everyRun, stop},
	{(*run).checkTLS, everyRun, stop},        // It refuses more on a new node, so it precedes identify.
	{(*run).chooseMembersCA, everyRun, stop}, // So does this step.
	{(*run).readMachine, everyRun, stop},
	{(*run).setZone, everyRun, stop},
	{(*run).omitMetricsOfOtherClouds, everyRun, stop},
	{(*run).identify, everyRun, stop},
	{(*run).warnClients, everyRun, stop},

	// Write the result. It comes last, because the server does not start without its configuration.
	{(*run).writeFiles, everyRun, stop},
	{(*run).writeFingerprint, booting | trying, stop}, // A reload learns from it whether the server must restart.
	{(*run).restoreFingerprint, returning, stop},
	{(*run).recordCluster, everyRun, stop},
	{(*run).forgetPrevious, returning, stop}, // A return that fails earlier still needs the copy.
}

// Run configures the node. It is idempotent.
func Run(ctx context.Context, o Options) (*node.Identity, error) {
	// The expected measurements are published even if the node cannot determine its mode.
	if err := writeMeasurements(o.Root, o.reader()); err != nil {
		return nil, err
	}
	trial, err := readJSON[Trial](o.Root, trialPath)
	if err != nil {
		return nil, errors.Join(err, newOperatorAPI(o, nil).rescue(ctx, nil))
	}
	r := newRun(ctx, o, trial)
	defer r.informAgent(ctx)
	for _, step := range steps {
		if step.modes&r.mode == 0 {
			continue
		}
		err := step.do(r, ctx)
		switch {
		case err == nil:
		case step.onFailure == postpone:
			r.postponed = errors.Join(r.postponed, err)
		case step.onFailure == rescue:
			return nil, errors.Join(err, r.operator.rescue(ctx, r.document.Content))
		default:
			return nil, errors.Join(r.postponed, err)
		}
	}
	return &r.config.Identity, nil
}

// modeOf returns the mode of a run. trial is nil outside a reload.
func modeOf(trial *Trial) mode {
	switch {
	case trial == nil:
		return booting
	case trial.Reverted:
		return returning
	}
	return trying
}
