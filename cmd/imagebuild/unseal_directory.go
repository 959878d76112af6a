package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// optionalDirectory does not quote an argument, because the server's own command takes the share there.
func optionalDirectory(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if info, err := os.Stat(args[0]); err != nil || !info.IsDir() || len(args) > 1 {
		return &usageError{c.CommandPath(),
			errors.New("this command takes no arguments except the existing directory of a cluster; to type a share, pass --share -")}
	}
	if c.Flags().Changed("context") {
		return &usageError{c.CommandPath(), errors.New("a directory has its own context, so leave --context out")}
	}
	return nil
}

// runInDirectory sets up the context, and adds the fetch to the plan.
func (f *unsealFlags) runInDirectory(c *cobra.Command) error {
	r, err := f.enterDirectory(c)
	if err != nil {
		return err
	}
	h, err := f.holder(c)
	if err != nil {
		return err
	}
	defer h.Close()
	h.Identity = r.Access.Identity() // It has asked for the passphrase already.

	// The share may wait on another node than those of --node.
	members, err := h.Session.Including(c.Context(), nil)
	if err != nil {
		return err
	}
	kept, silent := holder.Outstanding(c.Context(), members)
	if !r.Provider.Cluster().NeedsHolders && !f.unsealer.Migrate && !f.remember {
		r.Say("The servers unseal themselves, so this command only fetches your share.")
		return errors.Join(fetchShares(c, f.prose(c), h, kept, silent == nil), silent)
	}
	// An envelope that cannot be fetched must not keep an earlier share from the servers.
	f.kept = kept
	f.expected, err = h.Expect(kept)
	return errors.Join(f.unseal(c, h), err)
}

func (f *unsealFlags) enterDirectory(c *cobra.Command) (*clusterdir.Run, error) {
	person := roadFlags{f.identity, f.file}
	r, opened, err := person.enter(c, f.dir, credentials.OpenForLogin(f.dir, platforms()))
	if err != nil {
		return nil, err
	}
	if name, role := r.Access.Person(); role == operator.Reader {
		return nil, hints.With(fmt.Errorf("%s is a reader of %s, and not a key holder", name, f.dir), "name a holder's private key with --identity")
	}
	location, err := r.Provider.Locate(c.Context(), r)
	if err != nil {
		return nil, err
	}
	if _, err := r.Connect(location); err != nil {
		return nil, err
	}
	if r.Provider.Cluster().Adopted {
		f.adopted = location.Nodes
	}
	f.context = opened.Context()
	return r, nil
}

// prose returns where sentences go, so that they do not spoil JSON.
func (f *unsealFlags) prose(c *cobra.Command) io.Writer {
	if *f.format == commandline.JSON {
		return c.ErrOrStderr()
	}
	return c.OutOrStdout()
}

// withoutUnstarted leaves out the silent machines of a directory that no node knows as members. During a restore, and
// before up has added them, they do not exist yet. It also leaves out the old servers of an adopted cluster.
func (f *unsealFlags) withoutUnstarted(targets []*holder.Target) []*holder.Target {
	succeeds := func(t *holder.Target) bool { return t.Err == nil }
	if f.dir == "" || len(f.named) > 0 || !slices.ContainsFunc(targets, succeeds) {
		return targets
	}
	members := map[string]bool{}
	for _, t := range targets {
		for _, m := range cmp.Or(t.Status.Members, &operator.Members{}).List {
			members[m.Host] = true
		}
	}
	recoveries := f.unsealer.Session.Recoveries()
	var started []*holder.Target
	for _, t := range targets {
		host, _, _ := net.SplitHostPort(t.Node.Address)
		isSilent := t.Err != nil && t.Status.NodeID == "" && !nodeclient.MayBeAlive(t.Err)
		isOldServer := len(f.adopted) > 0 && !slices.Contains(f.adopted, host)
		if isSilent && isOldServer {
			continue
		}
		isLeftOut := recoveries.Excludes(t.Status.NodeID) || isSilent && recoveries.ExcludesHost(host)
		if isLeftOut {
			f.unsealer.Say("warning: a recovery has left " + host + " out, so it needs no share. " + f.dir.Command("status") + " says what to do.")
			continue
		}
		if isSilent && !members[host] {
			f.unsealer.Say("warning: " + host + " does not answer, and is not known as a member. Run the command again when it has started.")
			continue
		}
		started = append(started, t)
	}
	return started
}
