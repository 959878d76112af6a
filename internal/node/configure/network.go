package configure

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/source"
)

// Interfaces is the network of an immutable node.
type Interfaces struct {
	Physical bool // the image is for the platform metal
	Links    func() ([]netconf.Link, error)
	// Start and Restart queue a job for a unit. Restart does so only if the unit is running.
	Start, Restart func(ctx context.Context, unit string) error
}

// network sets up the interfaces of an immutable node, from the network block or from the platform's network data.
type network struct {
	root       string
	log        *slog.Logger
	interfaces *Interfaces   // nil: the host's network is not hostcheck's to set up
	patience   time.Duration // how long a run waits for the interfaces
}

func newNetwork(o Options) network {
	seconds, _ := strconv.Atoi(o.Baked.Parameters[node.NetworkParameter])
	return network{root: o.Root, log: o.Log, interfaces: o.Interfaces, patience: time.Duration(seconds) * time.Second}
}

// PrepareNetwork writes the network's configuration before the network starts, from the sources that need none. After
// a mistake the node keeps the network of its image, so that it has a chance to be asked; [Run] reports the mistake.
// A node.hcl that a reload has kept cannot be trusted this early. If its network differs, Run changes to that.
func PrepareNetwork(ctx context.Context, o Options) error {
	nw := newNetwork(o)
	if err := nw.prepareDHCPIdentity(); err != nil {
		o.Log.WarnContext(ctx, "cannot set the node's identity for DHCP", "error", err)
	}
	document, platform, platformSource, err := o.sources().Offline(ctx)
	if err != nil && platformSource == "" {
		o.Log.WarnContext(ctx, "cannot read all sources before the network starts", "error", err)
	}
	state := &netconf.State{}
	if document.Content != nil {
		state.Block = node.ParseNetwork(document.Content, o.image())
	}
	if platformSource != "" && len(cmp.Or(state.Block, &netconf.Network{}).Interfaces()) == 0 {
		nw.usePlatform(ctx, state, platformSource, platform, err)
	}
	if state.Block == nil && state.Platform == nil && state.Refused == "" {
		return nil
	}
	if err := nw.writeFiles(state); err != nil {
		return err
	}
	return nw.writeState(state)
}

// apply makes the network block effective if [PrepareNetwork] could not read it, and waits for the interfaces.
func (nw network) apply(ctx context.Context, block *netconf.Network, document source.Document) error {
	if nw.interfaces == nil {
		return nil // package validate refuses a block
	}
	state, err := netconf.ReadState(nw.root)
	if err != nil {
		return err
	}
	state = cmp.Or(state, &netconf.State{Network: &netconf.Network{}})
	if !sameNetwork(state.Block, block) {
		state.Block = block
		if err := nw.change(ctx, state, document); err != nil {
			return fmt.Errorf("cannot set up the network of node.hcl: %w", err)
		}
	}
	if err := nw.writeModules(state.Network); err != nil {
		nw.log.WarnContext(ctx, "cannot note the network's kernel modules for the next boot", "error", err)
	}
	nw.await(ctx, state.Network)
	return nil
}

// change changes a network that is already up. The state is written last, so that a failure is tried again.
func (nw network) change(ctx context.Context, state *netconf.State, document source.Document) error {
	nw.log.InfoContext(ctx, "changing to the network of node.hcl")
	state.Merge()
	if missing := nw.lockedOut(state.Network); missing != "" {
		return errors.Join(nw.writeModules(state.Network), hints.With(
			fmt.Errorf("the kernel was locked before node.hcl arrived, so it cannot load %s", missing),
			"reboot the node; from now on it loads the module at every boot"))
	}
	if err := errors.Join(writeJSON(nw.root, fetchedPath, document), nw.writeFiles(state)); err != nil {
		return err
	}
	if err := nw.interfaces.Start(ctx, kernelUnit); err != nil {
		return err
	}
	for _, unit := range []string{"systemd-networkd.service", "chrony.service"} {
		if err := nw.interfaces.Restart(ctx, unit); err != nil {
			return err
		}
	}
	return nw.writeState(state)
}

// lockedOut returns a module that the network needs and the kernel can no longer load, or "".
func (nw network) lockedOut(n *netconf.Network) string {
	if locked, _ := text.ReadFile(filepath.Join(nw.root, "/proc/sys/kernel/modules_disabled")); strings.TrimSpace(string(locked)) != "1" {
		return ""
	}
	for _, module := range n.Modules() {
		if _, err := os.Stat(filepath.Join(nw.root, filepath.Join("/sys/module", module))); errors.Is(err, fs.ErrNotExist) {
			return module
		}
	}
	return ""
}

// checkUnchanged refuses a reload that would change the network. Nobody could undo a wrong one from outside, and the
// node cannot tell whether it is still reachable.
func (nw network) checkUnchanged(block *netconf.Network) error {
	if nw.interfaces == nil {
		return nil
	}
	state, err := netconf.ReadState(nw.root)
	if err != nil || sameNetwork(cmp.Or(state, &netconf.State{}).Block, block) {
		return err
	}
	return hints.With(errors.New("the network block has changed, and a reload does not change the network"),
		"put the new node.hcl into the node's source, and reboot the node")
}

// sameNetwork compares the stored form, in which an empty list is the same as none.
func sameNetwork(a, b *netconf.Network) bool {
	first, _ := json.Marshal(a)
	second, _ := json.Marshal(b)
	return slices.Equal(first, second)
}

// await waits for all interfaces, whereas the boot has waited for one. What is still missing then goes to the
// console, and does not stop the node: it may serve without that interface.
func (nw network) await(ctx context.Context, n *netconf.Network) {
	list := n.Interfaces()
	if len(list) == 0 {
		return
	}
	var links []netconf.Link
	var problems []string
	for range wait.Every(250 * time.Millisecond).For(nw.patience).Attempts(ctx) {
		var err error
		links, err = nw.interfaces.Links()
		if err != nil {
			nw.log.WarnContext(ctx, "cannot check the network", "error", err)
			return
		}
		var awaited bool
		problems, awaited = networkProblems(list, links)
		if !awaited {
			break
		}
	}
	for _, problem := range problems {
		nw.log.WarnContext(ctx, "network: "+problem)
	}
	if len(problems) > 0 {
		nw.log.WarnContext(ctx, netconf.Ports(links))
	}
}

// networkProblems also reports whether one of the problems concerns an interface that the boot waits for.
func networkProblems(list []netconf.Interface, links []netconf.Link) (problems []string, awaited bool) {
	for _, i := range list {
		found := i.Differences(list, links)
		if trouble := i.Trouble(links); len(found) == 0 && trouble != "" {
			found = []string{trouble}
		}
		if len(found) > 0 {
			problems = append(problems, i.String()+": "+strings.Join(found, ", "))
			awaited = awaited || i.Addressed() && !i.Optional
		}
	}
	return problems, awaited
}

// showPorts tells the author of an invalid node.hcl with a network block what the block can name.
func (nw network) showPorts(ctx context.Context, document source.Document) {
	opens := func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "network") }
	if nw.interfaces == nil || !slices.ContainsFunc(strings.Split(string(document.Content), "\n"), opens) {
		return
	}
	if links, err := nw.interfaces.Links(); err == nil {
		nw.log.InfoContext(ctx, netconf.Ports(links))
	}
}
