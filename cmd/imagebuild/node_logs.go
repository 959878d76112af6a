package main

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func newNodeLogsCommand() *cobra.Command {
	var target nodeTarget
	var q diagnose.Query
	var format *string
	c := &cobra.Command{
		Use:   "logs [UNIT]...",
		Short: "Print the journal of nodes",
		Long: `logs prints the journal of the current boot, or only the entries of the units that you name. A unit can be a pattern.
The command works while the gate is closed and while the server is down. It requires the role reader.

It never prints the server's audit entries, and it redacts tokens, keys and passwords. All times are in UTC. A duration
in --since or --until counts back from the node's own clock. With --format json, each line is one entry.`,
		Example: `  imagebuild node logs --node 10.0.1.11 hostcheck-configure hostcheck-gate
  imagebuild node logs vault --follow                  # of all members
  imagebuild node logs --node 10.0.1.11 --boot -1 --lines 100
  imagebuild node logs --since 2h --priority warning
  imagebuild node logs --node 10.0.1.11 --kernel`,
		RunE: func(c *cobra.Command, units []string) error {
			q.Units = append(q.Units, units...)
			if q.Follow && q.Since == "" && !c.Flags().Changed("lines") {
				q.Lines = 10
			}
			if err := q.Validate(); err != nil {
				return &usageError{c.CommandPath(), err}
			}
			nodes, err := target.nodes(c, operator.Logs)
			if err != nil {
				return err
			}
			for _, unit := range units {
				if isMachine := clusterOf(c).address(unit) != unit; isMachine {
					printErrLine(c, "imagebuild: warning: "+page.Printable(unit)+" is taken for a unit; to select that machine, pass it with --node")
				}
			}
			return printLogs(c, nodes, q, *format)
		},
	}
	target.register(c)
	format = formatFlag(c, textOrJSON)
	flags := c.Flags()
	flags.StringArrayVarP(&q.Units, "unit", "u", nil, "print only the entries of `UNIT`; the same as an argument")
	flags.BoolVarP(&q.Kernel, "kernel", "k", false, "print only the kernel's messages, including the denials of AppArmor")
	flags.StringVarP(&q.Boot, "boot", "b", "0", "`BOOT` to print: 0 for this one, -1 for the one before it, an id, or all")
	flags.StringVar(&q.Since, "since", "", "begin at `TIME`, such as 2026-03-01T14:30:00Z or 15m")
	flags.StringVar(&q.Until, "until", "", "end at `TIME`")
	flags.StringVarP(&q.Priority, "priority", "p", "",
		"print only entries of at least `PRIORITY`: "+strings.Join(diagnose.Priorities, ", "))
	flags.IntVar(&q.Lines, "lines", 0, "print only the last `N` entries of each node (default: all, or 10 with --follow)")
	flags.BoolVarP(&q.Follow, "follow", "f", false, "wait for new entries")
	commandline.Complete(c, "priority", diagnose.Priorities...)
	claims := func(args []string) bool { return nodeUnit.MatchString(args[0]) && hasClusterWithoutArgument(c) }
	return onCluster(c, clusterUse{arguments: "[UNIT]...", fallback: always(toContext), claims: claims})
}

// nodeUnit matches the units after which a cluster's directory may well be named.
var nodeUnit = regexp.MustCompile(`^(vault|openbao|hostcheck)$`)

func hasClusterWithoutArgument(c *cobra.Command) bool {
	return selectingFlag(c) != "" || len(selectedByShell(c, toContext)) > 0 || clusterdir.Enclosing() != ""
}

// printLogs prints one node after the other, or all at once if it follows them.
func printLogs(c *cobra.Command, nodes []*nodeclient.Node, q diagnose.Query, format string) error {
	var output sync.Mutex
	read := func(ctx context.Context, n *nodeclient.Node) (diagnose.LogsResult, error) {
		item := func(raw json.RawMessage) error {
			line := struct {
				Address string `json:"address"`
				diagnose.Entry
			}{Address: n.Address}
			if err := json.Unmarshal(raw, &line.Entry); err != nil {
				return fmt.Errorf("cannot read an entry: %w", err)
			}
			output.Lock()
			defer output.Unlock()
			if format == commandline.JSON {
				return json.NewEncoder(c.OutOrStdout()).Encode(line)
			}
			label := n.Label()
			if len(nodes) == 1 {
				label = ""
			}
			_, err := fmt.Fprintln(c.OutOrStdout(), line.Line(label))
			return err
		}
		result, err := nodeclient.Call[diagnose.LogsResult](ctx, n, operator.Logs, q, nodeclient.Options{Item: item})
		switch {
		case err == nil && result.Entries == 0:
			progressOf(c, n)("no entries match")
		case err != nil && q.Follow && len(nodes) > 1 && ctx.Err() == nil: // the others go on, perhaps for hours
			progressOf(c, n)("no longer followed: " + operator.ErrorOf(err).Message)
		}
		return result, err
	}
	if q.Follow {
		outcomes := nodeclient.Each(c.Context(), nodes, read)
		if err := c.Context().Err(); err != nil {
			return err
		}
		return failedNodes(outcomes)
	}
	var outcomes []nodeclient.Outcome[diagnose.LogsResult]
	for i := range nodes {
		outcomes = append(outcomes, nodeclient.Each(c.Context(), nodes[i:i+1], read)...)
	}
	return failedNodes(outcomes)
}
