package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// errLines keeps the lines of nodes that answer at the same time apart.
var errLines sync.Mutex

func printErrLine(c *cobra.Command, line string) {
	errLines.Lock()
	defer errLines.Unlock()
	c.PrintErrln(safeurl.Text(withNames(c, line)))
}

// progressOf writes the progress of a node to standard error.
func progressOf(c *cobra.Command, n *nodeclient.Node) func(string) {
	return func(sentence string) { printErrLine(c, n.Address+": "+sentence) }
}

// printOutcomes writes the results as JSON, or as a table whose first column names the node. row returns the
// other columns. The error names each node that has failed.
func printOutcomes[R any](c *cobra.Command, format string, outcomes []nodeclient.Outcome[R], header []string,
	row func(R) []string) error {
	rows := [][]string{append([]string{"NODE"}, header...)}
	for _, o := range outcomes {
		if o.Err == nil {
			rows = append(rows, append([]string{o.Node.Address}, row(o.Result)...))
		}
	}
	var err error
	if format == commandline.JSON {
		err = commandline.WriteJSON(c.OutOrStdout(), outcomesDocument(outcomes))
	} else if len(rows) > 1 {
		err = printNodeTable(c, c.OutOrStdout(), rows)
	}
	return errors.Join(err, failedNodes(outcomes))
}

// outcomesDocument is the JSON of a command that has asked several nodes.
func outcomesDocument[R any](outcomes []nodeclient.Outcome[R]) map[string]any {
	type entry struct {
		Address string          `json:"address"`
		Result  *R              `json:"result,omitempty"`
		Error   *operator.Error `json:"error,omitempty"`
	}
	entries := []entry{}
	for _, o := range outcomes {
		if o.Err != nil {
			entries = append(entries, entry{Address: o.Node.Address, Error: operator.ErrorOf(o.Err)})
			continue
		}
		entries = append(entries, entry{Address: o.Node.Address, Result: &o.Result})
	}
	return map[string]any{"nodes": entries}
}

// failedNodes returns an error that names each node that has failed, or nil.
func failedNodes[R any](outcomes []nodeclient.Outcome[R]) error {
	var failures []error
	for _, o := range outcomes {
		if o.Err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", o.Node.Address, o.Err))
		}
	}
	if len(failures) == 0 || len(outcomes) == 1 {
		return errors.Join(failures...)
	}
	return fmt.Errorf("%d of %d nodes failed:\n%w", len(failures), len(outcomes), errors.Join(failures...))
}

// printNodeTable is [printTable] for cells that may be about nodes. It leaves the columns ID and ADDRESS as they are.
func printNodeTable(c *cobra.Command, w io.Writer, rows [][]string) error {
	var named [][]string
	for _, row := range rows {
		cells := slices.Clone(row)
		for i, cell := range cells {
			if heading := rows[0][i]; heading != "ID" && heading != "ADDRESS" {
				cells[i] = withNames(c, cell)
			}
		}
		named = append(named, cells)
	}
	return printTable(w, named)
}

// printTable aligns the cells, which may be a node's text. An empty cell is shown as a dash.
func printTable(w io.Writer, rows [][]string) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			if cells[i] = page.Printable(cell); cell == "" {
				cells[i] = "-"
			}
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	return table.Flush()
}
