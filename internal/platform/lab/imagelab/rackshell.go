package imagelab

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// RackShell is a command that runs beside a simulated rack.
type RackShell struct {
	Hardware emptyrack.Options // Run sets Dir, and what the image determines
	Site     RackSiteOptions   // likewise
	Command  []string          // the program, as an absolute path, and its arguments
	Stdin    io.Reader
	Stdout   io.Writer
	Stderr   io.Writer
}

// Run starts the rack, runs the command in the directory of its inventory, and removes everything afterwards. The
// process must be in a network namespace of its own.
func (s RackShell) Run(ctx context.Context) error {
	if err := s.fitImage(ctx); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "strongroom-rack-")
	if err != nil {
		return fmt.Errorf("create the rack's directory: %w", err)
	}
	defer os.RemoveAll(dir)
	s.Site.Dir, s.Hardware.Dir = dir, filepath.Join(dir, "machines")
	if err := os.Mkdir(s.Hardware.Dir, 0o700); err != nil {
		return err
	}
	rack, err := emptyrack.Start(ctx, s.Hardware)
	if err != nil {
		return err
	}
	defer rack.Close()
	site, err := NewRackSite(ctx, rack, s.Site)
	if err != nil {
		return err
	}
	defer site.Close()
	table := tabwriter.NewWriter(s.Stderr, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "MACHINE\tADDRESS\tBMC\tCONSOLE")
	for _, m := range rack.Machines {
		fmt.Fprintf(table, "%s\t%s\t%s\tmachines/%s\n", m.Name, m.Address, m.BMC.Address, filepath.Base(m.ConsoleLog))
	}
	table.Flush()
	fmt.Fprintf(s.Stderr, "The machines are off, and their inventory is %s. The rack is removed when %s exits.\n",
		filepath.Join(dir, "rack.hcl"), filepath.Base(s.Command[0]))
	cmd := exec.CommandContext(ctx, s.Command[0], s.Command[1:]...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = dir, s.Stdin, s.Stdout, s.Stderr
	cmd.Env = s.environment(rack.Machines[0])
	// An interactive shell ignores SIGTERM.
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGHUP) }, 10*time.Second
	return cmd.Run()
}

// fitImage checks that the image can be installed in this rack, and takes over what it requires of the machines.
func (s *RackShell) fitImage(ctx context.Context) error {
	manifest, err := ReadManifest(filepath.Join(s.Site.Image, image.ManifestName))
	if err != nil {
		return err
	}
	var order install.Order
	bundle, err := netboot.Verify(ctx, os.DirFS(filepath.Join(s.Site.Image, image.FormatNetboot)))
	if err == nil {
		order, _, err = install.FromCommandLine(bundle.CommandLine)
	}
	if err == nil && (!order.AsksRack() || !strings.HasPrefix(order.URL, RackInstallURL)) {
		err = fmt.Errorf("it installs from %s", order.URL)
	}
	if err != nil {
		return hints.With(fmt.Errorf("the image %s was not baked for the lab's rack: %w", s.Site.Image, err),
			fmt.Sprintf("bake it with install_disk = %q and install_url = %q (see imagebuild help rack-commands)", install.RackDisk,
				RackInstallURL))
	}
	s.Hardware.Architecture, s.Hardware.TPM = manifest.Architecture, manifest.Architecture != image.ARM64
	s.Hardware.NativeBlocks = order.Image.Block == 4096
	if s.Site.OperatorPort, err = strconv.Atoi(manifest.Parameters["operator_port"]); err != nil {
		return fmt.Errorf("image parameter operator_port: %w", err)
	}
	s.Site.Services, err = ServicesOf(manifest.Parameters)
	return err
}

// environment points imagebuild and the Vault CLI at the rack, and drops what refers to the world outside.
func (s RackShell) environment(first *emptyrack.Machine) []string {
	kept := variables.WithoutProxies(variables.WithoutVault(os.Environ()))
	if self, err := os.Executable(); err == nil {
		kept = append(kept, "PATH="+filepath.Dir(self)+":"+os.Getenv("PATH"))
	}
	file := func(name string) string { return filepath.Join(s.Site.Dir, name) }
	return append(kept, nodeclient.FileVariable+"="+file("contexts.yaml"), nodeclient.ContextVariable+"=lab",
		fmt.Sprintf("VAULT_ADDR=https://%s:%d", first.Address, s.Site.Services.API), "VAULT_CACERT="+file("ca.pem"),
		"VAULT_CLIENT_CERT="+file("admin.pem"), "VAULT_CLIENT_KEY="+file("admin.pem"))
}
