package main

import (
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/catalogue/controldocs"
)

func newControlsCommand() *cobra.Command {
	var flags profileFlags
	var format *string
	c := &cobra.Command{
		Use:   "controls",
		Short: "List the controls of a profile",
		Long: `controls lists the controls of a profile, which are the checks that hostcheck runs on a node, and the parameters that
you can set.

If a control of severity "must" fails, the server does not start. If a control of severity "should" fails, hostcheck
only reports it. The stage of a control is the first moment at which it can be checked:

  image   in the files of the image, during the bake
  boot    on the node, before the server starts
  run     while the server runs
  member  once the server has joined its cluster and is unsealed

With --format json, the command writes the baseline exactly as it is installed on a node. The SHA-256 of that output
is the baseline digest that reports show. With --format markdown, it writes the full reference of every control.`,
		Example: `  imagebuild controls
  imagebuild controls --profile vault/cloud --set memory_lock=off
  imagebuild controls --layout installed --distribution ubuntu/noble
  imagebuild controls --controls controls/site.yaml --waivers waivers.yaml
  imagebuild controls --format json | jq '.controls[] | select(.severity == "must").id'
  imagebuild controls --format markdown > CONTROLS.md`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			b, catalogue, err := flags.compile(c)
			if err != nil {
				return err
			}
			switch *format {
			case "markdown":
				return controldocs.WriteMarkdown(c.OutOrStdout(), b, catalogue)
			case commandline.JSON:
				canonical, err := b.JSON()
				if err != nil {
					return err
				}
				_, err = c.OutOrStdout().Write(canonical)
				return err
			}
			return controldocs.WriteTable(c.OutOrStdout(), b, catalogue.Parameters)
		},
	}
	flags.register(c)
	format = formatFlag(c, []string{commandline.Text, commandline.JSON, "markdown"})
	return c
}
