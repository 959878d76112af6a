package configsig

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
)

// commentPrefix begins the last line of a node.hcl that contains its own voucher. Release 0.3.0 knew no vouchers, but
// kept that comment for the image that it was upgraded to.
const commentPrefix = "\n# An admin has signed the lines above: "

// Detach separates such a node.hcl from its voucher. The voucher is nil unless it is the last line.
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
