package commandline

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// insteadKey is the annotation of an old command or flag. Its value is today's spelling.
const insteadKey = "strongroom.instead"

// OldCommand marks a command as the old spelling of another one. An old spelling works, but the help, the reference
// and the completion do not show it.
func OldCommand(c *cobra.Command, instead string) *cobra.Command {
	c.Hidden = true
	annotate(c, insteadKey, instead)
	return c
}

// OldFlag marks a flag as an old spelling, for example of a command. See [Renamed] for one that only has a new name.
func OldFlag(c *cobra.Command, name, instead string) {
	c.Flags().Lookup(name).Hidden = true
	_ = c.Flags().SetAnnotation(name, insteadKey, []string{instead}) // fails only for an unknown flag
}

// Renamed keeps the old name of a flag that takes one value. The command sees only the flag with today's name.
func Renamed(c *cobra.Command, old, name string) {
	flag := c.Flags().Lookup(name)
	alias := c.Flags().VarPF(&oldName{flag: flag, text: flag.DefValue}, old, "", "the old name of --"+name)
	alias.NoOptDefVal = flag.NoOptDefVal
	OldFlag(c, old, "--"+name)
}

// Timeout adds --timeout, the only flag for a time limit, with the names under which the command was released.
func Timeout(c *cobra.Command, limit *time.Duration, usual time.Duration, usage string, oldNames ...string) {
	c.Flags().DurationVar(limit, "timeout", usual, usage)
	for _, old := range oldNames {
		Renamed(c, old, "timeout")
	}
}

// OldSpellings maps the old flags of a command, such as "--wait", to today's spellings. If the command itself is an old
// spelling, its key is "".
func OldSpellings(c *cobra.Command) map[string]string {
	spellings := map[string]string{}
	if instead, old := c.Annotations[insteadKey]; old {
		spellings[""] = instead
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if instead, old := f.Annotations[insteadKey]; old {
			spellings["--"+f.Name] = instead[0]
		}
	})
	return spellings
}

// oldName holds the value of a renamed flag until all flags have been parsed.
type oldName struct {
	flag *pflag.Flag
	text string
}

func (o *oldName) Type() string   { return o.flag.Value.Type() }
func (o *oldName) String() string { return o.text }

func (o *oldName) Set(text string) error {
	o.text = text
	return nil
}

func (o *oldName) passOn(name string) error {
	before := o.flag.Value.String()
	if err := o.flag.Value.Set(o.text); err != nil {
		return fmt.Errorf("invalid argument %q for %q flag: %w", o.text, "--"+name, err)
	}
	if now := o.flag.Value.String(); o.flag.Changed && now != before {
		return fmt.Errorf("--%s is the old name of --%s, and their values %q and %q differ: pass only --%[2]s",
			name, o.flag.Name, now, before)
	}
	o.flag.Changed = true
	return nil
}

// resolveOldNames has a command and all below it pass on the values of renamed flags. It extends the check of the
// arguments, which is the first code of a command that cobra calls.
func resolveOldNames(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		old, renamed := f.Value.(*oldName)
		if !renamed {
			return
		}
		resolve := func(*cobra.Command, []string) error {
			if !f.Changed {
				return nil
			}
			if err := old.passOn(f.Name); err != nil {
				return mistake(c, err, nil)
			}
			return nil
		}
		if c.Args == nil {
			c.Args = cobra.ArbitraryArgs
		}
		c.Args = cobra.MatchAll(resolve, c.Args)
	})
	for _, child := range c.Commands() {
		resolveOldNames(child)
	}
}
