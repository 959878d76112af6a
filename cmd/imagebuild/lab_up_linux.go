package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/scaffold"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/platform/lab"
)

type labUpFlags struct {
	image  string
	nodes  int
	format *string
	up     upFlags
}

func newLabUpCommand() *cobra.Command {
	var f labUpFlags
	c := &cobra.Command{
		Use:   "up [IMAGE]",
		Short: "Start a cluster of virtual machines from an image that is already baked",
		Long: `up writes a cluster's directory for IMAGE, as "imagebuild init" does, and runs "imagebuild up" on it without asking.
IMAGE is the output directory of a bake, out/image by default. You are the only admin and key holder.

Run it again to continue after an interruption, or to switch the machines on. If a node does not start, the lab keeps
running, so that you can examine it with "imagebuild lab status" and "imagebuild lab log NODE".`,
		Example: `  imagebuild lab up out/image --nodes 3`,
		Args:    optionalImage(&f.image),
		RunE:    func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	c.Flags().StringVar(&f.image, "image", "out/image", "output `DIR` of the bake; the same as the argument IMAGE")
	f.format = formatFlag(c, textOrJSON)
	c.Flags().IntVar(&f.nodes, "nodes", 3, "number of nodes")
	commandline.Timeout(c, &f.up.options.Timeout, 30*time.Minute, "give up after this `TIME` without progress")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		if f.nodes < 1 || f.nodes > scaffold.MaxNodes {
			return fmt.Errorf("--nodes %d: want 1 to %d", f.nodes, scaffold.MaxNodes)
		}
		return f.up.check(c)
	})
	return c
}

func (f *labUpFlags) run(c *cobra.Command) error {
	dir, err := directoryOfLabUp(c)
	if err != nil {
		return err
	}
	cluster := &connection{command: c, dir: dir}
	defer cluster.close()
	c.SetContext(context.WithValue(c.Context(), connectionKey{}, cluster))
	if err := f.writeDirectory(c); err != nil {
		return err
	}
	if err := f.up.run(c, c.ErrOrStderr()); err != nil {
		return err
	}
	l, err := lab.Open(dir)
	if err != nil {
		return err
	}
	return writeLabStatus(c, l, *f.format)
}

// writeDirectory keeps the directory of an earlier run if it fits the flags.
func (f *labUpFlags) writeDirectory(c *cobra.Command) error {
	dir := clusterOf(c).dir
	image, err := lab.OpenImage(f.image)
	if err != nil {
		return err
	}
	if !bake.IsGiven(dir) {
		if err := f.runInit(c, image); err != nil {
			return err
		}
	}
	if err := image.Link(dir); err != nil {
		return err
	}
	provider, err := image.Open(dir)
	if err != nil {
		return err
	}
	if size := provider.Cluster().Size; c.Flags().Changed("nodes") && size != f.nodes {
		return hints.With(fmt.Errorf("the lab in %s was started with --nodes %d", dir, size), "first remove it with `imagebuild lab remove`")
	}
	return nil
}

func (f *labUpFlags) runInit(c *cobra.Command, image lab.GivenImage) error {
	dir := clusterOf(c).dir
	if err := os.MkdirAll(filepath.Dir(string(dir)), 0o700); err != nil {
		return err
	}
	say := sayTo(c.ErrOrStderr())
	result, err := scaffold.Init(c.Context(), scaffold.Request{
		Dir: dir, Platforms: []clusterdir.Platform{image}, Flags: image.InitFlags(f.nodes),
		Identity: holder.NewIdentity("", terminalUI(c.Context(), say)),
	})
	if err != nil {
		return err
	}
	say(strings.Join(append([]string{fmt.Sprintf("Wrote %s.", dir)}, result.Advice...), "\n"))
	return nil
}
