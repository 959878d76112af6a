package node

import (
	"slices"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// BlockText returns the first block of a type in a node.hcl as it is written, or nil. It checks only the file's syntax.
func BlockText(name string, src []byte, blockType string) ([]byte, error) {
	body, src, err := hclfile.Syntax(name, src, Schema(ImageOf("vault", nil)))
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(body.Blocks, func(b *hclsyntax.Block) bool { return b.Type == blockType })
	if i < 0 {
		return nil, nil
	}
	return body.Blocks[i].Range().SliceBytes(src), nil
}
