package node

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"

	"github.com/strongroom/strongroom/internal/base/text"
)

// Digest identifies the text of a node.hcl, so that a rollout can tell which nodes have an outdated one. It ignores what editors, shells and
// metadata services change on the way: the encoding, the line ends, and white space at the beginning and the end.
func Digest(content []byte) string {
	if decoded, err := text.UTF8(content); err == nil {
		content = decoded
	}
	sum := sha256.Sum256(bytes.TrimSpace(bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))))
	return hex.EncodeToString(sum[:])
}
