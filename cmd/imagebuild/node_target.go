package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// nodeTarget are the flags that select the nodes of a command.
type nodeTarget struct {
	file, context string
	named         []string
	all           bool
	acceptExpired bool

	opened *nodeclient.Session
}

func contextFileFlag(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "context-file", "",
		"keep the contexts in `FILE`; the default is $"+nodeclient.FileVariable+", or a file of the user")
}

func contextFlag(c *cobra.Command, name *string) {
	c.Flags().StringVar(name, "context", "",
		"use the context `NAME`; the default is $"+nodeclient.ContextVariable+", or the current context")
	completeFlag(c, "context", completeContexts)
}

func (t *nodeTarget) register(c *cobra.Command) {
	t.registerNodes(c)
	t.registerContext(c)
}

func (t *nodeTarget) registerNodes(c *cobra.Command) {
	c.Flags().StringSliceVarP(&t.named, "node", "n", nil, "select this `NODE`, given by its address, its id, or its name in DIR; repeatable")
	completeFlag(c, "node", completeNodes)
	c.Flags().BoolVar(&t.all, "all", false, "select all members of the cluster")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		switch {
		case t.all && len(t.named) > 0:
			return errors.New("--node and --all are mutually exclusive")
		case t.named != nil && len(t.named) == 0: // an unset variable of a script must not mean all nodes
			return errors.New("--node is empty")
		}
		return nil
	})
}

var errNoSelection = errors.New("name a node with --node, or pass --all")

func (t *nodeTarget) selects() bool { return t.all || len(t.named) > 0 }

// requireSelection is for a command that changes nodes, and therefore never takes all of them unasked.
func (t *nodeTarget) requireSelection(c *cobra.Command) {
	checkFlags(c, func(*cobra.Command, []string) error {
		if !t.selects() {
			return errNoSelection
		}
		return nil
	})
}

func (t *nodeTarget) registerContext(c *cobra.Command) {
	c.Flags().BoolVar(&t.acceptExpired, "accept-expired", false,
		"trust a node whose certificate is from the cluster's CA but has expired")
	contextFlag(c, &t.context)
	contextFileFlag(c, &t.file)
}

// session opens the context, and replaces the names of machines by their addresses. Its notices go to standard error.
func (t *nodeTarget) session(c *cobra.Command) (*nodeclient.Session, error) {
	if t.opened != nil {
		return t.opened, nil
	}
	cluster := clusterOf(c)
	s, err := cluster.session(t.file, t.context)
	hasNoCluster := cluster.dir == "" && t.context == "" && len(selectedByShell(c, toContext)) == 0
	if err != nil && hasNoCluster {
		return nil, hints.With(err, "if the cluster has a directory, name it as the first argument")
	}
	if err != nil {
		return nil, err
	}
	for i, name := range t.named {
		cluster.warnOfUnknownMachine(name)
		t.named[i] = cluster.address(name)
	}
	s.ReadOnly = commandline.DryRun(c)
	s.AcceptExpired = t.acceptExpired
	s.Notice = func(sentence string) { printErrLine(c, "imagebuild: "+page.Printable(sentence)) }
	t.opened = s
	return s, nil
}

// nodes returns the selected nodes, including members that do not answer. An operation that only reads goes to all
// members unless some are named. Any other operation requires --node or --all.
func (t *nodeTarget) nodes(c *cobra.Command, operation string) ([]*nodeclient.Node, error) {
	op, err := operator.Find(operation)
	if err != nil {
		return nil, err
	}
	if op.Effect != operator.Reads && !t.selects() {
		return nil, &usageError{c.CommandPath(), errNoSelection}
	}
	s, err := t.session(c)
	if err != nil {
		return nil, err
	}
	// The logs of a node that is too old can still be read. A command that begins with a survey goes on to change nodes.
	onlyReads := op.Effect == operator.Reads && operation != operator.Survey
	if onlyReads && len(t.named) > 0 {
		return s.Nodes(t.named...)
	}
	statuses, err := t.statuses(c)
	if err == nil && !onlyReads {
		err = nodeclient.RefuseTooOld(statuses)
	}
	var nodes []*nodeclient.Node
	for _, o := range statuses {
		nodes = append(nodes, o.Node)
	}
	return nodes, err
}

// withAllKnown adds the other nodes of the context to the selected ones, for a decision that must not overlook any.
func (t *nodeTarget) withAllKnown(c *cobra.Command, selected []*nodeclient.Node) ([]*nodeclient.Node, error) {
	if len(t.named) == 0 {
		return selected, nil
	}
	s, err := t.session(c)
	if err != nil {
		return nil, err
	}
	return s.Including(c.Context(), selected)
}
