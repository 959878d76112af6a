package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-secure-stdlib/parseutil"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

func newNodeCACommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "ca",
		Short: "Make the operators' CA, and issue certificates with it",
		Long: `Nodes accept the certificates of a CA that is only for operators, and is not the cluster's CA. These commands are a
minimal CA in a directory. docs/guides/operator-access.md shows how to use another CA instead.`,
		Example: `  imagebuild node ca create operators`,
		Args:    noArguments,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newCACreateCommand(), newCAIssueCommand())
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

func newCACreateCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "create DIR",
		Short: "Make the operators' CA",
		Long: `create writes the CA's certificate to DIR/` + pki.CertificateFile + `, and its key to DIR/` +
			pki.KeyFile + `.
It never replaces an existing CA.

Give the certificate to the nodes. Keep the key where you can reach it while the cluster is down, and so not in the
cluster itself. Whoever has the key can reset every node.`,
		Example: `  imagebuild node ca create operators --name "Operators of prod"`,
	}
	name := c.Flags().String("name", "Strongroom operators", "the common `NAME` of the CA")
	lifetime := c.Flags().String("lifetime", "3650d", "the `DURATION` for which the CA is valid")
	c.RunE = func(c *cobra.Command, args []string) error {
		valid, err := parseLifetime(*lifetime)
		if len(args) != 1 || args[0] == "" {
			err = errors.Join(err, errors.New("name one directory"))
		}
		if err != nil {
			return &usageError{c.CommandPath(), err}
		}
		cert, created, err := pki.Create(args[0], *name, time.Now().Add(valid))
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s the CA %q, which is valid until %s. Give %s to the nodes.\n",
			map[bool]string{true: "Created", false: "Kept"}[created], cert.Subject.CommonName,
			cert.NotAfter.Format(time.DateOnly), filepath.Join(args[0], pki.CertificateFile))
		return err
	}
	return c
}

func newCAIssueCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "issue DIR --name NAME --role ROLE --output FILE",
		Short: "Issue a certificate for an operator",
		Long: `issue makes a key and a certificate with the CA in DIR, and writes both into one file. The nodes record the name with
each request. The role is one of these:

  reader     status, logs, support and probe
  holder     also fetch a key share, unseal, and approve a rekey
  operator   also snapshot, restart, reboot and reload
  admin      also recover and reset

To revoke the certificate, add the serial number that this command prints to operator.revoked in node.hcl.`,
		Example: `  imagebuild node ca issue operators --name alice --role admin --lifetime 12h --output alice.pem`,
	}
	f := c.Flags()
	name := f.String("name", "", "the `NAME` of the person or the program")
	roleName := f.String("role", "", "the `ROLE`: reader, holder, operator or admin")
	commandline.Complete(c, "role", "reader", "holder", "operator", "admin")
	lifetime := f.String("lifetime", "30d", "the `DURATION` for which the certificate is valid")
	from := f.String("from", "", "begin the lifetime at this `TIME` in RFC 3339, for a node whose clock is wrong")
	output := f.StringP("output", "o", "", "write the certificate and the key to `FILE`")
	replace := f.Bool("force", false, "replace the output if it exists")
	commandline.Renamed(c, "replace", "force")
	c.RunE = func(c *cobra.Command, args []string) error {
		valid, lifetimeErr := parseLifetime(*lifetime)
		role, roleErr := operator.ParseRole(*roleName)
		start, mistakes := time.Now(), []error{lifetimeErr, roleErr}
		if *from != "" {
			var err error
			if start, err = time.Parse(time.RFC3339, *from); err != nil {
				mistakes = append(mistakes, fmt.Errorf("--from: %q is not a time such as 2026-01-31T12:00:00Z", *from))
			}
		}
		if len(args) != 1 || *name == "" || *output == "" {
			mistakes = append(mistakes, errors.New("the CA's directory, --name and --output are required"))
		}
		ofCAs := []string{pki.KeyFile, pki.CertificateFile, pki.RootKeyFile}
		if slices.Contains(ofCAs, filepath.Base(*output)) {
			mistakes = append(mistakes, errors.New("--output names a file of the CA"))
		}
		if keyfile.HasDirectoryKey(*output) {
			mistakes = append(mistakes, errors.New("--output would lie in clear among the encrypted keys of a cluster"))
		}
		if err := errors.Join(mistakes...); err != nil {
			return &usageError{c.CommandPath(), err}
		}
		ca, err := pki.Load(args[0])
		if err != nil {
			return err
		}
		pair, err := pki.Issue(ca, *name, role, start, valid)
		if err != nil {
			return err
		}
		cert, err := pair.Write(*output, *replace)
		if errors.Is(err, fs.ErrExist) {
			return hints.With(fmt.Errorf("%s exists already", *output), "pass --force to renew the certificate")
		} else if err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "Wrote %s for %q with the role %s. It is valid until %s, and its serial number is %s.\n",
			*output, *name, role, cert.NotAfter.Format(time.RFC3339), cert.SerialNumber.Text(16))
		return err
	}
	return c
}
