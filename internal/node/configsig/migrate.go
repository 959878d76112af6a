package configsig

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
)

// commentPrefix begins the last line of a node.hcl that contains its own voucher.
const commentPrefix = "\n# An admin has signed the lines above: "

// Attach returns a node.hcl with its voucher as a comment at the end. A node of an earlier release knows no vouchers,
// but keeps that comment for the image that it is upgraded to.
func (v *Voucher) Attach(document []byte) ([]byte, error) {
	encoded, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(nil, "%s%s%s\n", document, commentPrefix, base64.StdEncoding.EncodeToString(encoded)), nil
}

// Detach reverses [Voucher.Attach]. The voucher is nil unless it is the last line.
func Detach(signed []byte) (document []byte, v *Voucher) {
	at := bytes.LastIndex(signed, []byte(commentPrefix))
	if at < 0 {
		return signed, nil
	}
	line := bytes.TrimSuffix(signed[at+len(commentPrefix):], []byte("\n"))
	if bytes.ContainsAny(line, "\r\n") { // The decoder would skip them, and the signature does not cover further lines.
		return signed, nil
	}
	encoded, err := base64.StdEncoding.AppendDecode(nil, line)
	if err != nil || json.Unmarshal(encoded, &v) != nil {
		return signed, nil
	}
	return signed[:at], v
}
