// Command imagebuild bakes golden images. Installed as packer-plugin-strongroom it is Packer's plugin; its own commands show, verify and boot
// images.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/alias"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/base/version"
	"github.com/strongroom/strongroom/internal/plugin"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// buildVersion is set by the linker, and empty in a program that `go install` has built.
var buildVersion string

var programVersion = version.Of(buildVersion)

// Exit codes.
const (
	exitOK          = 0
	exitFailure     = 1
	exitUsage       = 64
	exitInterrupted = 130
)

func run(args []string, stdout, stderr io.Writer) int {
	// Packer calls the plugin with these. Nothing but the protocol may go to standard output.
	if len(args) > 0 && (args[0] == "describe" || args[0] == "start") {
		if err := runPlugin(args, stderr); err != nil {
			fmt.Fprintf(stderr, "imagebuild: %v\n", hints.Render(err))
			return exitFailure
		}
		return exitOK
	}
	ctx, stop := signal.NotifyContext(alias.NewContext(context.Background()), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process whatever it waits for
	if err := startKeys(ctx, stderr); err != nil {
		fmt.Fprintf(stderr, "imagebuild: %v\n", hints.Render(err))
		return exitFailure
	}
	root := newRootCommand()
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	if err := commandline.Execute(ctx, root); err != nil {
		fmt.Fprintf(stderr, "imagebuild: %s\n", describeFailure(ctx, err))
		if ctx.Err() != nil {
			return exitInterrupted
		}
		if errors.As(err, new(*commandline.Mistake)) {
			return exitUsage
		}
		if usage, ok := errors.AsType[*usageError](err); ok {
			fmt.Fprintf(stderr, "  hint: %s --help\n", usage.command)
			return exitUsage
		}
		if verdict, ok := errors.AsType[*verdictError](err); ok {
			return verdict.code
		}
		return exitFailure
	}
	return exitOK
}

// describeFailure returns the text with which a command ends.
func describeFailure(ctx context.Context, err error) string {
	message := strings.ReplaceAll(hints.Render(err), "\n\t", "\n  ") // Libraries indent with tabs, which would be escaped.
	if ctx.Err() != nil {
		message = strings.ReplaceAll(message, context.Canceled.Error(), "interrupted by a signal")
	}
	return page.PrintableLines(safeurl.Text(alias.From(ctx).Replace(message)))
}

func runPlugin(args []string, stderr io.Writer) error {
	if err := startKeys(context.Background(), stderr); err != nil {
		return err
	}
	packer.FixUmask()
	return plugin.Components(programVersion).RunCommand(args...)
}

// usageError is about an invalid command line.
type usageError struct {
	command string
	error
}

func (e *usageError) Unwrap() error { return e.error }

func newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "imagebuild",
		Short: "Bake hardened, single-tenant golden images for Vault",
		Long: `imagebuild makes hardened, immutable images for Vault and OpenBao, examines them, and operates the clusters that run
them.

A cluster is a directory: init writes it, up applies it, and status checks it. To bake an image without a directory,
run "packer build". Installed as packer-plugin-strongroom, this program is the Packer builder strongroom-image.

A command that works on an image takes the output directory of the bake as its argument. A command that prints a
result takes --format, for example --format json.`,
		Example: `  imagebuild init try --platform container  # write the directory of a cluster on this computer
  imagebuild up try                         # bake the image, and start the cluster
  imagebuild status try                     # check the cluster
  packer build packer/local.pkr.hcl         # bake an image without a directory
  imagebuild inspect out/image              # verify that image without booting it`,
		Version:       programVersion,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE:          func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetVersionTemplate("imagebuild {{.Version}}\n")
	commandline.Group(root, "Start and keep a cluster",
		newInitCommand(), newUpCommand(), newStatusCommand(), newLoginCommand(), newAuditCommand(), newDestroyCommand())
	commandline.Group(root, "Build images",
		newControlsCommand(), newLockCommand(), newOverlayCommand(), newMetalCommand(), newNetbootCommand())
	commandline.Group(root, "Examine images and reports",
		newInspectCommand(), newVerifyCommand(), newScanCommand(), newDiffCommand(), newProveCommand(), newLabCommand(), newReportCommand())
	commandline.Group(root, "Operate clusters",
		newNodeCommand(), newCertificateCommand(), newAdoptCommand(), newFleetCommand(), newRolloutCommand(),
		newRackCommand(), newCloudCommand(), newRolesCommand(), newSnapshotCommand(), newVerifyAttestCommand())
	commandline.Group(root, "Act as a key holder",
		newSharesCommand(), newUnsealCommand(), newRekeyCommand(), newRootTokenCommand())
	root.AddCommand(newVersionCommand())
	addHelp(root)
	return root
}

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, as --version does",
		Long: `version prints the version of this program. If the program was not built from a release, the version includes the
commit, as in 0.7.0-dev+gabc1234.`,
		Example: `  imagebuild version`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(c.OutOrStdout(), "imagebuild %s\n", programVersion)
			return err
		},
	}
}
