package main

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

type issueFlags struct {
	name, role, lifetime, from, request, output string
	logins                                      []string
	force                                       bool
}

func newIssueCommand() *cobra.Command {
	var f issueFlags
	c := &cobra.Command{
		Use:   "issue DIR --output FILE",
		Short: "Issue or renew the certificate of a person",
		Long: `issue writes a new key and its certificate into one file. With --name and --role, the certificate is for the operator's
API, and DIR contains the operators' CA. With --login, it is for logins to the server, and DIR contains the root CA.

If the file exists, issue renews it with the same name, role and lifetime. With --request, the file gets only a
certificate, and its renewals are for the same key. With --from or --force, issue makes a new certificate for an
operator, and renews nothing.

The nodes record an operator's name with each request. The role is one of these:

  reader     status, logs, support and probe
  fetcher    a reader who may also download backups and audit logs, which stay encrypted
  holder     a reader who may also fetch a key share, unseal, and approve a rekey
  operator   also snapshot, restart, reboot and reload
  admin      all of these, and recover and reset

To revoke an operator's certificate, add the serial number that issue prints to operator.revoked in node.hcl.`,
		Example: `  imagebuild certificate issue operators --name alice --role admin --output alice.pem
  imagebuild certificate issue ca --login alice.admins.example.net --output alice-login.pem
  imagebuild certificate issue operators --output alice.pem`,
		Args: oneCADirectory,
		RunE: f.run,
	}
	c.Flags().StringVar(&f.name, "name", "", "the `NAME` of the operator")
	c.Flags().StringVar(&f.role, "role", "", "the operator's `ROLE`: reader, fetcher, holder, operator or admin")
	commandline.Complete(c, "role", "reader", "fetcher", "holder", "operator", "admin")
	c.Flags().StringArrayVar(&f.logins, "login", nil, "a DNS `NAME` that a login of the server accepts; repeatable")
	c.Flags().StringVar(&f.lifetime, "lifetime", "", "the `DURATION` of validity; the default is 30d for an operator and 365d for a login")
	c.Flags().StringVar(&f.request, "request", "", "certify the key of the signing request in `FILE`")
	c.Flags().StringVarP(&f.output, "output", "o", "", "write or renew `FILE`")
	c.Flags().StringVar(&f.from, "from", "", "begin the lifetime at this `TIME` in RFC 3339, for a node whose clock is wrong")
	c.Flags().BoolVar(&f.force, "force", false, "replace the output if it exists")
	checkFlags(c, func(*cobra.Command, []string) error {
		_, err := f.order()
		return err
	})
	return c
}

// mayRenew reports whether an existing output is renewed.
func (f *issueFlags) mayRenew() bool { return !f.force && f.from == "" }

func (f *issueFlags) order() (o pki.Order, err error) {
	o.Path = f.output
	forOperator := f.name != "" || f.role != ""
	switch {
	case f.output == "":
		err = errors.New("--output is required")
	case !f.mayRenew() && (!forOperator || f.request != ""):
		err = errors.New("a new key and certificate for an operator require --name and --role, and exclude --request")
	case forOperator && len(f.logins) > 0:
		err = errors.New("--login excludes --name and --role, because the two certificates come from different CAs")
	case forOperator && (f.name == "" || f.role == ""):
		err = errors.New("--name and --role require each other")
	case forOperator:
		o.Person.Name = f.name
		o.Person.Role, err = operator.ParseRole(f.role)
	case len(f.logins) > 0:
		o.Person = pki.Person{Name: f.logins[0], Logins: f.logins}
	}
	var lifetimeErr error
	if f.lifetime != "" {
		o.Lifetime, lifetimeErr = parseLifetime(f.lifetime)
	}
	return o, errors.Join(err, lifetimeErr)
}

