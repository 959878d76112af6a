package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func newNodeStatusCommand() *cobra.Command {
	var target nodeTarget
	var wholeList bool
	c := &cobra.Command{
		Use:   "status",
		Short: "Show the state of the nodes and their servers",
		Long: `status shows one line for each member of the cluster, and below the table whatever needs attention. It requires
the role reader. It also works while the gate is closed, the server is down, or the cluster has no leader.

That includes key shares that have not been fetched, and the certificates, CAs, tokens and waivers that expire
soon. "imagebuild help expiry" describes that list.

--format json adds the boot id, the units, the certificate's names, all disks, the members and all end dates.

The exit status is 1 if a node did not answer, and otherwise 0 whatever the state of the nodes is.`,
		Example: `  imagebuild node status prod
  imagebuild node status --expiry
  imagebuild node status --node 10.0.1.12 --format json`,
		Args: noArguments,
	}
	target.register(c)
	c.Flags().BoolVar(&wholeList, "expiry", false, "list everything that has an end date, and not only what expires soon")
	format := formatFlag(c, textOrJSON)
	c.RunE = func(c *cobra.Command, _ []string) error {
		outcomes, err := target.statuses(c)
		if err != nil {
			return err
		}
		now := time.Now()
		own := expiry.Evaluate(target.opened.Expiring(), now)
		for i, o := range outcomes {
			outcomes[i].Result.Expiry = o.Result.Expiring(now)
		}
		if *format == commandline.JSON {
			document := outcomesDocument(outcomes)
			document["context_expiry"] = own
			return errors.Join(commandline.WriteJSON(c.OutOrStdout(), document), failedNodes(outcomes))
		}
		return printNodeStatus(c, outcomes, newExpiryList(outcomes, own, now), wholeList)
	}
	return onNodes(c)
}

func printNodeStatus(c *cobra.Command, outcomes []nodeclient.Outcome[operator.NodeStatus], list expiryreport.List, wholeList bool) error {
	row := func(s operator.NodeStatus) []string {
		s.NodeID = briefID(c, s.NodeID)
		return statusRow(s)
	}
	errs := []error{printOutcomes(c, commandline.Text, outcomes, statusHeader, row)}
	for _, o := range outcomes {
		if o.Err == nil {
			errs = append(errs, printStatusSection(c, o.Node.Label(), o.Result.Findings(list.Now)))
		}
	}
	lines := dueLines(list)
	if wholeList {
		errs = append(errs, printExpiryTable(c.OutOrStdout(), list))
	} else {
		lines = append(lines, undatedLines(list)...)
	}
	errs = append(errs, printStatusSection(c, "Expiry", lines))
	return errors.Join(errs...)
}

// briefID returns as much of a named node's UUID as --node requires, and any other id as it is.
func briefID(c *cobra.Command, id string) string {
	isNamed := commandline.NamesOf(c).Name(id) != id
	if first, _, _ := strings.Cut(id, "-"); isNamed && len(first) == 8 {
		return first
	}
	return id
}

// statuses asks each selected node once.
func (t *nodeTarget) statuses(c *cobra.Command) ([]nodeclient.Outcome[operator.NodeStatus], error) {
	s, err := t.session(c)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if len(t.named) == 0 {
		return s.Members(c.Context())
	}
	nodes, err := s.Nodes(t.named...)
	return nodeclient.Each(c.Context(), nodes, nodeclient.Status), err
}

var statusHeader = []string{"ID", "GATE", "VERDICT", "SERVER", "RAFT", "INDEX", "VERSION", "CERTIFICATE", "DATA", "IMAGE"}

func statusRow(s operator.NodeStatus) []string {
	var gate, verdict, index, expiry, data string
	if s.Gate != nil {
		gate = map[bool]string{true: "open", false: "closed"}[s.GateOpen]
	}
	if s.Verdict != nil {
		verdict = s.Verdict.Verdict
	}
	if s.Server.AppliedIndex > 0 {
		index = fmt.Sprint(s.Server.AppliedIndex)
	}
	if s.Certificate != nil {
		expiry = "until " + s.Certificate.NotAfter.UTC().Format(time.DateOnly)
	}
	for _, d := range s.Disks {
		if d.Name == "data" {
			data = fmt.Sprintf("%d%% used", d.Used())
		}
	}
	state := s.Server.State
	if s.IsSealedOnPurpose() {
		state += " (held)"
	}
	return []string{s.NodeID, gate, verdict, state, s.Server.Role, index, s.Server.Version, expiry, data,
		strings.TrimSpace(s.Image.Name + " " + s.Image.Version)}
}
