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
	"github.com/strongroom/strongroom/internal/node/networkd"
	"github.com/strongroom/strongroom/internal/node/source"
)

// Interfaces is the network of an immutable node.
type Interfaces struct {
	Physical bool // the image is for the platform metal
	Links    func() ([]netconf.Link, error)
	// Delete deletes a bond or a VLAN, if it exists.
	Delete func(name string) error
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
// If a node.hcl that a reload has kept cannot be verified this early, and its network differs, Run changes to that.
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
		state.Block = node.ParseNetwork(earlyDocument(ctx, o, document), o.image())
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

// earlyDocument returns the kept node.hcl if an operator's signature proves it without a network, and otherwise the source's.
// A machine that has moved must not begin each boot with its old address, which may be another machine's by now.
func earlyDocument(ctx context.Context, o Options, found source.Document) []byte {
	k, _ := readKept(o.Root) // Run reports a damaged file.
	config, invalid := parse(o.image(), found)
	if k == nil || k.Instead != node.Digest(found.Content) || invalid != nil {
		return found.Content
	}
	e := examiner{root: o.Root, image: o.image(), source: newSourceCredentials(o), found: found, config: config}
	e.operators = func() ([]byte, error) {
		if kind, _ := config.Operator.CA.Split(); kind != "credential" {
			return nil, errors.New("it is no credential")
		}
		return e.source.reader.Certificates(ctx, config.Operator.CA)
	}
	if e.checkVoucher(*k) != nil {
		return found.Content
	}
	return k.Content
}

// apply makes the network block effective if [PrepareNetwork] could not read it, and waits for the interfaces.
func (nw network) apply(ctx context.Context, m mode, block *netconf.Network, document source.Document) error {
	if nw.interfaces == nil {
		return nil // package validate refuses a block
	}
	state, err := netconf.ReadState(nw.root)
	if err != nil {
		return err
	}
	state = cmp.Or(state, &netconf.State{Network: &netconf.Network{}})
	if state.Changing || !sameNetwork(state.Block, block) {
		before := *state
		state.Block = block
		if err := nw.change(ctx, m, before, state, document); err != nil {
			return fmt.Errorf("cannot set up the network of node.hcl: %w", err)
		}
	}
	note := nw.writeModules
	if m != booting { // A reload that has failed for lack of a module needs it after the next boot.
		note = nw.addModules
	}
	if err := note(state.Network); err != nil {
		nw.log.WarnContext(ctx, "cannot note the network's kernel modules for the next boot", "error", err)
	}
	nw.await(ctx, state.Network)
	return nil
}

// change changes a network that is already up. The new state is written last, so that a failure is tried again, or undone.
func (nw network) change(ctx context.Context, m mode, before netconf.State, state *netconf.State, document source.Document) error {
	nw.log.InfoContext(ctx, "changing to the network of node.hcl")
	state.Merge()
	if missing := nw.lockedOut(state.Network); missing != "" {
		return errors.Join(nw.addModules(state.Network), hints.With(
			fmt.Errorf("the kernel was locked before node.hcl arrived, so it cannot load %s", missing),
			"reboot the node; from now on it loads the module at every boot"))
	}
	before.Changing = true
	if err := errors.Join(nw.writeState(&before), nw.rememberDownload(m, document), nw.writeFiles(state)); err != nil {
		return err
	}
	for _, name := range networkd.OutdatedDevices(before.Network, state.Network) {
		if err := nw.interfaces.Delete(name); err != nil {
			return err
		}
	}
	if err := nw.interfaces.Start(ctx, kernelUnit); err != nil {
		return err
	}
	for _, unit := range []string{"systemd-networkd.service", "chrony.service"} {
		if err := nw.interfaces.Restart(ctx, unit); err != nil {
			return err
		}
	}
	state.Changing = false
	return nw.writeState(state)
}

// rememberDownload keeps the source's node.hcl for [run.findSource]. The file of a reload is not the source's.
func (nw network) rememberDownload(m mode, document source.Document) error {
	if m != booting {
		return nil
	}
	return writeJSON(nw.root, fetchedPath, document)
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

// checkUnchanged refuses to change the network in a reload that no client confirms. Nobody could undo a wrong one from
// outside, and the node cannot tell whether it is still reachable.
func (nw network) checkUnchanged(block *netconf.Network) error {
	if nw.interfaces == nil {
		return nil
	}
	state, err := netconf.ReadState(nw.root)
	if err != nil || sameNetwork(cmp.Or(state, &netconf.State{}).Block, block) {
		return err
	}
	return hints.With(errors.New("the network block has changed, and this reload could not undo a mistake in it"),
		"send the file with imagebuild node reload --node-config and without --no-proof, or put it into the node's source and reboot the node")
}

// interfacesOf returns the part of a network block on which established connections depend. The block may be nil.
func interfacesOf(block *netconf.Network) *netconf.Network {
	block = cmp.Or(block, &netconf.Network{})
	return &netconf.Network{Ethernets: block.Ethernets, Bonds: block.Bonds, VLANs: block.VLANs}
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
	if nw.interfaces == nil || !hasNetworkBlock(document.Content) {
		return
	}
	if links, err := nw.interfaces.Links(); err == nil {
		nw.log.InfoContext(ctx, netconf.Ports(links))
	}
}

// hasNetworkBlock also works for a node.hcl that cannot be parsed.
func hasNetworkBlock(document []byte) bool {
	opens := func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "network") }
	return slices.ContainsFunc(strings.Split(string(document), "\n"), opens)
}
