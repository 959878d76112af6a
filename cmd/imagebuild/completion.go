package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// A completion reads only local files. If it cannot, it offers nothing and prints nothing.

// candidates returns the words that a shell may offer. A word may be followed by a tab and a description.
type candidates func(c *cobra.Command, args []string) []string

func completeFlag(c *cobra.Command, flag string, all candidates) {
	// This fails only for an unknown flag.
	_ = c.RegisterFlagCompletionFunc(flag, func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		list := typed[:strings.LastIndex(typed, ",")+1] // the nodes that precede the last comma
		var words []string
		for _, word := range all(c, args) {
			words = append(words, list+word)
		}
		return startingWith(typed, words), cobra.ShellCompDirectiveNoFileComp
	})
}

// completeArgument completes the first argument of a command.
func completeArgument(all candidates) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return startingWith(typed, all(c, args)), cobra.ShellCompDirectiveNoFileComp
	}
}

func startingWith(typed string, words []string) []string {
	return slices.DeleteFunc(words, func(word string) bool { return !strings.HasPrefix(word, typed) })
}

func savedContexts(c *cobra.Command) *nodeclient.File {
	given, _ := c.Flags().GetString("context-file")
	path, err := nodeclient.Path(given)
	if err != nil {
		return &nodeclient.File{}
	}
	file, err := nodeclient.Load(path)
	if err != nil {
		return &nodeclient.File{}
	}
	return file
}

func completeContexts(c *cobra.Command, _ []string) []string {
	var words []string
	for _, name := range savedContexts(c).Names() {
		words = append(words, page.Printable(name))
	}
	return words
}

// completeNodes offers the addresses and the ids in the selected context.
func completeNodes(c *cobra.Command, args []string) []string {
	name, err := c.Flags().GetString("context")
	if err != nil && len(args) > 0 { // A command without that flag takes the context as its argument.
		name = args[0]
	}
	_, context, err := savedContexts(c).Select(name)
	if err != nil {
		return nil
	}
	var words []string
	for _, n := range context.Nodes {
		if names.IsName(n.NodeID) { // The id is a node's text, and ends up on a command line.
			words = append(words, n.Address+"\t"+n.NodeID, n.NodeID+"\t"+n.Address)
		} else {
			words = append(words, n.Address)
		}
	}
	return words
}

// completeMachines offers the machines of a rack's inventory that are not named yet.
func completeMachines(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	path, _ := c.Flags().GetString("inventory")
	inv, err := inventory.Load(path)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var words []string
	for _, m := range inv.Machines {
		if !slices.Contains(args, m.Name) {
			words = append(words, m.Name)
		}
	}
	return startingWith(typed, words), cobra.ShellCompDirectiveNoFileComp
}
