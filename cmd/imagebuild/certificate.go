package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-secure-stdlib/parseutil"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/operate/pki"
)

func newCertificateCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "certificate",
		Short: "Make a cluster's CAs, and sign the certificates of its nodes and people",
		Long: `certificate keeps the root CA of a cluster in a directory. A node with the issuer "cluster" makes its own key, gets
its first certificate from that CA, and then renews it in the cluster. See "imagebuild help certificates".`,
		Example: `  imagebuild certificate create-ca ca --nodes vault.example.net
  imagebuild certificate sign ca`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newCreateRootCommand(), newCreateOperatorCACommand(), newCertificateSignCommand(), newCertificateRenewCommand(),
		newIssueCommand(), newCertificateRequestCommand())
	return c
}

func oneCADirectory(c *cobra.Command, args []string) error {
	if len(args) != 1 || args[0] == "" {
		return &usageError{c.CommandPath(), errors.New("name the directory of the CA")}
	}
	return nil
}

func newCreateRootCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "create-ca DIR --nodes DOMAIN",
		Short: "Make the root CA of a cluster",
		Long: `create-ca writes the CA's certificate to DIR/ca.pem, its key to DIR/ca-key.pem, and the domains and networks that
nodes may be certified for to DIR/node-names.txt. It keeps a CA that exists there, also one that OpenSSL has made,
and renews it with the same key if it has expired.

Keep the names of people outside the nodes' domains. Whoever has the key can log in as an administrator, so store it
offline while you do not need it. With --logins, a new CA gets name constraints, so it can certify no other domains.`,
		Example: `  imagebuild certificate create-ca ca --nodes vault.example.net --nodes 10.0.1.0/24 --logins admins.example.net`,
		Args:    oneCADirectory,
	}
	nodes := c.Flags().StringArray("nodes", nil, "a `DOMAIN` or a network of the nodes and their load balancer; repeatable")
	logins := c.Flags().StringArray("logins", nil, "a `DOMAIN` of people's logins, to which and to --nodes the CA is constrained; repeatable")
	name := c.Flags().String("name", "Strongroom root CA", "the common `NAME` of the CA")
	lifetime := c.Flags().String("lifetime", "3650d", "the `DURATION` for which the CA is valid")
	var valid time.Duration
	var scope pki.Scope
	checkFlags(c, func(*cobra.Command, []string) (err error) {
		valid, err = parseLifetime(*lifetime)
		for _, entry := range *nodes {
			err = errors.Join(err, scope.Add(entry))
		}
		if err == nil && len(scope.Domains) == 0 {
			err = errors.New("--nodes must name at least one domain, such as vault.example.net")
		}
		return err
	})
	c.RunE = func(c *cobra.Command, args []string) error {
		root, created, err := pki.CreateRoot(args[0], *name, scope, time.Now().Add(valid), *logins...)
		if err != nil {
			return err
		}
		isConstrained := len(root.Certificate.PermittedDNSDomains) > 0
		if !isConstrained && (created || len(*logins) > 0) {
			printErrLine(c, "imagebuild: warning: the CA can certify any name; only a new CA that is made with --logins has name constraints")
		}
		verb := "Kept"
		if created {
			verb = "Created"
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s the CA %q for nodes in %s. It is valid until %s. Give %s to the nodes.\n",
			verb, root.Certificate.Subject.CommonName, root.Nodes, root.Certificate.NotAfter.Format(time.DateOnly),
			filepath.Join(args[0], pki.RootCertificateFile))
		return err
	}
	return c
}

func parseLifetime(text string) (time.Duration, error) {
	lifetime, err := parseutil.ParseDurationSecond(text)
	// A number without a unit would be seconds, which nobody means.
	if err != nil || lifetime <= 0 || lifetime > 100*365*24*time.Hour || text[len(text)-1] <= '9' {
		return 0, fmt.Errorf("--lifetime: %q is not a duration such as 12h or 30d", text)
	}
	return lifetime, nil
}

func newCreateOperatorCACommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "create-operator-ca DIR",
		Short: "Make the operators' CA",
		Long: `Nodes accept operators by the certificates of a separate CA. "imagebuild help operator-access" shows how to use your own.

create-operator-ca writes the CA's certificate to DIR/` + pki.CertificateFile + `, and its key to DIR/` +
			pki.KeyFile + `.
It never replaces an existing CA, but renews one that has expired.

Give the certificate to the nodes. Keep the key where you can reach it while the cluster is down, and so not in the
cluster itself. Whoever has the key can reset every node.`,
		Example: `  imagebuild certificate create-operator-ca operators --name "Operators of prod"`,
		Args:    oneCADirectory,
	}
	name := c.Flags().String("name", "Strongroom operators", "the common `NAME` of the CA")
	lifetime := c.Flags().String("lifetime", "3650d", "the `DURATION` for which the CA is valid")
	c.RunE = func(c *cobra.Command, args []string) error {
		valid, err := parseLifetime(*lifetime)
		if err != nil {
			return &usageError{c.CommandPath(), err}
		}
		cert, created, err := pki.Create(args[0], *name, time.Now().Add(valid))
		if err != nil {
			return err
		}
		verb := "Kept"
		if created {
			verb = "Created"
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s the CA %q, which is valid until %s. Give %s to the nodes.\n",
			verb, cert.Subject.CommonName,
			cert.NotAfter.Format(time.DateOnly), filepath.Join(args[0], pki.CertificateFile))
		return err
	}
	return c
}
