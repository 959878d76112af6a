package node

import (
	"strings"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// Recovery says who can decrypt the recovery key of the encrypted data partitions, and where the key is delivered.
type Recovery struct {
	Recipients []string `hcl:"recipients" min:"1" format:"age key"`
	DeliverTo  []string `hcl:"deliver_to" min:"1" format:"delivery"`
}

// OnNode delivers the key to the node's own state partition, which is not encrypted.
const OnNode = "node"

func (r *Recovery) check(at *hclfile.Block) {
	checkUnique(at, "recipients", r.Recipients)
	checkUnique(at, "deliver_to", r.DeliverTo)
}

// delivery is [OnNode], or the https URL of a directory with a slash at its end.
func delivery(key, text string) (string, error) {
	switch u, err := fetch.ParseHTTPS(text); {
	case text == OnNode, err == nil && u.RawQuery == "" && strings.HasSuffix(u.Path, "/"):
		return text, nil
	case err == nil && u.RawQuery == "" && u.Path == "":
		return u.Scheme + "://" + u.Host + "/", nil
	}
	return invalid(`use "node", or https://HOST/PATH/ with a trailing slash and without user name and query; `+
		"the file name is appended", `%s: an entry is neither "node" nor the https URL of a directory`, key)
}
