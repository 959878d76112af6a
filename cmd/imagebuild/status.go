package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/reconcile/clusterstatus"
)

// The further exit codes of status.
const (
	exitHasTasks   = 2
	exitNotServing = 3
)

func newStatusCommand() *cobra.Command {
	var feeds scan.Options
	c := &cobra.Command{
		Use:   "status DIR",
		Short: "Summarize the cluster of a directory, and list what people should do",
		Long: `status shows the nodes and their verdicts, the quorum, the age of the last backup and restore test, what expires next,
and whether the directory differs from what runs. Below that, it lists what people should do, with the commands. It
requires the role reader, and also works while the cluster is sealed or nodes are silent.

The line "Recoverable" says whether the cluster could be restored if all its machines and this computer were lost. To
find out, status prepares a restore in a temporary clone of the git remote's default branch, with the backups that this
clone can reach. Whatever is missing, old or unknown is something to do.

If a node's firewall has blocked a connection of the server in the last hour, status names the destination and the line
that allows it. Under "Warnings", it lists what else would raise an alert in Prometheus, such as the use of a root token
or a server whose support has ended. Neither changes the exit code.

After "imagebuild scan --download-feeds DIR/` + clusterstatus.FeedsDir + `", or with --feed, it counts the known vulnerabilities too.
The JSON output has the schema ` + clusterstatus.Schema + `.

Exit codes:
  0    The cluster serves, it could be restored, and there is nothing to do.
  1    The status could not be determined.
  2    The cluster serves, and there is something to do.
  3    No node was seen to serve.`,
		Example: `  imagebuild status prod
  imagebuild status prod --feed feeds --format json`,
		Args: nothingAfterDirectory,
	}
	feedFlags(c, &feeds)
	format := formatFlag(c, textOrJSON)
	c.RunE = func(c *cobra.Command, _ []string) error {
		r, err := clusterOf(c).openPlatform()
		if err != nil {
			return err
		}
		report, err := clusterstatus.Collect(c.Context(), r, feeds)
		if err != nil {
			return err
		}
		if *format == commandline.JSON {
			err = commandline.WriteJSON(c.OutOrStdout(), report)
		} else {
			err = printOverview(c, report)
		}
		return cmp.Or(err, overviewVerdict(report))
	}
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		return checkMaxAge(feeds)
	})
	return onCluster(c, clusterUse{})
}

func overviewVerdict(r *clusterstatus.Report) error {
	switch {
	case r.State != clusterstatus.Serving:
		return &verdictError{exitNotServing, errors.New("no node was seen to serve")}
	case len(r.Tasks) > 0:
		return &verdictError{exitHasTasks, errors.New("the cluster needs attention")}
	}
	return nil
}

func printOverview(c *cobra.Command, r *clusterstatus.Report) error {
	w := c.OutOrStdout()
	tables := [][][]string{r.Summary()}
	if len(r.Nodes) > 0 {
		tables = slices.Insert(tables, 0, overviewRows(r.Nodes))
	}
	fmt.Fprintln(w, page.Printable(r.Headline()))
	for _, rows := range tables {
		fmt.Fprintln(w)
		if err := printNodeTable(c, w, rows); err != nil {
			return err
		}
	}
	if err := printTasks(c, "Blocked connections", r.BlockedConnections()); err != nil {
		return err
	}
	if err := printTasks(c, "Warnings", r.WarningSentences()); err != nil {
		return err
	}
	return printTasks(c, "To do", r.Tasks)
}

func printTasks(c *cobra.Command, heading string, tasks []clusterdir.Task) error {
	var lines []string
	for _, task := range tasks {
		lines = append(lines, "* "+task.Text)
		for _, command := range task.Commands {
			lines = append(lines, "    "+command)
		}
	}
	return printStatusSection(c, heading, lines)
}

// overviewRows returns some columns of the table of node status.
func overviewRows(nodes []clusterstatus.Node) [][]string {
	columns := []string{"SERVER", "VERDICT", "VERSION", "DATA", "IMAGE"}
	rows := [][]string{append([]string{"NODE", "ADDRESS"}, columns...)}
	mayUnseal := func(n clusterstatus.Node) bool { return n.Status != nil && n.Status.SelfUnseal != nil }
	showsUnseal := slices.ContainsFunc(nodes, mayUnseal)
	if showsUnseal {
		rows[0] = append(rows[0], "SELF-UNSEAL")
	}
	for _, n := range nodes {
		cells := statusRow(*cmp.Or(n.Status, &operator.NodeStatus{Server: operator.ServerStatus{State: "no answer"}}))
		row := []string{n.Name, n.Address}
		for _, column := range columns {
			row = append(row, cells[slices.Index(statusHeader, column)])
		}
		switch {
		case mayUnseal(n):
			row = append(row, string(n.Status.SelfUnseal.Condition))
		case showsUnseal:
			row = append(row, "")
		}
		rows = append(rows, row)
	}
	return rows
}
