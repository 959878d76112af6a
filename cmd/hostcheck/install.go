package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node/datadisk"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/source"
)

// installDir is the runtime directory of strongroom-install.service; installSignatures is the output of wipefs, which the unit runs.
const (
	installDir        = "/run/strongroom/install"
	installSignatures = "/run/strongroom-install.signatures"
)

// installCommand has two halves, between which the unit runs wipefs: nothing here forks.
func installCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "install-disk find|write",
		Short: "Install the image of a netboot bundle to the disk of the machine (strongroom-install.service)",
		Long: "install-disk finds the disk that the kernel's command line selects, and writes the image of the bundle to it if it is empty or an earlier " +
			"installation was interrupted.",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(c *cobra.Command, args []string) error {
			steps := map[string]installStep{"find": installation.find, "write": installation.write}
			step, known := steps[args[0]]
			if !known {
				return &exit{exitUsage, fmt.Errorf("unknown argument %q: must be find or write", args[0])}
			}
			return runInstallStep(c.Context(), step)
		},
	}
	cmd.AddCommand(&cobra.Command{
		Use:    "network",
		Short:  "Configure the installer's network (strongroom-install-network.service)",
		Long:   "network writes the files of systemd-networkd for the network on the boot medium, or else for DHCP.",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE:   func(c *cobra.Command, _ []string) error { return runInstallStep(c.Context(), installation.network) },
	})
	cmd.AddCommand(carriedCommand())
	return cmd
}

// installation is what the kernel's command line orders.
type installation struct {
	order    install.Order
	rootHash string
	screens  install.Screens
}

type installStep func(installation, context.Context) error

func runInstallStep(ctx context.Context, step installStep) error {
	line, err := text.ReadFile("/proc/cmdline")
	if err != nil {
		return &exit{exitFail, fmt.Errorf("cannot read the kernel's command line: %w", err)}
	}
	order, rootHash, err := install.FromCommandLine(string(line))
	if err != nil {
		return &exit{exitUsage, err}
	}
	return installation{order: order, rootHash: rootHash}.run(ctx, step)
}

// run runs a step, and shows its messages on all screens.
func (in installation) run(ctx context.Context, step installStep) error {
	in.screens = install.OpenScreens("/")
	defer in.screens.Close()
	if err := step(in, ctx); err != nil {
		err = fmt.Errorf("cannot install: %w", err)
		in.screens.Show("hostcheck: " + page.PrintableLines(hints.Render(err)))
		return &exit{exitFail, err}
	}
	return nil
}

func (in installation) log(sentence string) {
	line := "hostcheck: " + page.PrintableLines(sentence)
	fmt.Fprintln(os.Stderr, line)
	in.screens.Show(line)
}

// pause shows the ports before the next attempt, because they explain most failures to reach a server.
func (in installation) pause(d time.Duration) <-chan time.Time {
	if links, err := netconf.ReadLinks(); err == nil {
		in.log(install.DescribeLinks(links))
	}
	return time.After(d)
}

func (in installation) network(context.Context) error {
	links, err := netconf.ReadLinks()
	if err != nil {
		return err
	}
	return install.SetUpNetwork("/", in.order, links, in.log)
}

func (in installation) find(ctx context.Context) error {
	if !in.order.AsksRack() {
		return findReadableDisk(ctx, in.order.Disk, installDir)
	}
	rack, selector, err := in.callRack(ctx)
	if err != nil {
		return err
	}
	return rack.Failed(ctx, findReadableDisk(ctx, selector, installDir))
}

// findReadableDisk reads the disk before wipefs does, whose failure would reach neither the rack nor all screens.
func findReadableDisk(ctx context.Context, s datadisk.Selector, dir string) error {
	if err := findDisk(ctx, s, dir); err != nil {
		return err
	}
	disk, err := os.Open(filepath.Join(dir, "candidate"))
	if err == nil {
		defer disk.Close()
		_, err = disk.Read(make([]byte, datadisk.BlockSize))
	}
	if err != nil {
		return hints.With(fmt.Errorf("cannot read the disk %s: %w", s, err),
			"if its erasure was interrupted, switch the machine on and wait until the disk has finished; "+
				"otherwise the disk is locked or faulty")
	}
	return nil
}

