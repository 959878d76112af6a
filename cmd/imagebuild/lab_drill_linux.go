package main

import (
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/lab/drill"
)

func newLabDrillCommand() *cobra.Command {
	var step string
	var check bool
	var format *string
	c := &cobra.Command{
		Use:   "drill [NAME]",
		Short: "Stage an emergency in the lab, to practise its runbook",
		Long: `drill breaks the lab's cluster as the emergency NAME would, says what has happened, and names the procedure in
the manual. Without NAME, it lists the drills. A drill needs a lab of at least three nodes.

You use your own keys. Where the procedure needs your platform, --do has the lab carry that step out.

An application writes to the cluster throughout. --finish ends the drill if all nodes are healthy voters, the logins
work, and every acknowledged write is there. Otherwise it says what is missing, and exits with status 1.`,
		Example: `  imagebuild lab drill
  imagebuild lab drill try lost-quorum
  imagebuild lab drill try --do new-machines
  imagebuild lab drill try --finish`,
		ValidArgsFunction: func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 && clusterdir.Is(args[0]) {
				args = args[1:]
			}
			return completeArgument(completeDrills)(c, args, typed)
		},
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case c.Flags().Changed("do"):
				return inDrill(c, "Carry out the step "+step+" in the cluster of", func(s *drill.Session) (string, error) {
					return "", s.Do(c.Context(), step)
				})
			case check:
				return inDrill(c, "Check the cluster, and end the drill, on", func(s *drill.Session) (string, error) {
					return s.Check(c.Context())
				})
			case len(args) > 0:
				return inDrill(c, "Stage the emergency "+args[0]+" in the cluster of", func(s *drill.Session) (string, error) {
					return s.Stage(c.Context(), args[0])
				})
			}
			return listDrills(c, *format)
		},
	}
	c.Flags().StringVar(&step, "do", "", "have the lab carry out a `STEP` that you would do on your platform")
	c.Flags().BoolVar(&check, "finish", false, "check that the cluster is whole again, and end the drill")
	format = formatFlag(c, textOrJSON)
	checkFlags(c, func(c *cobra.Command, args []string) error {
		do := c.Flags().Changed("do")
		lists := len(args) == 0 && !do && !check
		switch {
		case len(args) > 1 || len(args) == 1 && (do || check) || do && check:
			return errors.New("want only one of a drill's name, --do and --finish")
		case !lists && *format != commandline.Text:
			return errors.New("--format is for the list of drills")
		case len(args) == 1:
			_, err := drill.Find(args[0])
			return err
		}
		return nil
	})
	return commandline.Changes(onLab(c, "[NAME]"), commandline.Change{
		What: "the lab: breaks its cluster, or carries out a step of the repair",
	})
}

// inDrill has an action confirmed, carries it out, and prints its text.
func inDrill(c *cobra.Command, action string, do func(*drill.Session) (string, error)) error {
	l, err := labOf(c)
	if err != nil {
		return err
	}
	if err := confirmInLab(c, l, action, ""); err != nil {
		return err
	}
	r, err := clusterOf(c).openPlatform()
	if err != nil {
		return err
	}
	session := l.Drills(r, func(node string) error { return replaceInLab(c, l, node) })
	defer session.Close()
	text, err := do(session)
	if err != nil {
		return err
	}
	_, err = io.WriteString(c.OutOrStdout(), page.PrintableLines(text))
	return err
}

func completeDrills(*cobra.Command, []string) []string {
	var words []string
	for _, d := range drill.All {
		words = append(words, d.Name+"\t"+d.Summary)
	}
	return words
}

func listDrills(c *cobra.Command, format string) error {
	if format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), map[string]any{"schema": "strongroom.drills/v1", "drills": drill.All})
	}
	table := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "DRILL\tWHAT HAPPENS")
	for _, d := range drill.All {
		fmt.Fprintf(table, "%s\t%s\n", d.Name, d.Summary)
	}
	return table.Flush()
}
