package pki

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/smallstep/pkcs7"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// CrossFolder lies beside a root CA. Its files contain the certificate that a company's CA has issued for the root's name
// and key, and the company's CAs up to its own root.
const CrossFolder = "company-ca"

// Cross is what the nodes add to their chains, so that clients which trust only the company's root can verify them. Nodes,
// logins and admins never trust the company's CA, and so do not depend on it.
type Cross struct {
	// Chain is the cross-certificate, followed by the company's intermediate CAs. It is empty without a [CrossFolder]. With
	// an error, only [Cross.OrInUse] sets it.
	Chain []*x509.Certificate
	// Err says why the folder cannot be used. The chains in use then stay as they are.
	Err error

	folder       string
	own, company *x509.Certificate // the two roots
}

// ReadCross reads the [CrossFolder] in the directory of a root CA. It needs no private key.
func ReadCross(dir string, root *x509.Certificate) Cross {
	folder := filepath.Join(dir, CrossFolder)
	delivered, err := readFolder(folder)
	if err != nil {
		return Cross{Err: err}
	}
	roots, _, _ := ReadCertificates(filepath.Join(dir, RootCertificateFile)) // The caller has read it.
	return newCross(folder, delivered, root, roots)
}

// newCross selects the chain for a root CA. It is empty if the company has signed only another of the cluster's roots.
func newCross(folder string, delivered []*x509.Certificate, root *x509.Certificate, roots []*x509.Certificate) Cross {
	none := Cross{folder: folder, own: root}
	if len(delivered) == 0 {
		return none
	}
	answer, err := findAnswer(delivered, root)
	isSigned := func(other *x509.Certificate) bool { return len(answersFor(other, delivered)) > 0 }
	if errors.Is(err, errNoAnswer) && slices.ContainsFunc(roots, isSigned) {
		return none
	}
	if err != nil {
		return none.refuse(err)
	}
	path, err := verifiedPath(answer, delivered)
	if err != nil {
		return none.refuse(err)
	}
	last := len(path) - 1
	return Cross{Chain: path[:last:last], folder: folder, own: root, company: path[last]}
}

func (c Cross) refuse(err error) Cross { return Cross{Err: fmt.Errorf("%s: %w", c.folder, err)} }

// OrInUse takes the company's part of a chain that is in use while the folder cannot be used, so that a signature which is
// due for another reason does not cut the clients off.
func (c Cross) OrInUse(chain []*x509.Certificate, root *x509.Certificate) Cross {
	if c.Err != nil && !errors.Is(c.Err, ErrCrossExpired) {
		_, c.Chain = certificates.CutCross(chain, []*x509.Certificate{root})
	}
	return c
}

// path returns the chain, with the company's root if that is known.
func (c Cross) path() []*x509.Certificate {
	if c.company == nil {
		return c.Chain
	}
	return append(c.Chain, c.company)
}

// For returns the same chain if its name constraints permit the names of nodes, and otherwise an error in its place. With
// any other name, clients would refuse the whole certificate, and the server would not renew it.
func (c Cross) For(names []string) Cross {
	for _, ca := range c.path() {
		if name := firstExcluded(ca, names); name != "" {
			return c.refuse(hints.With(fmt.Errorf("%s does not permit %.255q, because it is constrained to %s", describe(ca), name, describeConstraints(ca)),
				"add the name to "+ScopeFile+", and have a new request signed; or delete the folder, if no client depends on it: "+crossGuide))
		}
	}
	return c
}

// Difference says how a chain that is in use differs, as in "lacks the company's CA". It returns "" if nothing is to change.
func (c Cross) Difference(chain []*x509.Certificate) string {
	if c.own == nil {
		return ""
	}
	_, present := certificates.CutCross(chain, []*x509.Certificate{c.own})
	switch {
	case slices.EqualFunc(present, c.Chain, (*x509.Certificate).Equal):
		return ""
	case len(present) == 0:
		return "lacks the company's CA"
	case len(c.Chain) == 0:
		return "contains the company's CA, which was removed"
	}
	return "contains other certificates of the company's CA"
}

// Consequence returns what an admin should know before the nodes get the chain.
func (c Cross) Consequence() string {
	if len(c.Chain) == 0 {
		return "CLIENTS THAT TRUST ONLY THE COMPANY'S CA WILL FAIL, because " + c.folder + " contains no certificate for the root CA."
	}
	sentence := fmt.Sprintf("Clients that trust %q can verify the nodes until %s.", c.company.Subject, day(c.FirstToExpire().NotAfter))
	limitsDomains := func(ca *x509.Certificate) bool { return len(ca.PermittedDNSDomains) > 0 }
	if !slices.ContainsFunc(c.path(), limitsDomains) {
		sentence += " The company has set no name constraints, so the holders of the root CA's key can pose as ANY SERVER to these clients."
	}
	return sentence
}

// FirstToExpire returns the certificate with which the company's trust ends, or nil if the chain is empty.
func (c Cross) FirstToExpire() *x509.Certificate {
	if len(c.Chain) == 0 {
		return nil
	}
	return certificates.FirstToExpire(c.path())
}

// readFolder returns the certificates of all files that are not hidden. A missing folder is empty.
func readFolder(folder string) ([]*x509.Certificate, error) {
	entries, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, hints.With(err, "make it a folder, and put the files of the company's CA into it")
	}
	var all []*x509.Certificate
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		content, err := text.ReadFileUpTo(path, certificates.MaxSize)
		if err != nil {
			return nil, err
		}
		found, err := parseDelivery(content)
		if err != nil {
			return nil, hints.With(fmt.Errorf("%s: %w", path, err), "keep only certificates in the folder, as PEM, DER or PKCS #7")
		}
		all = append(all, found...)
	}
	return all, nil
}

// parseDelivery reads certificates as CAs deliver them. It ignores the labels of PEM blocks, because Active Directory
// Certificate Services calls a PKCS #7 container CERTIFICATE too.
func parseDelivery(content []byte) ([]*x509.Certificate, error) {
	blocks, err := certificates.Blocks(content)
	if err != nil {
		return nil, err
	}
	if len(blocks) == 0 {
		return parseBinary(content)
	}
	var all []*x509.Certificate
	for _, block := range blocks {
		found, err := parseBinary(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("line %d: the block %q: %w", block.Line, block.Type, err)
		}
		all = append(all, found...)
	}
	return all, nil
}

func parseBinary(der []byte) ([]*x509.Certificate, error) {
	if container, err := pkcs7.Parse(der); err == nil && len(container.Certificates) > 0 {
		return container.Certificates, nil
	}
	found, err := x509.ParseCertificates(der)
	if err != nil {
		return nil, fmt.Errorf("cannot read a certificate: %w", err)
	}
	if len(found) == 0 {
		return nil, errors.New("it is empty")
	}
	return found, nil
}
