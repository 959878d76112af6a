package main

import (
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
)

// newNodeCACommand returns the old spellings of two commands below "certificate".
func newNodeCACommand() *cobra.Command {
	create := newCreateOperatorCACommand()
	create.Use = "create DIR"

	issue := newIssueCommand(&issueFlags{lifetime: "30d", neverRenews: true})
	issue.Use = "issue DIR --name NAME --role ROLE --output FILE"
	issue.Long = `This is the old spelling of "imagebuild certificate issue". It is only for operators, and never renews a file.`
	commandline.Renamed(issue, "replace", "force")

	c := &cobra.Command{
		Use:   "ca",
		Short: `The old spelling of "imagebuild certificate create-operator-ca" and "imagebuild certificate issue"`,
		Args:  noArguments,
		RunE:  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(commandline.OldCommand(create, "certificate create-operator-ca"), commandline.OldCommand(issue, "certificate issue"))
	return commandline.OldCommand(c, "certificate")
}
