package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
)

type verifyFlags struct {
	stage    string
	root     string
	baseline string
	capture  string
	format   string
	output   string
	verbose  bool
	publish  bool
	waivers  string
	// standing means that the flags select no stage, root, baseline or publication: the host is judged as it stands.
	standing bool
}

func verifyCommand() *cobra.Command {
	var f verifyFlags
	var stage control.Stage
	var format report.Format
	cmd := &cobra.Command{
		Use:        "verify",
		SuggestFor: []string{"audit", "check", "scan", "status"},
		Short:      "Check a host and print a report",
		Long: `verify checks a host and prints a report. It changes nothing, and connects to nothing outside the host. Run it as
root, because only root can read the firewall and systemd's private socket. A control whose state cannot be read is
reported as unknown, which never counts as a pass.

On a host that Strongroom did not build, run it without flags. It finds the Vault or OpenBao server and goes through
the production hardening guide. For each item it reports whether the host meets it, and shows the commands that fix
the host if it does not. If $VAULT_TOKEN contains a token, it also checks root tokens and audit devices.

On a node that Strongroom built, it checks the host against the baseline of its image. The stage selects the controls,
and each stage includes the stages before it:

  --stage image   checks the files of a root directory in which nothing runs; use it with --root
  --stage boot    checks this machine before the server starts, as the gate does
  --stage run     checks this machine while the server runs
  --stage member  checks this machine as an unsealed member of its cluster, and queries the server's API with the
                  token in $CREDENTIALS_DIRECTORY/strongroom.agent.token

The gate runs verify with --publish. The command then also writes the report to ` + telemetry.ReportPath + ` and to
the journal, and prints only the controls that do not pass. It exits with 0 if the only failures are of a kind that
reaches all nodes at the same time, such as an expired waiver.`,
		Example: `  sudo hostcheck verify
  hostcheck verify --format json --output report.json
  hostcheck verify --stage image --root ./tree
  hostcheck verify --stage boot --format json
  hostcheck verify --stage run --format html --output report.html
  hostcheck verify --stage boot --capture node-1.json`,
		Args: cobra.NoArgs,
		PreRunE: func(*cobra.Command, []string) (err error) {
			stage, format, err = f.parse()
			return err
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.standing = !cmd.Flags().Changed("stage") && f.root == "/" && f.baseline == "" && !f.publish
			return verify(cmd.Context(), f, stage, format)
		},
	}
	cmd.Flags().StringVar(&f.stage, "stage", "boot", "check the controls up to `STAGE`: image, boot, run or member")
	commandline.Complete(cmd, "stage", "image", "boot", "run", "member")
	cmd.Flags().StringVar(&f.root, "root", "/", "treat `DIR` as the root directory of the host")
	cmd.Flags().StringVar(&f.baseline, "baseline", "", "read the baseline from `FILE` instead of the host's "+baseline.Path)
	cmd.Flags().StringVar(&f.capture, "capture", "", "verify the recording in `FILE`, made by hostcheck capture, instead of this machine")
	cmd.Flags().StringVar(&f.format, "format", "text", "write the report in this `FORMAT`: "+report.FormatNames())
	commandline.Complete(cmd, "format", strings.Split(report.FormatNames(), ", ")...)
	cmd.Flags().StringVarP(&f.output, "output", "o", "", "write the report to `FILE` (atomically) instead of standard output")
	cmd.Flags().StringVar(&f.waivers, "waivers", "", "on a host without a baseline, accept the failures that `FILE` lists")
	cmd.Flags().BoolVarP(&f.verbose, "verbose", "v", false, "also show the controls that pass (formats text and sarif)")
	cmd.Flags().BoolVar(&f.publish, "publish", false, "act as the gate, and publish the report for the agent and the journal")
	return cmd
}

// parse checks the command line.
func (f verifyFlags) parse() (stage control.Stage, format report.Format, err error) {
	if stage, err = control.ParseStage(f.stage); err != nil {
		return stage, format, err
	}
	if format, err = report.ParseFormat(f.format); err != nil {
		return stage, format, err
	}
	if f.capture != "" && f.root != "/" {
		return stage, format, errors.New("--capture and --root are mutually exclusive")
	}
	return stage, format, nil
}

