package source

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

// checkFormat recognizes files of other tools, because clouds have one field for all user data, and the syntax errors of the HCL parser
// would not help.
func checkFormat(d Document) error {
	content := d.Content
	first, _, _ := bytes.Cut(content, []byte("\n"))
	begins := func(s string) bool {
		return len(content) >= len(s) && strings.EqualFold(string(content[:len(s)]), s)
	}
	var what, hint string
	switch {
	case begins("#cloud-config"), begins("#cloud-boothook"), begins("#include"), begins("#part-handler"), begins("## template:"):
		what, hint = fmt.Sprintf("it is user data for cloud-init (%q)", trimmed(first)), "the image does not have cloud-init: set the user data to the text of node.hcl"
	case begins("#!"):
		what, hint = fmt.Sprintf("it is a script (%q)", trimmed(first)), "the image does not run scripts: set the user data to the text of node.hcl"
	case begins("content-type:"), begins("mime-version:"):
		what, hint = "it is a MIME message for cloud-init", "set the user data to the text of node.hcl, without MIME parts"
	case bytes.HasPrefix(content, []byte("\x1f\x8b")):
		what, hint = "it is compressed with gzip", "pass it uncompressed"
	case begins("{"):
		what, hint = "it is JSON", "write it in HCL; the image does not have Ignition"
	case begins("<!doctype"), begins("<html"), begins("<?xml"):
		what, hint = "it is an HTML page", "use the URL of the file itself"
	case begins("-----begin"):
		what, hint = "it is PEM", "pass certificates and keys as the credentials "+node.CredentialCert+", "+node.CredentialKey+" and "+node.CredentialCA
	case isBase64(content):
		what, hint = "it is base64", "encode it once less"
	default:
		return nil
	}
	return hints.With(fmt.Errorf("%s is not a node.hcl: %s", d.Source, what), hint)
}

// isBase64 excludes text with braces, because every node.hcl has blocks.
func isBase64(content []byte) bool {
	if bytes.ContainsAny(content, "{}") || len(content) < 32 {
		return false
	}
	_, err := base64.StdEncoding.DecodeString(string(bytes.TrimSpace(content)))
	return err == nil
}

func trimmed(line []byte) []byte {
	line = bytes.TrimSpace(line)
	return line[:min(len(line), 40)]
}
