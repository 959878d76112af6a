package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/statement"
)

func newReportCommand() *cobra.Command {
	var format, output string
	var options report.Options
	c := &cobra.Command{
		Use:   "report FILE",
		Short: "Show a saved report, or convert it for a CI server or an auditor",
		Long: `report reads a JSON report and writes it in another format. Reports come from "hostcheck verify --format json" and
from /report on a node's telemetry port. "-" reads standard input.

FILE may also be the output directory of a bake. The command then reads report.json, the report of the booted node, or
image-report.json if the image has not been booted yet.

The exit status is 0 whatever the report's verdict is.`,
		Example: `  imagebuild report out/image
  imagebuild report --format html --output report.html out/image/report.json
  imagebuild report --format junit - < report.json > junit.xml`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), fmt.Errorf("want one report, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			f, err := report.ParseFormat(format)
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			document, err := openReport(c.InOrStdin(), reportOfImage(args[0]))
			if err != nil {
				return err
			}
			return writeTo(c, output, func(w io.Writer) error {
				options.Color = wantsColor(w)
				return report.Write(w, document, f, options)
			})
		},
	}
	c.Flags().StringVar(&format, "format", "text", "write the report in this `FORMAT`: "+report.FormatNames())
	commandline.Complete(c, "format", reportFormats()...)
	outputFlag(c, &output)
	c.Flags().BoolVarP(&options.Verbose, "verbose", "v", false, "also show the controls that pass (formats text and sarif)")
	return c
}

func reportFormats() []string { return strings.Split(report.FormatNames(), ", ") }

// nodeReportName is the report of the booted node in the output directory of a bake.
const nodeReportName = "report.json"

// reportOfImage returns the most telling report in the output directory of a bake, and any other name unchanged.
func reportOfImage(name string) string {
	if name == "-" || !exists(filepath.Join(name, image.ManifestName)) {
		return name
	}
	if booted := filepath.Join(name, nodeReportName); exists(booted) {
		return booted
	}
	return filepath.Join(name, statement.ReportName)
}

// openReport reads a report from a file, or from in when the name is "-".
func openReport(in io.Reader, name string) (*report.Document, error) {
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("open report: %w", err)
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.IsDir() {
			return nil, hints.With(fmt.Errorf("%s is a directory, want one report", name), "imagebuild fleet "+name+" shows all reports in it on one page")
		}
		in = f
	}
	document, err := report.ReadJSON(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return document, nil
}

// wantsColor reports whether the output is a terminal with colors.
func wantsColor(out io.Writer) bool {
	if kind := os.Getenv("TERM"); kind == "" || kind == "dumb" || os.Getenv("NO_COLOR") != "" {
		return false
	}
	return isTerminal(out)
}
