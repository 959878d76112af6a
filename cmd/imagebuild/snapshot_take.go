package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

func newSnapshotTakeCommand() *cobra.Command {
	var f changeFlags
	c := &cobra.Command{
		Use:   "take",
		Short: "Take a backup now",
		Long: `take finds the active node, and has it write a new backup to every sink of its snapshot block. It returns when each
backup has been verified and read back, and fails if any sink has failed. The backup does not pass through this
machine. The command requires the role operator.`,
		Example: `  imagebuild snapshot take prod`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := f.nodes(c, operator.Survey)
			if err != nil {
				return err
			}
			err = commandline.Confirm(c, func() (commandline.Plan, error) { return planSnapshot(c.Context(), nodes) })
			if err != nil {
				return err
			}
			n, result, err := f.runner(c).Snapshot(c.Context(), nodes)
			if err != nil {
				return err
			}
			var failures []error
			rows := [][]string{{"NODE", "SINK", "BACKUP", "BYTES"}}
			for _, s := range result.Sinks {
				if s.Stored && s.Error == "" {
					rows = append(rows, []string{n.Address, s.Sink, s.Archive, strconv.FormatInt(s.Bytes, 10)})
				} else {
					failures = append(failures, fmt.Errorf("%s has no new backup: %s", page.Printable(s.Sink), page.Printable(s.Error)))
				}
			}
			if f.json() {
				err = commandline.WriteJSON(c.OutOrStdout(), map[string]any{"address": n.Address, "result": result})
			} else if len(rows) > 1 {
				err = printNodeTable(c, c.OutOrStdout(), rows)
			}
			return errors.Join(append(failures, err)...)
		},
	}
	f.register(c)
	return commandline.Changes(onNodes(c), commandline.Change{
		What: "the cluster's backups: adds one to every sink, and deletes those that have expired",
	})
}

func planSnapshot(ctx context.Context, nodes []*nodeclient.Node) (commandline.Plan, error) {
	var plan commandline.Plan
	active, err := nodeops.Active(ctx, nodes)
	if err != nil {
		return plan, err
	}
	plan.Step("Have %s write a backup to every sink of its node.hcl.", describeMember(active))
	plan.Step("Have it delete the backups that its retention rules no longer keep.")
	return plan, nil
}
