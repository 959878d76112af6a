package main

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

func newLabRackCommand() *cobra.Command {
	var s imagelab.RackShell
	var without, vendors []string
	c := &cobra.Command{
		Use:   "rack [IMAGE] --seed-key FILE [-- COMMAND...]",
		Short: "Simulate a rack of empty machines with BMCs, to try imagebuild rack",
		Long: `rack creates virtual machines that are off and have empty disks, each with a Redfish BMC. It writes their inventory
and credentials, and opens a shell on their network, where "imagebuild rack" works as it does in a data centre. With a
COMMAND, it runs that instead of a shell. The rack is removed when the shell or the command exits.

The shell has a network namespace of its own, and reaches nothing but the rack. IMAGE is the output directory of a bake
with install_url = "` + imagelab.RackInstallURL + `", out/image by default.`,
		Example: `  imagebuild lab rack out/image --seed-key seed.key
  imagebuild lab rack out/image --seed-key seed.key --without http-boot,virtual-media -- imagebuild rack up`,
		Args: func(c *cobra.Command, args []string) error {
			if dash := c.ArgsLenAtDash(); dash >= 0 {
				args, s.Command = args[:dash], args[dash:]
			}
			return optionalImage(&s.Site.Image)(c, args)
		},
		RunE: func(c *cobra.Command, _ []string) error {
			if err := findLabRackFiles(&s); err != nil {
				return &usageError{c.CommandPath(), err}
			}
			if err := emptyrack.Isolate(); err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGHUP) // the terminal was closed
			defer stop()
			s.Stdin, s.Stdout, s.Stderr = c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr()
			s.Hardware.Log = slog.New(hints.NewTextHandler(s.Stderr, nil))
			err := s.Run(ctx)
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
				return &verdictError{exit.ExitCode(), fmt.Errorf("%s: %w", filepath.Base(s.Command[0]), err)}
			}
			return err
		},
	}
	f := c.Flags()
	f.StringVar(&s.Site.Image, "image", "out/image", "output `DIR` of the bake; the same as the argument IMAGE")
	f.StringVar(&s.Site.SeedKey, "seed-key", "", "`FILE` with the private key for the image's seed_keys")
	f.StringVar(&s.Site.VaultBinary, "vault-binary", "", "Vault program for the seal (default $VAULT_BINARY, or vault in PATH)")
	f.IntVar(&s.Hardware.Machines, "machines", 3, "number of machines")
	f.IntVar(&s.Hardware.MemoryMiB, "memory", 2048, "memory of each machine in MiB")
	f.StringSliceVar(&without, "without", nil, "`FEATURES` that the BMCs lack: http-boot, virtual-media, enrolment")
	f.StringSliceVar(&vendors, "bmc", nil, "`VENDORS` whose faults the BMCs imitate in turn: "+bmc.PersonalityNames())
	checkFlags(c, func(*cobra.Command, []string) error { return checkLabRack(&s, without, vendors) })
	return c
}

// checkLabRack checks the flags, and describes the hardware.
func checkLabRack(s *imagelab.RackShell, without, vendors []string) error {
	if n := s.Hardware.Machines; n < 1 || n > emptyrack.MostMachines {
		return fmt.Errorf("--machines %d: want 1 to %d", n, emptyrack.MostMachines)
	}
	if s.Hardware.MemoryMiB < 512 {
		return fmt.Errorf("--memory %d: want at least 512", s.Hardware.MemoryMiB)
	}
	for _, name := range without {
		if !slices.Contains([]bmc.Feature{bmc.HTTPBoot, bmc.VirtualMedia, bmc.Enrolment}, bmc.Feature(name)) {
			return fmt.Errorf("--without %q: want http-boot, virtual-media or enrolment", name)
		}
		s.Hardware.Without = append(s.Hardware.Without, bmc.Feature(name))
	}
	for _, name := range vendors {
		personality, err := bmc.PersonalityOf(name)
		if err != nil {
			return fmt.Errorf("--bmc: %w", err)
		}
		s.Hardware.BMCs = append(s.Hardware.BMCs, personality)
	}
	if s.Site.SeedKey == "" {
		return errNoSeedKey
	}
	return nil
}

var errNoSeedKey = errors.New("--seed-key must name the file with the private key for the image's seed_keys")

// findLabRackFiles makes paths absolute, because the command has another working directory.
func findLabRackFiles(s *imagelab.RackShell) (err error) {
	if _, err := os.Stat(s.Site.SeedKey); err != nil {
		return fmt.Errorf("%w: %w", errNoSeedKey, err)
	}
	if s.Site.VaultBinary, err = exec.LookPath(cmp.Or(s.Site.VaultBinary, os.Getenv("VAULT_BINARY"), "vault")); err != nil {
		return fmt.Errorf("the cluster's seal requires a Vault program: %w: set --vault-binary", err)
	}
	if len(s.Command) == 0 {
		s.Command = []string{cmp.Or(os.Getenv("SHELL"), "sh")}
	}
	if s.Command[0] == "imagebuild" {
		s.Command[0], err = os.Executable()
	} else {
		s.Command[0], err = exec.LookPath(s.Command[0])
	}
	for _, path := range []*string{&s.Command[0], &s.Site.Image, &s.Site.SeedKey, &s.Site.VaultBinary} {
		if err == nil {
			*path, err = filepath.Abs(*path)
		}
	}
	return err
}
