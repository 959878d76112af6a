package main

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func newNodeProbeCommand() *cobra.Command {
	var target nodeTarget
	var format *string
	c := &cobra.Command{
		Use:   "probe",
		Short: "Check that nodes can reach the destinations in their node.hcl",
		Long: `probe makes each node resolve the name of every destination in its node.hcl, connect to each address, and verify the
certificate. The destinations are the seal, the certificate issuer, the leaders, the secret stores, the sinks of the
backups, and the receivers of logs and metrics. The node sends no data to them. The command requires the role reader.

The exit status is 1 if a node cannot reach a destination at any of its addresses.`,
		Example: `  imagebuild node probe
  imagebuild node probe --node 10.0.1.11 --format json`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := target.nodes(c, operator.Probe)
			if err != nil {
				return err
			}
			outcomes := nodeclient.Each(c.Context(), nodes, func(ctx context.Context, n *nodeclient.Node) (diagnose.ProbeResult, error) {
				return nodeclient.Call[diagnose.ProbeResult](ctx, n, operator.Probe, nil, nodeclient.Options{})
			})
			if *format == commandline.JSON {
				err = printOutcomes(c, *format, outcomes, nil, func(diagnose.ProbeResult) []string { return nil })
			} else {
				err = errors.Join(printAttempts(c, outcomes), failedNodes(outcomes))
			}
			if slices.ContainsFunc(outcomes, func(o nodeclient.Outcome[diagnose.ProbeResult]) bool { return o.Result.Failed() }) {
				err = errors.Join(err, errors.New("not every destination can be reached"))
			}
			return err
		},
	}
	target.register(c)
	format = formatFlag(c, textOrJSON)
	return onNodes(c)
}

func printAttempts(c *cobra.Command, outcomes []nodeclient.Outcome[diagnose.ProbeResult]) error {
	rows := [][]string{{"NODE", "KEY", "DESTINATION", "ADDRESS", "STEP", "RESULT"}}
	var hints []string
	for _, o := range outcomes {
		if o.Err == nil && len(o.Result.Attempts) == 0 {
			progressOf(c, o.Node)("its node.hcl names no destinations")
		}
		for _, a := range o.Result.Attempts {
			destination, result := a.Host, "FAILED: "+a.Problem
			if a.Port != "" {
				destination = net.JoinHostPort(a.Host, a.Port)
			}
			if hint := page.Printable(destination + ": " + a.Hint); a.Problem == "" {
				result = "ok: " + cmp.Or(a.Detail, "connected")
			} else if !slices.Contains(hints, hint) {
				hints = append(hints, hint)
			}
			rows = append(rows, []string{o.Node.Address, a.Key, destination, a.Address, a.Step, result})
		}
	}
	if len(rows) == 1 {
		return nil
	}
	err := printNodeTable(c, c.OutOrStdout(), rows)
	for _, hint := range hints {
		printErrLine(c, "hint: "+hint)
	}
	return err
}
