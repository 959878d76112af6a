package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

// firstScreen is what imagebuild --help prints. It fits a terminal of 80 by 24 characters, together with the prompt.
const firstScreen = `imagebuild bakes hardened images for Vault and OpenBao, and runs their clusters.

Start and keep a cluster:
  init       Write the directory of a new cluster, with all its keys
  up         Start the cluster, or apply the changes in its directory
  status     Show the state of the cluster, and what to do next
  login      Log in as an admin, and print the environment for vault or bao
  snapshot   Take, fetch, list, verify and restore backups
  node       Read the logs of nodes, and restart or recover them
  lab        Inject faults and run drills in a lab on this computer
  destroy    Take a last backup, and tear the cluster down

Act as a key holder:
  shares     Fetch your key share from the nodes
  unseal     Give your key share to every sealed node
  rekey      Change the key holders or the threshold

Examine an image:
  inspect    Show and verify its contents without booting it
  scan       List its known vulnerabilities

Run "imagebuild COMMAND --help" for details, "imagebuild help commands" for all.
`

// addHelp makes root's help the first screen, and moves its complete help to the topic "commands".
func addHelp(root *cobra.Command) {
	topic := &cobra.Command{Use: "commands", Short: "List all commands", Hidden: true}
	root.AddCommand(topic)
	complete := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		switch c {
		case root:
			fmt.Fprint(c.OutOrStdout(), firstScreen)
		case topic:
			root.InitDefaultHelpFlag()
			root.InitDefaultVersionFlag()
			complete(root, args)
		default:
			complete(c, args)
		}
	})
}