func (in installation) write(ctx context.Context) error {
	if !in.order.AsksRack() {
		return in.writeAlone(ctx)
	}
	rack, selector, err := in.callRack(ctx)
	if err != nil {
		return err
	}
	return rack.Failed(ctx, writeForRack(ctx, rack, selector))
}

func (in installation) writeAlone(ctx context.Context) error {
	candidate, signatures, err := foundDisk(installDir, installSignatures)
	if err != nil {
		return err
	}
	return in.writeIfEmpty(candidate, signatures, func(disk *install.Device) error {
		if in.order.URL != install.InMemory {
			return in.downloadTo(ctx, disk)
		}
		in.log(fmt.Sprintf("writing the image of the medium to %s (%s)", disk.Name(), in.order.Disk))
		return install.Write(ctx, disk, disk.Size(), in.order.Image, install.FromMemory, in.log)
	})
}

// writeIfEmpty calls write unless the disk has data, and makes the firmware boot from the disk.
func (in installation) writeIfEmpty(candidate string, signatures []byte, write func(*install.Device) error) error {
	o := in.order
	state, device, err := datadisk.CheckInstall("/", o.Disk, signatures, install.HashTree(in.rootHash), o.Image.Block)
	switch {
	case err != nil:
		return err
	case device != candidate:
		return errRenamed
	case state == datadisk.Unfinished:
		in.log("an earlier installation to " + device + " was interrupted: starting over")
	}
	disk, err := install.OpenDevice(device)
	if err != nil {
		return err
	}
	defer disk.Close()
	if state == datadisk.Installed { // It does not restart, because firmware that ignores the entry would do so for ever.
		install.BootFirst("/", disk, in.log)
		return hints.With(fmt.Errorf("%s has this image already", device),
			"restart the machine; if the installer starts again, remove its medium, or put the disk first in the firmware's setup")
	}
	if err := write(disk); err != nil {
		return err
	}
	install.BootFirst("/", disk, in.log)
	in.log("installed to " + device + ": restarting from disk")
	return disk.Close()
}

func (in installation) downloadTo(ctx context.Context, disk *install.Device) error {
	roots, err := reference.ConfigServerCAs("/")
	if err != nil {
		return err
	}
	in.log(fmt.Sprintf("writing %s to %s (%s)", in.order.URL, disk.Name(), in.order.Disk))
	download := install.Download{Order: in.order, Fetcher: fetch.Fetcher{Allow: firewall.Nftables{}.Allow}, Roots: roots,
		Log: in.log}
	return install.Retry(ctx, in.pause, in.log, func() error {
		return install.Write(ctx, disk, disk.Size(), in.order.Image, download.Fetch, in.log)
	})
}

// callRack begins or continues the session with "imagebuild rack", and returns the disk that it has named.
func (in installation) callRack(ctx context.Context) (*install.Rack, datadisk.Selector, error) {
	keys, err := (&source.Sources{Root: "/"}).SeedKeys()
	if err != nil {
		return nil, datadisk.Selector{}, err
	}
	rack := &install.Rack{Root: "/", Dir: installDir, Order: in.order, RootHash: in.rootHash, SeedKeys: keys,
		Fetcher: fetch.Fetcher{Allow: firewall.Nftables{}.Allow}, After: in.pause, Log: in.log}
	selector, err := rack.Begin(ctx)
	return rack, selector, err
}

func writeForRack(ctx context.Context, rack *install.Rack, selector datadisk.Selector) error {
	candidate, signatures, err := foundDisk(installDir, installSignatures)
	if err != nil {
		return err
	}
	state, device, err := rack.Examine(selector, signatures)
	if err != nil {
		return err
	}
	if device != candidate {
		return errRenamed
	}
	disk, err := install.OpenDevice(device)
	if err != nil {
		return err
	}
	defer disk.Close()
	return rack.Run(ctx, disk, state)
}
