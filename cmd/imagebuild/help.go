package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/docs"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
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

Run "imagebuild COMMAND --help" for details, "imagebuild help commands" for all,
and "imagebuild help topics" for the manual.
`

// addHelp makes root's help the first screen, and moves its complete help to the topic "commands".
func addHelp(root *cobra.Command) {
	topic := &cobra.Command{Use: "commands", Short: "List all commands", Hidden: true}
	root.AddCommand(topic)
	root.SetHelpCommand(newHelpCommand())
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

func newHelpCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "help [command]",
		Short: "Show the help of a command, or a topic of the manual",
		Long: `help describes a command. With the name of a topic, it prints that page or section of the manual, which is part
of this program.`,
		Example: `  imagebuild help node status  # describe a command
  imagebuild help commands     # list all commands
  imagebuild help topics       # list the topics of the manual
  imagebuild help lost-quorum  # print a topic`,
		ValidArgsFunction: completeHelp,
		RunE:              showHelp,
	}
}

func showHelp(c *cobra.Command, args []string) error {
	command, _, err := c.Root().Find(args)
	if err == nil {
		command.InitDefaultHelpFlag()
		command.InitDefaultVersionFlag()
		return command.Help()
	}
	name := strings.Join(args, "-")
	if topic, ok := docs.Find(name); ok {
		fmt.Fprint(c.OutOrStdout(), topic.Text())
	} else if name == "topics" {
		listTopics(c.OutOrStdout())
	} else { // Releases exit with 0 here too.
		problem := fmt.Sprintf("there is no command or topic %q", strings.Join(args, " "))
		if similar := similarHelp(c.Root(), name); len(similar) > 0 {
			problem = hints.Text(problem, "did you mean "+strings.Join(similar, " or ")+"?")
		}
		c.PrintErrln("imagebuild:", hints.Text(problem, "imagebuild help topics, or imagebuild help commands"))
	}
	return nil
}

func listTopics(w io.Writer) {
	fmt.Fprintln(w, `Run "imagebuild help TOPIC" to print a page of the manual, or a section of it.`)
	fmt.Fprintln(w)
	for _, topic := range docs.Topics() {
		name := topic.Name
		if !topic.IsPage {
			name = "  " + name
		}
		fmt.Fprintf(w, "%-29s %s\n", name, topic.Title)
	}
}

// similarHelp returns the commands and topics that resemble a word, or that have it as a part of their name.
func similarHelp(root *cobra.Command, word string) []string {
	var similar []string
	for _, choice := range helpChoices(root) {
		name, _, _ := strings.Cut(choice, "\t")
		if commandline.Resembles(word, name) || len(word) > 3 && strings.Contains(name, word) {
			similar = append(similar, `"`+name+`"`)
		}
	}
	return similar
}

// helpChoices returns what can follow the name of a command in a call of help, with descriptions.
func helpChoices(c *cobra.Command) []cobra.Completion {
	var all []cobra.Completion
	for _, child := range c.Commands() {
		if child.IsAvailableCommand() {
			all = append(all, cobra.CompletionWithDesc(child.Name(), child.Short))
		}
	}
	if c.HasParent() {
		return all
	}
	all = append(all, "commands\tList all commands", "topics\tList the topics of the manual")
	for _, topic := range docs.Topics() {
		all = append(all, cobra.CompletionWithDesc(topic.Name, topic.Title))
	}
	return all
}

func completeHelp(c *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
	parent, _, err := c.Root().Find(args)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	choices := slices.DeleteFunc(helpChoices(parent), func(choice string) bool { return !strings.HasPrefix(choice, prefix) })
	return choices, cobra.ShellCompDirectiveNoFileComp
}
