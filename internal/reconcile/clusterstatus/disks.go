package clusterstatus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

var errOtherRecipient = errors.New("its recovery key is encrypted to other keys")

// checkRecoveryKeys finds the encrypted disks that nobody could unlock after a change of the firmware.
func (c *collector) checkRecoveryKeys(ctx context.Context) {
	nodes := c.view.Select(func(n clusterdir.Node) bool { return n.Answers() && n.Status.Binding != nil })
	results := make([]error, len(nodes))
	var requests sync.WaitGroup
	for i, n := range nodes {
		requests.Go(func() { results[i] = c.openRecoveryKey(ctx, n) })
	}
	requests.Wait()

	for i, n := range nodes {
		err := results[i]
		if errors.Is(err, errNoCopy) {
			err = c.checkRecipient(ctx, n)
		}
		switch {
		case errors.Is(err, errOtherRecipient):
			c.lacks(recoveryKeyGap, clusterdir.RecoveryKey+" does not open the disk of "+n.Name)
			c.ask(fmt.Sprintf("%s does not open the recovery key of %s. Get the right file back from version control. If it is lost, "+
				"an admin must install the machine again.", c.run.Dir.Path(clusterdir.RecoveryKey), n.Name), c.up("--replace-machine", n.Name))
		case err != nil:
			c.lacks(recoveryKeyGap, "the recovery key of "+n.Name+" cannot be checked")
			c.ask(fmt.Sprintf("The recovery key of %s cannot be checked: %s.", n.Name, hints.Line(err)), c.run.Dir.Command("node logs", "--node", n.Name))
		}
	}
}

// errNoCopy means that the person is no admin, or that the node has delivered its key elsewhere.
var errNoCopy = errors.New("the encrypted recovery key is not available")

// openRecoveryKey decrypts the node's own copy, whose recipients are those of its first boot.
func (c *collector) openRecoveryKey(ctx context.Context, n clusterdir.Node) error {
	if !c.run.IsAdmin() {
		return errNoCopy
	}
	kept, err := nodeclient.Call[messages.Escrow](ctx, n.Node, operator.Escrow, nil, nodeclient.Options{})
	if err != nil {
		return err
	}
	if len(kept.Files) == 0 {
		return errNoCopy
	}
	identities, err := credentials.ReadIdentities(c.run, clusterdir.RecoveryKey)
	if err != nil {
		return err
	}
	for _, file := range kept.Files { // An interrupted first boot leaves further files.
		if key, err := keyfile.Decrypt(file, identities); err == nil {
			clear(key)
			return nil
		}
	}
	return errOtherRecipient
}

// checkRecipient looks for the directory's recovery key in the node's node.hcl.
func (c *collector) checkRecipient(ctx context.Context, n clusterdir.Node) error {
	own, err := c.recoveryRecipients()
	if err != nil || own.Present == "" { // A stored directory may have no public file.
		return err
	}
	config, err := c.run.Provider.NodeConfig(ctx, c.run, n)
	if err != nil || config == nil { // The directory no longer describes the machine.
		return err
	}
	isNamed := func(recipient string) bool { return bytes.Contains(config, []byte(recipient)) }
	if !isNamed(own.Present) && !slices.ContainsFunc(own.Retired, isNamed) {
		return errOtherRecipient
	}
	return nil
}

func (c *collector) recoveryRecipients() (keys.Recipients, error) {
	if !c.run.IsAdmin() {
		return keys.ReadRecipients(c.run.Dir, clusterdir.RecoveryPublicKey)
	}
	private, err := c.run.Access.ReadSecret(clusterdir.RecoveryKey)
	if err != nil {
		return keys.Recipients{}, err
	}
	defer clear(private)
	return keys.RecipientsOf(private)
}
