package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/pki/certify"
)

type signFlags struct {
	nodeTarget
	signer      certify.Signer
	keys, names []string
	serials     []string
	timeout     time.Duration
}

func newCertificateSignCommand() *cobra.Command {
	var f signFlags
	c := &cobra.Command{
		Use:   "sign DIR",
		Short: "Sign what the nodes and the cluster need from the root CA",
		Long: `sign uses the root CA for each node whose certificate is missing, has expired or is about to expire. It also
signs the intermediate CA at which the nodes renew, and replaces it in its last year. It refuses names that are not in
CA/node-names.txt. You can run it at any time, interrupt it, and run it again.

The folder CA defaults to DIR/keys. sign requires the role operator, and needs no token.

A node that has never had a certificate must prove who it is. Pass the serial number of its machine or its board with
--serial. sign then waits for these machines, and signs nothing if a new node states another number. Take the numbers
from labels or BMCs, and keep them from strangers: see "imagebuild help pxe-trust". Alternatively, pass at least the
first 24 digits of the key on the node's console with --trust.`,
		Example: `  imagebuild certificate sign prod
  imagebuild certificate sign ca --serial CZ2D1A07XK,CZ2D1A09PB,CZ2D1A0B4M
  imagebuild certificate sign ca --node node-4.vault.example.net --trust 5f1c0d6b8e2a47c3915b7d04`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 && clusterOf(c).dir != "" {
				return nil
			}
			return oneCADirectory(c, args)
		},
		RunE: f.run,
	}
	f.register(c)
	c.Flags().StringSliceVar(&f.keys, "trust", nil, "accept the new node whose console shows this `KEY`; repeatable")
	c.Flags().StringSliceVar(&f.serials, "serial", nil, "accept the new node whose machine has this serial `NUMBER`; repeatable")
	c.Flags().StringSliceVar(&f.names, "add-name", nil, "add a `NAME` or an address that node.hcl does not contain yet; repeatable")
	c.Flags().String("mount", "cert", "`PATH` of the cert auth method, as in the auth block of node.hcl")
	c.Flags().StringVar(&f.signer.Address, "address", "", "reach the server's API at this `URL`, and not at a node's host")
	commandline.Timeout(c, &f.timeout, 5*time.Minute, "wait this `TIME` for the machines of --serial, and for the cluster to start")
	checkFlags(c, f.check)
	onCluster(c, clusterUse{arguments: "[CA]", fallback: withArgument(toContext)})
	return commandline.Changes(c, commandline.Change{
		What: "the certificates of nodes and the cluster's intermediate CA, where they are missing or expire",
	})
}

func (f *signFlags) check(*cobra.Command, []string) (err error) {
	if len(f.names) > 0 && len(f.named) == 0 && !f.all {
		return errors.New("--add-name requires --node or --all")
	}
	if address := f.signer.Address; address != "" && !strings.HasPrefix(address, "https://") {
		return errors.New("--address must begin with https://")
	}
	f.serials, err = certify.ParseSerials(f.serials)
	if err != nil {
		return fmt.Errorf("--serial: %w", err)
	}
	return nil
}

func (f *signFlags) run(c *cobra.Command, args []string) error {
	session, err := f.session(c)
	if err != nil {
		return err
	}
	for _, key := range f.keys {
		if err := session.ExpectKey(key); err != nil {
			return &usageError{c.CommandPath(), fmt.Errorf("--trust: %w", err)}
		}
	}
	f.signer.Say = func(sentence string) { fmt.Fprintln(c.OutOrStdout(), withNames(c, sentence)) }
	f.signer.Mount = clusterOf(c).authMount()
	f.signer.Root, err = pki.OpenRoot(argumentOr(args, clusterOf(c).dir.Path(clusterdir.KeysDir)))
	if err != nil {
		return err
	}
	if err := f.recognise(c, session); err != nil {
		return err
	}
	nodes, err := f.nodes(c, operator.RequestCertificate)
	if err != nil {
		return err
	}
	members, err := f.withAllKnown(c, nodes)
	if err != nil {
		return err
	}
	plan, err := f.signer.Plan(c.Context(), certify.Selection{Nodes: nodes, Members: members, ExtraNames: f.names})
	if err != nil {
		return err
	}
	if plan.Cross.Err != nil {
		plan.Failures = append(plan.Failures, plan.Cross.Err)
	}
	if len(plan.Steps) == 0 {
		return reportNothingToSign(c, plan)
	}
	if err := confirmSigning(c, plan); err != nil {
		return err
	}
	return f.signer.Apply(c.Context(), plan, f.timeout)
}

// recognise looks for the serial numbers among the named nodes, or else among those of the context.
func (f *signFlags) recognise(c *cobra.Command, session *nodeclient.Session) error {
	if len(f.serials) == 0 {
		return nil
	}
	addresses := f.named
	if len(addresses) == 0 {
		addresses = session.Addresses()
	}
	nodes, err := session.Nodes(addresses...)
	if err != nil {
		return err
	}
	return f.signer.Recognise(c.Context(), session, nodes, f.serials, f.timeout)
}

func reportNothingToSign(c *cobra.Command, plan certify.Plan) error {
	for _, warning := range plan.Warnings {
		printErrLine(c, "imagebuild: "+warning)
	}
	if len(plan.Failures) > 0 {
		return errors.Join(plan.Failures...)
	}
	_, err := fmt.Fprintln(c.OutOrStdout(), "There is nothing to sign.")
	return err
}

// confirmSigning fails a dry run if something could not be examined.
func confirmSigning(c *cobra.Command, plan certify.Plan) error {
	shown := commandline.Plan{Steps: plan.Steps, Warnings: plan.Warnings, Record: c.ErrOrStderr()}
	for _, failure := range plan.Failures {
		shown.Warn("Left out: %s", page.Printable(operator.ErrorOf(failure).Message))
	}
	err := commandline.ConfirmPlan(c, shown)
	if errors.Is(err, commandline.ErrPreviewed) && len(plan.Failures) > 0 {
		return errors.Join(plan.Failures...)
	}
	return err
}

func newCertificateRenewCommand() *cobra.Command {
	var f changeFlags
	c := &cobra.Command{
		Use:   "renew",
		Short: "Have nodes renew their certificates in the cluster now",
		Long: `Nodes renew their certificates by themselves. renew has them do it now, which shows that it works. It stops at the
first node that fails. It does not need the root CA, restarts no server, and requires the role operator.`,
		Example: `  imagebuild certificate renew --all`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := f.nodes(c, operator.RenewCertificate)
			if err != nil {
				return err
			}
			var plan commandline.Plan
			for _, n := range nodes {
				plan.Step("Have %s renew its certificate.", n.Address)
			}
			if err := commandline.ConfirmPlan(c, plan); err != nil {
				return err
			}
			return f.print(c, certify.Renew(c.Context(), nodes))
		},
	}
	f.register(c)
	f.requireSelection(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: "the certificates of nodes: renews them"})
}
