package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

func newProveCommand() *cobra.Command {
	var dir string
	var format *string
	var options imagelab.Options
	c := &cobra.Command{
		Use:   "prove [IMAGE]",
		Short: "Boot a baked image and show what the node reports",
		Long: `prove boots an image in QEMU with UEFI firmware, prints the report of the running node, and shuts the node down. The
node runs on a temporary copy of the disk and gets its certificates from a temporary CA. IMAGE is the output directory
of a bake, out/image by default.

The command fails unless the node boots, passes every must control, and shuts down cleanly. It saves the report as
report.json and the serial console as console.log in the image's directory. A signed directory stays unchanged, and
the two files go to IMAGE-proof beside it. With any format but text, the summary of the boot goes to standard error, so
that standard output contains only the report.

A boot takes seconds with /dev/kvm. Without it, QEMU emulates the processor and needs a minute or two.`,
		Example: `  imagebuild prove out/image
  imagebuild prove out/image --format junit > junit.xml`,
		Args: optionalImage(&dir),
		RunE: func(c *cobra.Command, _ []string) error {
			options.Log = slog.New(hints.NewTextHandler(c.ErrOrStderr(), &slog.HandlerOptions{ReplaceAttr: withoutTime}))
			// The report of an earlier boot must not be taken for this one's.
			node := filepath.Join(statement.ProofDir(dir), nodeReportName)
			if err := os.Remove(node); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("remove the report of an earlier boot: %w", err)
			}
			var summary bytes.Buffer
			err := imagelab.ProveImage(c.Context(), dir, options, &summary)
			printed := printReport(c.OutOrStdout(), node, report.Format(*format))
			summaryTo := c.ErrOrStderr()
			if *format == commandline.Text {
				summaryTo = c.OutOrStdout()
			}
			return errors.Join(err, printed, writeAll(summaryTo, summary.Bytes()))
		},
	}
	c.Flags().StringVar(&dir, "image", "out/image", "output `DIR` of the bake; the same as the argument IMAGE")
	format = formatFlag(c, reportFormats())
	c.Flags().IntVar(&options.MemoryMiB, "memory", 2048, "memory of the machine in MiB")
	c.Flags().IntVar(&options.CPUs, "cpus", 2, "processors of the machine; without KVM, a QEMU older than 8.1 emulates only one")
	commandline.Timeout(c, &options.Timeout, 10*time.Minute, "wait this `TIME` for the node's verdict")
	return c
}

// withoutTime omits time and level from progress lines, which have the duration of each step.
func withoutTime(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && (a.Key == slog.TimeKey || a.Key == slog.LevelKey) {
		return slog.Attr{}
	}
	return a
}

// printReport prints the node's report, if there is one.
func printReport(out io.Writer, name string, format report.Format) error {
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	document, err := openReport(nil, name)
	if err != nil {
		return err
	}
	if err := report.Write(out, document, format, report.Options{Color: wantsColor(out)}); err != nil || format != report.Text {
		return err
	}
	return writeAll(out, []byte("\n"))
}

func writeAll(out io.Writer, b []byte) error {
	_, err := out.Write(b)
	return err
}
