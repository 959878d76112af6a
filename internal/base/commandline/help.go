package commandline

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Group adds commands to a parent, whose help lists them under a title.
func Group(parent *cobra.Command, title string, commands ...*cobra.Command) {
	parent.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, c := range commands {
		c.GroupID = title
	}
	parent.AddCommand(commands...)
}

// preferred is the key of the annotation with the spelling that the help teaches.
const preferred = "strongroom.preferred"

// PreferUse makes the help show another usage line than Use, which remains the released spelling.
func PreferUse(c *cobra.Command, use string) {
	annotate(c, preferred, use)
}

// PreferDefault makes the help show a synonym of a flag's released default.
func PreferDefault(c *cobra.Command, flag, synonym string) {
	_ = c.Flags().SetAnnotation(flag, preferred, []string{synonym}) // fails only for an unknown flag
}

// PrepareHelp applies the preferred spellings to a command and all below it. It changes only what the help prints.
func PrepareHelp(c *cobra.Command) {
	if use, ok := c.Annotations[preferred]; ok {
		c.Use = use
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if synonym := f.Annotations[preferred]; synonym != nil {
			f.DefValue = synonym[0]
		}
	})
	for _, child := range c.Commands() {
		PrepareHelp(child)
	}
}

// Complete registers the values of a flag for shell completion.
func Complete(c *cobra.Command, flag string, values ...string) {
	// This fails only for an unknown flag.
	_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}
