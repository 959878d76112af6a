package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func newNodeContextCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "context",
		Short: "Manage the clusters and certificates that the node commands use",
		Long: `A context names the nodes of one cluster, the CA of their certificates, and your operator's certificate. It also
remembers the members that the cluster has named, and the key of each node.

The contexts are in strongroom/contexts.yaml below your configuration directory, which is ~/.config on Linux,
~/Library/Application Support on macOS and %AppData% on Windows.`,
		Example: `  imagebuild node context list`,
		Args:    noArguments,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newContextEditCommand(true), newContextEditCommand(false), newContextListCommand(),
		newContextUseCommand(), newContextRemoveCommand(), newContextTrustCommand())
	return c
}

// changeContexts makes a command take a fixed number of arguments and --context-file, and passes it the file's path.
func changeContexts(c *cobra.Command, arguments int, run func(path string, args []string) error) *cobra.Command {
	var file string
	contextFileFlag(c, &file)
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) != arguments {
			return &usageError{c.CommandPath(), fmt.Errorf("want %s, got %d", page.Plural(arguments, "argument", "arguments"), len(args))}
		}
		return nil
	}
	c.RunE = func(_ *cobra.Command, args []string) error {
		path, err := nodeclient.Path(file)
		if err != nil {
			return err
		}
		return run(path, args)
	}
	return c
}

func newContextEditCommand(add bool) *cobra.Command {
	c := &cobra.Command{
		Use:   "set NAME",
		Short: "Change a context",
		Long: `set changes the settings that are given as flags, and keeps the others. --node replaces all addresses. The context
still recognizes a node by its key at the new address.`,
		Example: `  imagebuild node context set prod --certificate alice.pem
  imagebuild node context set prod --node 10.2.0.11,10.2.0.12,10.2.0.13`,
	}
	if add {
		c.Use, c.Short = "add NAME", "Add a context"
		c.Long = `add saves a context, and makes it the current one if there is none. It then asks the nodes for the other members,
and saves the key of each, so that you can still reach them when their certificates have expired. A node that does not
answer is only a warning.

The context refers to the files by their paths, so a renewed certificate takes effect at once. With --embed it contains
them instead, and can be copied to another machine.`
		c.Example = `  imagebuild node context add prod --cluster-ca ca.crt --certificate alice.pem --node vault-1.example.net`
	} else {
		c.ValidArgsFunction = completeArgument(completeContexts)
	}
	var given nodeclient.Edit
	f := c.Flags()
	f.StringVar(&given.ClusterCA, "cluster-ca", "", "the `FILE` with the CA of the nodes' certificates")
	f.StringVar(&given.Certificate, "certificate", "", "the `FILE` with your operator's certificate")
	f.StringVar(&given.Key, "key", "", "the `FILE` with its key, unless the certificate's file contains the key")
	f.BoolVar(&given.Embed, "embed", false, "copy the content of the files into the context")
	f.StringSliceVarP(&given.Addresses, "node", "n", nil, "the `ADDRESS` of a node, as HOST or HOST:PORT; repeatable")
	f.IntVar(&given.Port, "port", operator.DefaultPort, "the `PORT` that the image was baked with as operator_port")
	f.StringVar(&given.Proxy, "proxy", "", "connect through the HTTP or SOCKS5 proxy at this `URL`")
	f.StringVar(&given.ServerName, "server-name", "", "also accept a node whose certificate is for this `NAME`")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		if add && (given.Certificate == "" || len(given.Addresses) == 0) {
			return errors.New("--certificate and --node are required")
		}
		return nil
	})
	return changeContexts(c, 1, func(path string, args []string) error {
		given.Has = f.Changed
		if err := nodeclient.Save(path, args[0], add, given); err != nil {
			return err
		}
		fmt.Fprintf(c.OutOrStdout(), "Saved the context %s in %s.\n", args[0], path)
		outcomes, err := (&nodeTarget{file: path, context: args[0]}).statuses(c)
		if err == nil {
			err = failedNodes(outcomes)
		}
		if err != nil {
			c.PrintErrln("imagebuild: warning: " + page.PrintableLines(hints.Render(err)))
			return c.Context().Err()
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "It knows the keys of %s.\n", page.Plural(len(outcomes), "node", "nodes"))
		return err
	})
}

func newContextListCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List the contexts",
		Long: `list shows each context with the holder, the role and the expiry of its certificate. --format json adds the nodes
and the fingerprints of their keys.`,
		Example: `  imagebuild node context list`,
	}
	format := formatFlag(c, textOrJSON)
	return changeContexts(c, 0, func(path string, _ []string) error {
		summaries, err := nodeclient.List(path)
		if err != nil {
			return err
		}
		if *format == commandline.JSON {
			return commandline.WriteJSON(c.OutOrStdout(), map[string]any{"contexts": summaries})
		}
		rows := [][]string{{"CURRENT", "NAME", "NODES", "HOLDER", "ROLE", "EXPIRES"}}
		for _, s := range summaries {
			expires := s.Expires.UTC().Format(time.RFC3339)
			if s.Problem != "" {
				expires = s.Problem
			}
			rows = append(rows, []string{map[bool]string{true: "*", false: " "}[s.Current], s.Name, fmt.Sprint(len(s.Nodes)),
				s.Holder.Name, string(s.Holder.Role), expires})
		}
		return printTable(c.OutOrStdout(), rows)
	})
}

func newContextUseCommand() *cobra.Command {
	return changeContexts(&cobra.Command{
		Use:               "use NAME",
		ValidArgsFunction: completeArgument(completeContexts),
		Short:             "Make a context the current one",
		Long:              "use selects the context for commands that name none, neither by a flag nor by $" + nodeclient.ContextVariable + ".",
		Example:           `  imagebuild node context use prod`,
	}, 1, func(path string, args []string) error {
		return nodeclient.Update(path, func(f *nodeclient.File) (err error) {
			f.Current, _, err = f.Select(args[0])
			return err
		})
	})
}

func newContextRemoveCommand() *cobra.Command {
	c := &cobra.Command{
		Use:               "remove NAME",
		ValidArgsFunction: completeArgument(completeContexts),
		Short:             "Remove a context, or nodes from it",
		Long: `remove deletes a context. With --node it deletes only these nodes and their keys. Do that when a machine is gone for
good, because the context trusts a known key even without a valid certificate.`,
		Example: `  imagebuild node context remove staging
  imagebuild node context remove prod --node 10.0.1.12`,
	}
	nodes := c.Flags().StringSliceP("node", "n", nil, "remove only this `NODE`, given by its address or its id; repeatable")
	completeFlag(c, "node", completeNodes)
	return changeContexts(c, 1, func(path string, args []string) error {
		return nodeclient.Update(path, func(f *nodeclient.File) error {
			name, context, err := f.Select(args[0])
			switch {
			case err != nil:
				return err
			case name != args[0]:
				return hints.With(errors.New("the name of the context is empty"), "imagebuild node context list")
			case c.Flags().Changed("node"):
				return context.Forget(*nodes...)
			case f.Current == name:
				f.Current = ""
			}
			delete(f.Contexts, name)
			return nil
		})
	})
}

func newContextTrustCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "trust ADDRESS KEY",
		Short: "Trust a node by the fingerprint of its own key",
		Long: `trust is for a node that has no valid certificate, and that the context has never reached. Copy the fingerprint from
the line "the operator's API is on" of the node's console. Do not copy it from an error message, which shows what the
other end of the connection has presented.`,
		Example: `  imagebuild node context trust 10.0.1.12 \
      sha256:5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef`,
	}
	var name string
	contextFlag(c, &name)
	return changeContexts(c, 2, func(path string, args []string) error {
		return nodeclient.Update(path, func(f *nodeclient.File) error {
			_, context, err := f.Select(name)
			if err != nil {
				return err
			}
			return context.Trust(args[0], args[1])
		})
	})
}
