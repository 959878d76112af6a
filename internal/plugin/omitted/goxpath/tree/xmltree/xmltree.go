// Package xmltree leaves the tables of all character sets out of imagebuild.
package xmltree

import (
	"errors"
	"io"

	"github.com/ChrisTrenkamp/goxpath/tree"
)

// ParseXML always fails.
func ParseXML(io.Reader) (tree.Node, error) { return nil, errors.ErrUnsupported }
