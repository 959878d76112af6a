package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/catalogue/reference"
)

func newControlsCommand() *cobra.Command {
	var flags profileFlags
	var markdown, json bool
	c := &cobra.Command{
		Use:   "controls",
		Short: "List the controls of a profile",
		Long: `controls lists the controls of a profile: what hostcheck verifies on a node.

A failed control of severity "must" keeps Vault down; one of severity "should" is only
reported. The stage is the first at which effective state is checked: image (the baked
tree), boot (before Vault), run (Vault's process), member (joined and unsealed).

With --json it writes the baseline as it is installed on a node: every value resolved, in
canonical form. Its SHA-256 is the baseline digest in reports.`,
		Example: `  imagebuild controls
  imagebuild controls --profile vault/cloud --set memory_lock=off
  imagebuild controls --layout installed --distribution ubuntu/noble
  imagebuild controls --controls controls/site.yaml --waivers waivers.yaml
  imagebuild controls --json | jq '.controls[] | select(.severity == "must").id'
  imagebuild controls --markdown > hardening/CONTROLS.md`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			b, catalogue, err := flags.compile(c)
			if err != nil {
				return err
			}
			switch {
			case markdown && json:
				return &usageError{c.CommandPath(), errors.New("--markdown and --json are mutually exclusive")}
			case markdown:
				return reference.WriteMarkdown(c.OutOrStdout(), b, catalogue)
			case json:
				canonical, err := b.JSON()
				if err != nil {
					return err
				}
				_, err = c.OutOrStdout().Write(canonical)
				return err
			}
			return reference.WriteTable(c.OutOrStdout(), b, catalogue.Parameters)
		},
	}
	flags.register(c)
	c.Flags().BoolVar(&markdown, "markdown", false, "write the reference, as in hardening/CONTROLS.md")
	c.Flags().BoolVar(&json, "json", false, "write the baseline in canonical form")
	return c
}