func verify(ctx context.Context, f verifyFlags, stage control.Stage, format report.Format) error {
	delayFirstCollection()
	h, closeHost, err := openHost(ctx, f, stage)
	if err != nil {
		return &exit{exitUnknown, err}
	}
	defer closeHost()
	b, digest, err := loadBaseline(h, f.baseline)
	switch {
	case errors.Is(err, errNoBaseline) && f.standing:
		if b, digest, err = existingBaseline(f.waivers); err != nil {
			return &exit{exitUsage, err}
		}
		stage = control.StageRun
		if f.capture == "" {
			if os.Geteuid() != 0 {
				fmt.Fprintln(os.Stderr, "hostcheck sees little of this host without root: sudo hostcheck verify")
			}
			var closeToken func()
			h, closeToken = withToken(ctx, h, slog.New(hints.NewTextHandler(os.Stderr, nil)))
			defer closeToken()
		}
	case errors.Is(err, errNoBaseline):
		return &exit{exitUnknown, hints.With(fmt.Errorf("cannot read baseline: %w", errNoBaseline),
			"this is not a Strongroom image; name a baseline with --baseline, or leave out --stage, --root and --publish to check this host as it stands")}
	case err != nil:
		return &exit{exitOf(err), err}
	case f.waivers != "":
		return &exit{exitUsage, fmt.Errorf("--waivers %s: this host has a baseline, which contains its waivers", f.waivers)}
	}
	if err := b.CheckRelease(); err != nil && f.capture == "" { // A failure would keep a running cluster down after its next boot.
		fmt.Fprintln(os.Stderr, "warning:", hints.Render(err))
	}
	result := check.Run(ctx, b, digest, h, stage, patiently())
	doc := report.New(result, programVersion)
	if f.publish {
		if err := telemetry.Publish(doc, slog.New(hints.NewTextHandler(os.Stderr, nil))); err != nil {
			return &exit{exitUnknown, err}
		}
	}
	options := report.Options{Verbose: f.verbose, Brief: f.publish}
	if f.output == "" {
		options.Color = wantsColor(os.Stdout)
		err = report.Write(os.Stdout, doc, format, options)
	} else {
		err = atomicfile.Write(f.output, 0o644, func(w io.Writer) error { return report.Write(w, doc, format, options) })
	}
	if err != nil {
		return &exit{exitUnknown, err}
	}
	verdict := doc.Verdict
	if f.publish {
		verdict = doc.HostVerdict() // the exit code decides whether systemd starts the server
	}
	switch verdict {
	case check.Pass:
		return nil
	case check.Fail:
		return &exit{code: exitFail}
	}
	return &exit{code: exitUnknown}
}

// openHost opens the capture, the root directory or the live machine that the flags select.
func openHost(ctx context.Context, f verifyFlags, stage control.Stage) (host.Host, func(), error) {
	switch {
	case f.capture != "":
		raw, err := text.ReadFileUpTo(f.capture, capture.MaxSize)
		if err != nil {
			return nil, nil, fmt.Errorf("cannot open capture: %w", err)
		}
		h, err := capture.ReplayBytes(raw)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", f.capture, err)
		}
		return h, func() {}, nil
	case !stage.Runs():
		h, err := host.Tree(f.root)
		if err != nil {
			return nil, nil, err
		}
		return h, func() { h.Close() }, nil
	}
	options := host.LiveOptions{Root: f.root}
	if stage == control.StageMember {
		log := slog.New(hints.NewTextHandler(os.Stderr, nil))
		api, member := agent.NewMember(os.Getenv("CREDENTIALS_DIRECTORY"), thisNode(log).serverAddr(),
			agent.NewSession(os.Getenv("CREDENTIALS_DIRECTORY"), node.IdentityPath, log), log)
		if member.HasToken() {
			if err := member.Keep(ctx); err != nil {
				log.Warn("cannot use the agent's token: controls of stage member stay pending", "error", err)
			}
		}
		options.API = api
	}
	h, err := host.Live(options)
	if err != nil {
		return nil, nil, err
	}
	return h, func() { h.Close() }, nil
}

// wantsColor reports whether f is a terminal that shows colours. Being a character device is not enough: /dev/null is one too.
func wantsColor(f *os.File) bool {
	if term := os.Getenv("TERM"); term == "" || term == "dumb" || os.Getenv("NO_COLOR") != "" {
		return false
	}
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

// delayFirstCollection spares most verifications and workers the garbage collector. They allocate about 5 MiB within milliseconds, and
// by default it would start at 4 MiB and take a tenth of that time. A host that needs a collection gets frequent ones.
func delayFirstCollection() {
	debug.SetGCPercent(300)
	runtime.AddCleanup(new(*int), func(percent int) { debug.SetGCPercent(percent) }, 50)
}
