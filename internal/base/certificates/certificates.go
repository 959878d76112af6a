// Package certificates reads the PEM files that users bring: bundles joined with cat, exported by Windows, pasted into a form. Every block is read or
// is an error with its line, because a CA certificate that is lost without notice separates a node from its cluster on the day when the others
// get certificates of that CA.
package certificates

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Limits, the same at the bake and on a node.
const (
	MaxSize = 1 << 20     // of the certificates in PEM, as Encode writes them: five times Mozilla's
	MaxFile = 4 * MaxSize // of a file with text between them
)

// Block is a PEM block and the line at which it begins.
type Block struct {
	pem.Block
	Line int
}

// marker is the begin or the end of a PEM block, also a damaged one. Text around blocks has none.
var marker = regexp.MustCompile(`(?i)-*(BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY|CRL|REQUEST|PKCS7|PARAMETERS)\b[A-Z ]*-*`)

// Parse reads a file of certificates, at least one. Text between them is ignored; other PEM blocks, such as a private key, are errors.
func Parse(b []byte) ([]*x509.Certificate, error) {
	blocks, err := Blocks(b)
	if err != nil {
		return nil, err
	}
	if len(blocks) == 0 {
		if _, err := x509.ParseCertificates(b); err == nil && len(b) > 0 {
			return nil, hints.With(errors.New("the certificate is in DER, not in PEM"), "openssl x509 -inform der -in FILE")
		}
		return nil, errors.New("no PEM certificate found (-----BEGIN CERTIFICATE-----)")
	}
	certs := make([]*x509.Certificate, len(blocks))
	for i, block := range blocks {
		switch block.Type {
		case "CERTIFICATE":
		case "TRUSTED CERTIFICATE":
			return nil, hints.With(fmt.Errorf("line %d: certificate in OpenSSL's own format (%s)", block.Line, block.Type), "openssl x509 -in FILE writes the common one")
		case "PKCS7":
			return nil, hints.With(fmt.Errorf("line %d: certificates in a PKCS #7 container", block.Line), "openssl pkcs7 -print_certs -in FILE")
		default:
			return nil, fmt.Errorf("line %d: PEM block %q: only certificates are allowed", block.Line, block.Type)
		}
		if certs[i], err = x509.ParseCertificate(block.Bytes); err != nil {
			return nil, fmt.Errorf("line %d: certificate %d: %w", block.Line, i+1, err)
		}
	}
	if size := len(Encode(certs)); size > MaxSize {
		return nil, hints.With(fmt.Errorf("the certificates are %d bytes, the maximum is %d", size, MaxSize), "keep the CA certificates that the servers use")
	}
	return certs, nil
}

// Encode writes certificates as PEM, without text between them.
func Encode(certs []*x509.Certificate) []byte {
	var out bytes.Buffer
	for _, cert := range certs {
		out.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}))
	}
	return out.Bytes()
}

// Pool returns the certificates of a file that Parse has accepted before. If the file is damaged since, the pool is empty and trusts nobody.
func Pool(b []byte) *x509.CertPool {
	pool := x509.NewCertPool()
	if certs, err := Parse(b); err == nil {
		pool.AppendCertsFromPEM(Encode(certs)) // keeps them in DER, which needs a tenth of the memory
	}
	return pool
}

// Blocks reads all PEM blocks of a file. Unlike pem.Decode, it does not skip one that it cannot read. It reads blocks that share a line, as after
// `cat` of files without a line break at the end, and indented ones. Errors do not quote the content.
func Blocks(b []byte) ([]Block, error) {
	if len(b) > MaxFile {
		return nil, fmt.Errorf("the file is %d bytes, the maximum is %d", len(b), MaxFile)
	}
	if content, err := text.UTF8(b); err == nil {
		b = content
	} else if !bytes.Contains(b, []byte("-----BEGIN ")) { // text around the blocks may be in any encoding
		return nil, nil // binary: the caller knows other formats
	}
	var blocks []Block
	line, counted := 1, 0
	lineOf := func(at int) int {
		line += bytes.Count(b[counted:at], []byte("\n"))
		counted = at
		return line
	}
	for rest := b; ; {
		found := marker.FindSubmatchIndex(rest)
		if found == nil {
			return blocks, nil
		}
		offset := len(b) - len(rest)
		if inProse(b, offset+found[0], offset+found[1]) {
			rest = rest[found[1]:]
			continue
		}
		begin := lineOf(offset + found[0])
		label, ok := strings.CutPrefix(string(rest[found[0]:found[1]]), "-----BEGIN ")
		label, complete := strings.CutSuffix(label, "-----")
		if !ok || !complete {
			return nil, hints.With(fmt.Errorf("line %d: a PEM block begins or ends here, and the other end is missing or damaged", begin), "copy the whole file again")
		}
		if strings.HasPrefix(label, "PGP ") {
			return nil, fmt.Errorf("line %d: an OpenPGP key, want PEM", begin)
		}
		rest = rest[found[1]:]
		end := []byte("-----END " + label + "-----")
		next := marker.FindIndex(rest)
		if next == nil || !bytes.HasPrefix(rest[next[0]:], end) {
			return nil, hints.With(fmt.Errorf("line %d: the PEM block %q has no end", begin, label), "copy the whole file again")
		}
		block := decode(label, rest[:next[0]])
		if block == nil {
			return nil, damaged(begin, label, rest[:next[0]])
		}
		blocks = append(blocks, Block{*block, begin})
		rest = rest[next[0]+len(end):]
	}
}

// inProse reports whether a match of marker belongs to the text around the blocks: to a sentence, or to a block that is commented out with #.
func inProse(b []byte, from, to int) bool {
	const longestLine = 200 // bounds the search in a file without line breaks
	found, before := b[from:to], b[max(0, from-longestLine):from]
	before = bytes.TrimSpace(before[bytes.LastIndexByte(before, '\n')+1:])
	if bytes.HasPrefix(before, []byte("#")) {
		return len(bytes.Trim(before, "# \t")) == 0 || !bytes.HasPrefix(found, []byte("-----"))
	}
	return !bytes.Contains(found, []byte("-")) && !bytes.Equal(found, bytes.ToUpper(found))
}

// decode reads the text between the two markers.
func decode(label string, body []byte) *pem.Block {
	var one bytes.Buffer
	fmt.Fprintf(&one, "-----BEGIN %s-----\n", label)
	for line := range bytes.Lines(bytes.TrimSpace(body)) {
		one.Write(bytes.TrimSpace(line))
		one.WriteByte('\n')
	}
	fmt.Fprintf(&one, "-----END %s-----\n", label)
	block, _ := pem.Decode(one.Bytes())
	return block
}

func damaged(line int, label string, body []byte) error {
	err := fmt.Errorf("line %d: the PEM block %q is damaged", line, label)
	if bytes.Contains(body, []byte(`\n`)) {
		return hints.With(err, `its line breaks are written as \n: printf '%b' writes them as line breaks`)
	}
	return hints.With(err, "copy the whole file again")
}
