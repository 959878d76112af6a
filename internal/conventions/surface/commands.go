package surface

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Commands are the commands of a program with their arguments and flags.
func Commands(root *cobra.Command) Promises {
	out := Promises{}
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		c.InitDefaultHelpFlag()
		c.InitDefaultVersionFlag()
		out[c.CommandPath()] = "command" + c.Use[len(c.Name()):]
		for _, alias := range c.Aliases {
			out[c.CommandPath()+" alias "+alias] = "alias"
		}
		c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
			meaning := fmt.Sprintf("%s, default %q", f.Value.Type(), f.DefValue)
			if f.Shorthand != "" {
				out[c.CommandPath()+" -"+f.Shorthand] = "--" + f.Name
			}
			if f.NoOptDefVal != "" && f.Value.Type() != "bool" {
				meaning += fmt.Sprintf(", alone %q", f.NoOptDefVal)
			}
			if f.Annotations[cobra.BashCompOneRequiredFlag] != nil {
				meaning = Required + meaning
			}
			out[c.CommandPath()+" --"+f.Name] = meaning
			if complete, ok := c.GetFlagCompletionFunc(f.Name); ok {
				words, _ := complete(c, nil, "")
				for _, word := range words {
					out[c.CommandPath()+" --"+f.Name+" "+word] = "value"
				}
			}
		})
		for _, child := range c.Commands() {
			visit(child)
		}
	}
	visit(root)
	return out
}
