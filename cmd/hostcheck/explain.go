package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

func explainCommand() *cobra.Command {
	var root, path string
	var formatFlag commandline.Format
	cmd := &cobra.Command{
		Use:   "explain [ID]",
		Short: "Explain a control: what it requires, why, and how to fix it",
		Long: `explain describes one control: what it requires and why, which item of the production hardening guide it covers,
and how to fix a failure. Without an ID, it lists all controls that "hostcheck verify" checks on this host. On a host
without a baseline, the fix depends on the finding, so only "hostcheck verify" prints it.`,
		Example: "  hostcheck explain memory-swap-off\n  hostcheck explain --format json",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			format, err := formatFlag.Get()
			if err != nil {
				return &exit{exitUsage, err}
			}
			h, err := host.Tree(root)
			if err != nil {
				return &exit{exitUnknown, err}
			}
			defer h.Close()
			b, _, err := loadBaseline(h, path)
			if errors.Is(err, errNoBaseline) && root == "/" {
				b, _, err = existingBaseline("")
			}
			if err != nil {
				return &exit{exitUnknown, err}
			}
			controls := b.Controls
			if len(args) > 0 {
				c, ok := b.Find(args[0])
				if !ok {
					err := fmt.Errorf("no control %q in this baseline", args[0])
					return &exit{exitUsage, hints.With(err, "hostcheck explain lists the controls")}
				}
				controls = []control.Control{c}
			}
			switch {
			case format == commandline.JSON:
				if err := explainJSON(os.Stdout, b, controls); err != nil {
					return &exit{exitUnknown, err}
				}
			case len(args) > 0:
				return explain(b, controls[0])
			default:
				for _, c := range controls {
					fmt.Printf("%-32s %-6s %-6s %s\n", c.ID, c.Severity, c.Stage, page.Printable(c.Title))
				}
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&root, "root", "/", "treat `DIR` as the root directory of the host")
	cmd.Flags().StringVar(&path, "baseline", "", "read the baseline from `FILE` instead of the host's "+baseline.Path)
	formatFlag.Register(cmd, commandline.Text, commandline.JSON)
	return cmd
}

func explain(b *baseline.Baseline, c control.Control) error {
	var w strings.Builder
	fmt.Fprintf(&w, "%s\n%s\n\n", c.ID, page.Printable(c.Title))
	fmt.Fprintf(&w, "Severity: %s\nChecked:  from stage %s on\n", c.Severity, c.Stage)
	for _, id := range c.Guide {
		item, _ := b.Guide.Item(id) // baselines of older versions have only the ids
		fmt.Fprintf(&w, "Guide:    %s\n", page.Printable(strings.TrimSpace(id+" "+item.Title)))
	}
	if len(c.Refs) > 0 {
		fmt.Fprintf(&w, "See also: %s\n", page.Printable(strings.Join(c.Refs, ", ")))
	}
	if waiver := b.Waiver(c.ID); waiver != nil {
		fmt.Fprintf(&w, "Waived:   until %s, by %s: %s\n", waiver.Expires.Format(time.RFC3339), page.Printable(waiver.Owner), page.Printable(waiver.Reason))
	}
	fmt.Fprintf(&w, "\nWhy: %s\n", page.Printable(c.Rationale))
	if c.Fix != "" {
		fmt.Fprintf(&w, "\nWhen it fails: %s\n", page.Printable(c.Fix))
	}
	if b.Profile.Layout != unmanaged.Layout { // whose checks are code, without a state to print
		w.WriteString("\nRequired state:\n")
		for _, r := range c.Resources {
			fields, err := baseline.Fields(r)
			if err != nil {
				return &exit{exitUnknown, err}
			}
			fmt.Fprintf(&w, "  %s %s\n", r.Key().Kind, page.Printable(fields))
		}
	}
	_, err := os.Stdout.WriteString(w.String())
	return err
}