func (f *issueFlags) run(c *cobra.Command, args []string) error {
	order, err := f.order()
	if err != nil {
		return err
	}
	if f.request != "" {
		content, err := text.ReadFile(f.request)
		if err != nil {
			return err
		}
		order.Key, err = pki.ParseRequest(content)
		if err != nil {
			return fmt.Errorf("%s: %w", f.request, err)
		}
	}
	var cert *x509.Certificate
	var renewed bool
	if f.mayRenew() {
		cert, renewed, err = order.Fill(args[0])
	} else {
		cert, err = f.issueNew(c, args[0], order)
	}
	if err != nil {
		return err
	}
	verb := "Wrote"
	if renewed {
		verb = "Renewed"
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s %s for %s. It is valid until %s, and its serial number is %s.\n",
		verb, f.output, pki.PersonOf(cert), cert.NotAfter.Format(time.RFC3339), cert.SerialNumber.Text(16))
	return err
}

// issueNew writes an operator's key and certificate without reading the output first.
func (f *issueFlags) issueNew(c *cobra.Command, dir string, order pki.Order) (*x509.Certificate, error) {
	start, err := f.start()
	if err := errors.Join(err, f.checkOutput()); err != nil {
		return nil, &usageError{c.CommandPath(), err}
	}
	ca, err := pki.Load(dir)
	if err != nil {
		return nil, err
	}
	pair, err := pki.Issue(ca, order.Person.Name, order.Person.Role, start, cmp.Or(order.Lifetime, 30*24*time.Hour))
	if err != nil {
		return nil, err
	}
	cert, err := pair.Write(f.output, f.force)
	if errors.Is(err, fs.ErrExist) {
		return nil, hints.With(fmt.Errorf("%s exists already", f.output), "pass --force to renew the certificate")
	}
	return cert, err
}

func (f *issueFlags) start() (time.Time, error) {
	if f.from == "" {
		return time.Now(), nil
	}
	start, err := time.Parse(time.RFC3339, f.from)
	if err != nil {
		return start, fmt.Errorf("--from: %q is not a time such as 2026-01-31T12:00:00Z", f.from)
	}
	return start, nil
}

func (f *issueFlags) checkOutput() error {
	ofCAs := []string{pki.KeyFile, pki.CertificateFile, pki.RootKeyFile}
	if slices.Contains(ofCAs, filepath.Base(f.output)) {
		return errors.New("--output names a file of the CA")
	}
	if keyfile.HasDirectoryKey(f.output) {
		return errors.New("--output would lie in clear among the encrypted keys of a cluster")
	}
	return nil
}

func newCertificateRequestCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "request --key FILE --output FILE",
		Short: "Make a signing request for a key that you keep",
		Long: `request writes a signing request, which is not secret. It makes the key unless its file exists. Send the request to
the holder of the CA, who chooses the name and the role with "imagebuild certificate issue --request".

For the key of a cluster's root CA, the request is for your company's CA to sign, so that clients need to trust no new
root. See "imagebuild help company-ca".`,
		Example: `  imagebuild certificate request --key bob.key --output bob.csr
  imagebuild certificate request --key prod/keys/ca-key.pem.age --output prod.csr`,
		Args: noArguments,
	}
	key := c.Flags().String("key", "", "the `FILE` with your private key")
	output := c.Flags().StringP("output", "o", "", "write the request to `FILE`, which must not exist")
	checkFlags(c, func(*cobra.Command, []string) error {
		if *key == "" || *output == "" {
			return errors.New("--key and --output are required")
		}
		return nil
	})
	c.RunE = func(c *cobra.Command, _ []string) error {
		request, next, err := makeRequest(keyfile.Find(*key))
		if err != nil {
			return err
		}
		err = atomicfile.WriteFile(*output, request, 0o644, atomicfile.Exclusive)
		if errors.Is(err, fs.ErrExist) {
			return hints.With(fmt.Errorf("%s exists already", *output), "name another file")
		}
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "Wrote %s. %s\n", *output, next)
		return err
	}
	return c
}

// makeRequest returns a signing request, and what to do with it.
func makeRequest(keyPath string) (request []byte, next string, err error) {
	request, err = pki.CrossRequest(keyPath)
	if request != nil || err != nil {
		folder := filepath.Join(filepath.Dir(keyPath), pki.CrossFolder)
		return request, "Have your company's CA sign it as a subordinate CA, with its subject and its extensions. " +
			"Put the answer and the company's CAs, including the root, into the folder " + folder + ".", err
	}
	request, err = pki.Request(keyPath)
	return request, "Send it to the holder of the CA, and keep " + keyPath + ".", err
}
