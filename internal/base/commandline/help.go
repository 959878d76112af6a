package commandline

import "github.com/spf13/cobra"

// Group adds commands to a parent, whose help lists them under a title.
func Group(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, c := range commands {
		c.GroupID = title
	}
	parent.AddCommand(commands...)
}

// Complete registers the values of a flag for shell completion.
func Complete(c *cobra.Command, flag string, values ...string) {
	// This fails only for an unknown flag.
	_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}
