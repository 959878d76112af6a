package main

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/firmware"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

type unlockFlags struct {
	firmwareFlags
	vetting             vettingFlags
	images, tpms, files []string
}

func newFirmwareUnlockCommand() *cobra.Command {
	var f unlockFlags
	c := &cobra.Command{
		Use:   "unlock [DIR]",
		Short: "Give locked nodes their recovery keys, and reboot them",
		Long: `unlock checks the attestation of each node whose TPM no longer opens its data, and compares that TPM with the one that
you have seen before. It then fetches the node's encrypted recovery key, decrypts it in memory, and sends it. The node
binds its data to the present state of its machine, and reboots. Other nodes are left alone, and no quorum is needed.

DIR is the directory of a cluster, which contains the measurements and the identity for the recovery keys. Without it,
pass --attest, and name the private key of a recipient in node.hcl's recovery block with --identity.`,
		Example: `  imagebuild node firmware unlock prod
  imagebuild node firmware unlock --node 10.0.1.13 --identity recovery.txt --attest out/image/measurements.json`,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	f.register(c)
	f.registerTimeout(c)
	f.vetting.register(c)
	attestFlag(c, &f.images)
	c.Flags().StringArrayVar(&f.tpms, "accept-tpm", nil, "trust the TPM with this `FINGERPRINT`, which is new to you; repeatable")
	c.Flags().StringArrayVar(&f.files, "recovery-file", nil, "use the encrypted recovery key in `FILE` instead of the node's copy; repeatable")
	return commandline.Changes(c, commandline.Change{What: "locked nodes: binds their data anew, and reboots them", Unattended: commandline.Refuses})
}

func (f *unlockFlags) run(c *cobra.Command) error {
	if len(f.files) > 0 && len(f.named) != 1 {
		return &usageError{c.CommandPath(), errors.New("--recovery-file belongs to one node, so name that with --node")}
	}
	access, err := f.enter(c)
	if err != nil {
		return err
	}
	nodes, err := f.nodes(c, operator.Escrow)
	if err != nil {
		return err
	}
	u, err := f.unlocker(c, access)
	if err != nil {
		return err
	}
	isOpen := func(t firmwareTarget) bool { return t.Err == nil && !t.Result.NeedsKey() }
	targets := slices.DeleteFunc(nodeclient.Each(c.Context(), nodes, firmware.Find), isOpen)
	if len(targets) == 0 {
		printErrLine(c, "No node is locked.")
		return f.print(c, nil)
	}
	for i, t := range targets {
		if t.Err == nil {
			targets[i].Err = u.Prepare(c.Context(), t.Result)
		}
	}
	var plan commandline.Plan
	plan.Warn("The data is bound to the keys that are in the firmware now, so go on only if you know why they have changed.")
	plan.Warn("A locked node reboots. If it has remembered key shares, the holders must enrol it again.")
	if err := confirmTargets(c, plan, targets, "Send its recovery key to"); err != nil {
		return err
	}
	changes := changeTargets(targets, func(t *firmware.Target) (messages.Outcome, error) {
		return u.Unlock(c.Context(), t, progressOf(c, t.Node))
	})
	return f.rebootLocked(c, targets, changes)
}

// rebootLocked prints the outcome of the reboot in place of the change before it.
func (f *unlockFlags) rebootLocked(c *cobra.Command, targets []firmwareTarget, changes []nodeops.Change) error {
	var locked []*nodeclient.Node
	var others []nodeops.Change
	for i, change := range changes {
		if change.Err == nil && targets[i].Result.Status.IsLocked() {
			locked = append(locked, change.Node)
		} else {
			others = append(others, change)
		}
	}
	if len(locked) == 0 {
		return f.print(c, others)
	}
	rebooted, err := f.runner(c).InTurn(c.Context(), locked, nodeops.Turn{Operation: operator.Reboot})
	return errors.Join(err, f.print(c, append(others, rebooted...)))
}

// unlocker reads the files of the flags. access is nil without a directory.
func (f *unlockFlags) unlocker(c *cobra.Command, access clusterdir.Access) (u firmware.Unlocker, err error) {
	u.Person = f.person(c)
	u.AcceptedTPMs = f.tpms
	u.Identities = u.Person.Identity.Keys
	if access != nil {
		u.Identities = func() ([]age.Identity, error) { return recoveryIdentities(access) }
	}
	for _, name := range f.files {
		content, err := holder.ReadFile(name)
		if err != nil {
			return u, fmt.Errorf("--recovery-file: %w", err)
		}
		u.Files = append(u.Files, content)
	}
	images, err := readAttestedImages(f.images)
	if err != nil {
		return u, err
	}
	u.Policy, err = f.vetting.policy(f.dir, images)
	return u, err
}

func recoveryIdentities(access clusterdir.Access) ([]age.Identity, error) {
	content, err := access.ReadSecret(clusterdir.RecoveryKey)
	if err != nil {
		return nil, err
	}
	return age.ParseIdentities(bytes.NewReader(content))
}
