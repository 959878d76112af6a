package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// mostNodes is what fits onto the lab's network.
const mostNodes = 15

func newLabUpCommand() *cobra.Command {
	o := imagelab.ClusterOptions{Operator: true}
	var format *string
	c := &cobra.Command{
		Use:   "up [IMAGE]",
		Short: "Start a cluster, and wait until its nodes have joined",
		Long: `up boots the nodes, initialises the first node that passes its checks, and waits until the others have joined it.
IMAGE is the output directory of a bake, out/image by default.

With --seal shamir, the lab keeps the only unseal key and unseals every node. With --seal transit, it starts another
Vault on this host to act as the seal. That Vault keeps its data in memory and ends with the lab.

If you interrupt the command, it removes the lab. If a node does not pass or does not join, the lab keeps running so
that you can examine it with "imagebuild lab status" and "imagebuild lab log NODE".`,
		Example: `  imagebuild lab up out/image --nodes 3
  imagebuild lab up --seal transit --vault-binary /usr/bin/vault`,
		Args: optionalImage(&o.Image),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkLab(c, &o); err != nil {
				return err
			}
			dir, err := labStateDir(c)
			if err != nil {
				return err
			}
			program, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this program: %w", err)
			}
			status, err := supervisor.Up(c.Context(), []string{program, "lab", "supervise"}, dir, o, c.ErrOrStderr())
			switch {
			case errors.Is(err, context.Canceled):
				return errors.New("interrupted; the lab was removed")
			case status == nil:
				return err
			}
			if failing := status.Failing(); err == nil && len(failing) > 0 {
				err = hints.With(fmt.Errorf("the verdict of %s is not pass", strings.Join(failing, ", ")), "see its report, or `imagebuild lab log "+failing[0]+"`")
			}
			return errors.Join(writeLabStatus(c, status, *format), err)
		},
	}
	c.Flags().StringVar(&o.Image, "image", "out/image", "output `DIR` of the bake; the same as the argument IMAGE")
	format = formatFlag(c, textOrJSON)
	c.Flags().IntVar(&o.Nodes, "nodes", 3, "number of nodes")
	c.Flags().StringVar(&o.Seal, "seal", imagelab.SealShamir, "seal of the cluster: shamir or transit")
	c.Flags().StringVar(&o.VaultBinary, "vault-binary", "", "Vault program for --seal transit (default $VAULT_BINARY, or vault in PATH)")
	c.Flags().IntVar(&o.MemoryMiB, "memory", 1536, "memory of each node in MiB")
	c.Flags().IntVar(&o.CPUs, "cpus", 2, "processors of each node; without KVM, a node may get fewer")
	c.Flags().IntVar(&o.Boots, "boots", 0, "number of nodes that boot at once (default all with KVM, one per processor without)")
	commandline.Timeout(c, &o.Timeout, 15*time.Minute, "wait this `TIME` for each node to pass its checks, and then to join")
	return c
}

// checkLab checks the flags before anything is started.
func checkLab(c *cobra.Command, o *imagelab.ClusterOptions) error {
	usage := func(format string, args ...any) error {
		return &usageError{c.CommandPath(), fmt.Errorf(format, args...)}
	}
	if o.Nodes < 1 || o.Nodes > mostNodes {
		return usage("--nodes %d: want 1 to %d", o.Nodes, mostNodes)
	}
	if o.MemoryMiB < 512 || o.CPUs < 1 || o.Boots < 0 || o.Timeout <= 0 {
		return usage("want --memory of at least 512, --cpus of at least 1, and neither --boots nor --timeout negative")
	}
	switch o.Seal {
	case imagelab.SealShamir:
		if o.VaultBinary != "" {
			return usage("--vault-binary requires --seal transit")
		}
	case imagelab.SealTransit:
		path, err := transitProgram(o.VaultBinary)
		if err != nil {
			return usage("--seal transit requires a Vault program: %w: set --vault-binary", err)
		}
		o.VaultBinary = path
	default:
		return usage("--seal %q: want shamir or transit", o.Seal)
	}
	// The supervisor has another working directory.
	image, err := filepath.Abs(o.Image)
	if err != nil {
		return err
	}
	o.Image = image
	return nil
}

// transitProgram returns the absolute path of the Vault that acts as the lab's seal.
func transitProgram(flag string) (string, error) {
	path, err := exec.LookPath(cmp.Or(flag, os.Getenv("VAULT_BINARY"), "vault"))
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

// newLabSupervisorCommand is what `lab up` leaves in the background.
func newLabSupervisorCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "supervise",
		Hidden: true,
		Args:   noArguments,
		RunE: func(*cobra.Command, []string) error {
			return supervisor.Serve(func(ctx context.Context, o imagelab.ClusterOptions) (supervisor.Lab, error) {
				return imagelab.NewCluster(ctx, o)
			})
		},
	}
}
