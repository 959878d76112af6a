package machines

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
)

// adjustment is for [inventory.Inventory.Adjust].
func adjustment(p purpose, isCopy bool) func([]byte) []byte {
	return func(nodeHCL []byte) []byte {
		if isCopy {
			nodeHCL = isolate(nodeHCL)
		}
		switch p {
		case toJoin:
			return withoutBootstrap(nodeHCL)
		case toRestore:
			return forRestore(nodeHCL)
		}
		return nodeHCL
	}
}

// withoutBootstrap returns the node.hcl of a machine that must never initialise a cluster.
func withoutBootstrap(nodeHCL []byte) []byte {
	return edit(nodeHCL, func(body *hclwrite.Body) bool {
		return body.RemoveBlock(body.FirstMatchingBlock("bootstrap", nil))
	})
}

// forRestore also admits the operators to the uninitialised server, because a restore initialises it from outside.
func forRestore(nodeHCL []byte) []byte {
	return edit(withoutBootstrap(nodeHCL), func(body *hclwrite.Body) bool {
		firewall := body.FirstMatchingBlock("firewall", nil)
		return firewall != nil && firewall.Body().RemoveAttribute("hide_uninitialised") != nil
	})
}

// edit keeps the text, and with it the digest, unless change reports that it has changed something.
func edit(content []byte, change func(*hclwrite.Body) bool) []byte {
	rest, putBack := setServerAside(content)
	file, diagnostics := hclwrite.ParseConfig(rest, "node.hcl", hcl.InitialPos)
	if diagnostics.HasErrors() || !change(file.Body()) {
		return content
	}
	return putBack(file.Bytes())
}
