package commandline

import "github.com/spf13/cobra"

// Unattended is what a changing command does in a script that does not pass --yes. Scripts rely on it, so it never
// changes once the command is released.
type Unattended string

// The behaviours in a script. Acts and Previews are for the commands that were released without a question, and apply
// even if the script has a terminal.
const (
	Refuses             Unattended = ""                        // unless standard input contains the line "yes"
	Acts                Unattended = "acts"                    // without making a plan
	Previews            Unattended = "previews"                // as with --dry-run
	ActsWithoutTerminal Unattended = "acts without a terminal" // and asks on any terminal
)

func (u Unattended) acts() bool { return u == Acts || u == ActsWithoutTerminal }

func (u Unattended) asksScripts() bool { return u == Refuses || u == ActsWithoutTerminal }

// Change describes a command that changes a cluster or a machine.
type Change struct {
	// What completes the first line of the help, which begins with "Changes".
	What       string
	Unattended Unattended
	// RunByUnit marks a command that a systemd unit runs too. It ignores the terminal, because a question on the console
	// would stop a boot or a shutdown, unless it gets the flag AsksWith, which no unit passes.
	RunByUnit bool
	AsksWith  string
}

// The keys of a command's annotations.
const (
	unattendedKey = "strongroom.unattended"
	asksWithKey   = "strongroom.asks-with"
)

// Changes declares that a command changes a cluster or a machine. It adds --yes, --dry-run and the first line of the
// help. The command must call [Confirm] before its first change.
func Changes(c *cobra.Command, change Change) *cobra.Command {
	annotate(c, unattendedKey, string(change.Unattended))
	c.Long = "Changes " + change.What + ".\n\n" + c.Long
	if change.RunByUnit {
		annotate(c, asksWithKey, change.AsksWith)
	}
	c.Flags().Bool("yes", false, "do not ask for confirmation"+change.noteOnAsking())
	c.Flags().Bool("dry-run", false, "print the plan, and change nothing")
	return c
}

func (c Change) noteOnAsking() string {
	switch {
	case c.AsksWith != "":
		return "; the command asks only with --" + c.AsksWith
	case c.RunByUnit:
		return "; the command never asks, because systemd runs it"
	case c.Unattended == Acts:
		return "; implied in a script"
	case c.Unattended == Previews:
		return "; required in a script"
	case c.Unattended == ActsWithoutTerminal:
		return "; implied without a terminal"
	}
	return "; required without a terminal"
}

// RequireAnswer makes a running command behave as one that was declared with [Refuses].
func RequireAnswer(c *cobra.Command) { c.Annotations[unattendedKey] = string(Refuses) }

// IsChanging reports whether a command was declared with [Changes].
func IsChanging(c *cobra.Command) bool {
	_, declared := c.Annotations[unattendedKey]
	return declared
}

// MayAsk reports whether a command, with the flags that it has parsed, pays attention to a terminal.
func MayAsk(c *cobra.Command) bool {
	if flag, runByUnit := c.Annotations[asksWithKey]; runByUnit {
		return isOn(c, flag)
	}
	return IsChanging(c)
}

// DryRun reports whether the command has got --dry-run.
func DryRun(c *cobra.Command) bool { return isOn(c, "dry-run") }

// Agreed reports whether the command has got --yes, and no --dry-run that overrides it.
func Agreed(c *cobra.Command) bool { return isOn(c, "yes") && !DryRun(c) }

func isOn(c *cobra.Command, flag string) bool {
	on, _ := c.Flags().GetBool(flag) // A flag that the command lacks is off.
	return on
}

func annotate(c *cobra.Command, key, value string) {
	if c.Annotations == nil {
		c.Annotations = map[string]string{}
	}
	c.Annotations[key] = value
}
