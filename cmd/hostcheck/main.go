// Command hostcheck verifies that a host matches the baseline of its image, and is the agent of a node.
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/base/version"
)

// buildVersion is set by the linker, and empty in a program that `go install` has built.
var buildVersion string

var programVersion = version.Of(buildVersion)

// Exit codes, as in `hostcheck --help`.
const (
	exitPass        = 0
	exitFail        = 1
	exitUnknown     = 2
	exitGate        = 3
	exitJoin        = 4
	exitUsage       = 64
	exitInterrupted = 130
)

// exit is an error with an exit code. err is nil where standard output has the reason already.
type exit struct {
	code int
	err  error
}

func (e *exit) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit %d", e.code)
	}
	return e.err.Error()
}
func (e *exit) Unwrap() error { return e.err }

func code(err error, interrupted bool) int {
	if err == nil {
		return exitPass
	}
	var e *exit
	if !errors.As(err, &e) {
		// cobra's own errors are about the command line.
		e = &exit{exitUsage, err}
	}
	if e.err != nil {
		fmt.Fprintf(os.Stderr, "hostcheck: %s\n", page.PrintableLines(safeurl.Text(hints.Render(e.err))))
	}
	if interrupted {
		return exitInterrupted
	}
	return e.code
}

func root() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "hostcheck",
		Short: "Check the hardening of a Vault or OpenBao host",
		Long: `hostcheck checks that a Vault or OpenBao host is hardened. It reads the state that is in effect in the kernel,
systemd, nftables and the server's process, rather than trusting configuration files. To check a host, run
"sudo hostcheck verify".

On a node that Strongroom built, systemd also runs hostcheck in two roles. As the gate, it compares the node with the
baseline of its image, and keeps the server from starting if a must control fails. As the agent, it watches the node
while the server runs.

Exit codes:
  0    The command succeeded. For verify, no must control failed or is unknown.
  1    A must control failed, or the command failed.
  2    No must control failed, but at least one could not be checked.
  3    join refused to join, because this host does not pass verification.
  4    join could not join the cluster.
  64   The command line is invalid.
  130  The command was interrupted.`,
		// A unit that lost its command must not look like a gate that has passed.
		RunE: func(*cobra.Command, []string) error {
			return &exit{exitUsage, hints.With(errors.New("no command"), "hostcheck --help lists the commands")}
		},
		Version:       programVersion,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	cmd.CompletionOptions.HiddenDefaultCmd = true
	commandline.Group(cmd, "Commands for people, to examine a host",
		verifyCommand(), explainCommand(), captureCommand(), attestCommand())
	commandline.Group(cmd, "Commands for people, to operate a node", joinCommand(), leaveCommand(), snapshotCommand())
	commandline.Group(cmd, "Commands that systemd runs",
		configureCommand(), runCommand(), operatorCommand(), bootstrapCommand(), recoveryCommand())
	// These serve one unit each, and are hidden from the help.
	cmd.AddCommand(attestServiceCommand(), clockCommand(), auditCommand(), auditRoomCommand(), auditUploadCommand(), journalSizeCommand(), dataDiskCommand(), installCommand())
	cmd.AddCommand(auditSyslogCommand())
	cmd.AddCommand(secretsKeyCommand(), seedCommand(), seedMoveCommand(), slotCommand())
	cmd.AddCommand(diagnoseCommands()...)
	cmd.AddCommand(statusWorkerCommand(), outboundCommand(), setTimeCommand())
	cmd.AddCommand(changeCommands()...)
	cmd.AddCommand(versionCommand())
	return cmd
}

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version, as --version does",
		Long: `version prints the version of this program. If the program was not built from a release, the version includes the
commit, as in 0.7.0-dev+gabc1234.`,
		Example: `  hostcheck version`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(c.OutOrStdout(), "hostcheck version %s\n", programVersion)
			return err
		},
	}
}
