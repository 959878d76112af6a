package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
)

func newNodeReloadCommand() *cobra.Command {
	var f changeFlags
	var file string
	var credentials, removed []string
	var p nodeops.Reload
	c := &cobra.Command{
		Use:   "reload",
		Short: "Apply a changed node.hcl or credential, and take it back if the node fails",
		Long: `reload has a node read node.hcl from its source again, with all certificates and secrets that it refers to. The node
restarts its server only if the server's configuration has changed, and then as "imagebuild node restart" does.

The change is on trial until new connections have proven it: from this client, from the other members, and from the
node to its destinations. If one of them is worse than before, if the file is invalid, or if the server does not serve
again, the node returns to the previous node.hcl and certificates, and the command stops. The node also returns if the
command is interrupted. A certificate that the new file revokes stays revoked.

A systemd credential cannot change while the machine runs, and on some clouds user data cannot either. For these an
admin can send the file with --node-config. The node then uses it at every boot, until the content of the source changes.

An admin changes credentials in the same trial. The node keeps them on its disk until their source changes. The result
names each value that the node could not try.`,
		Example: `  imagebuild node reload --all
  imagebuild node reload --all --node-config node.hcl
  imagebuild node reload --all --from-source
  imagebuild node reload --all --credential strongroom.seal.token=token.txt`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if c.Flags().Changed("node-config") {
				if p.Content, err = nodeops.ReadNodeConfig(file); err != nil {
					return err
				}
			}
			if err := readCredentialChanges(&p.Credentials, credentials, removed); err != nil {
				return err
			}
			nodes, err := f.nodes(c, operator.Reload)
			if err != nil {
				return err
			}
			if err := f.confirmReload(c, nodes, file, p); err != nil {
				return err
			}
			p.RiskQuorum = f.riskQuorum
			changes, err := f.runner(c).Reload(c.Context(), nodes, p)
			if err != nil {
				return err
			}
			return f.print(c, changes)
		},
	}
	f.register(c)
	f.registerTimeout(c)
	f.registerRisk(c)
	c.Flags().StringVar(&file, "node-config", "", "send the node.hcl in `FILE`; requires the role admin")
	c.Flags().BoolVar(&p.Forget, "from-source", false, "discard a node.hcl that was sent, and read the source again; requires the role admin")
	c.Flags().BoolVar(&p.NoProof, "no-proof", false, "keep a change that breaks new connections; requires the role admin")
	c.Flags().StringArrayVar(&credentials, "credential", nil,
		"change or add the credential `NAME=FILE`, or those in a directory; can be repeated; requires the role admin")
	c.Flags().StringArrayVar(&removed, "remove-credential", nil, "remove the credential `NAME`; can be repeated; requires the role admin")
	c.Flags().StringArrayVar(&p.Credentials.Restore, "restore-credential", nil,
		"use the source's value of the credential `NAME` again; can be repeated; requires the role admin")
	c.Flags().BoolVar(&p.Credentials.AllowUnencrypted, "allow-unencrypted", false, "let a node without encrypted data keep a secret on its disk")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		if c.Flags().Changed("node-config") && p.Forget {
			return errors.New("--node-config and --from-source are mutually exclusive")
		}
		return nil
	})
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{
		What: "the selected nodes: applies their node.hcl, and may restart their servers",
	})
}

func (f *changeFlags) confirmReload(c *cobra.Command, nodes []*nodeclient.Node, file string, p nodeops.Reload) error {
	action := "Reload node.hcl on"
	switch {
	case p.Content != nil:
		action = "Apply " + file + " as the node.hcl of"
	case p.Forget:
		action = "Discard the node.hcl that was sent, and read the source again, on"
	}
	warnings := []string{"A server restarts if its configuration has changed."}
	for _, name := range p.Credentials.Values.Names() {
		if len(p.Credentials.Values[name]) == 0 {
			warnings = append(warnings, "The credential "+name+" is removed.")
		} else {
			warnings = append(warnings, "The credential "+name+" gets a new value.")
		}
	}
	for _, name := range p.Credentials.Restore {
		warnings = append(warnings, "The credential "+name+" gets the source's value again.")
	}
	if p.NoProof {
		warnings = append(warnings, "With --no-proof a node keeps the change even if nobody can connect to it afterwards.")
	}
	return f.confirm(c, nodes, action, warnings...)
}

// readCredentialChanges fills in the values of a request, and checks it.
func readCredentialChanges(request *credential.Request, arguments, removed []string) error {
	values, _, err := seed.ReadCredentials(arguments)
	if err != nil {
		return err
	}
	for _, name := range removed {
		if values[name] != nil {
			return fmt.Errorf("the credential %s is given twice", name)
		}
		values[name] = nil
	}
	request.Values = values
	return request.Check(seed.Credentials())
}
