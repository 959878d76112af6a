// Package goxpath leaves the XPath engine of Packer's WinRM client out of imagebuild. go.work explains why.
package goxpath

import (
	"errors"

	"github.com/ChrisTrenkamp/goxpath/tree"
)

// Opts are the options of a query.
type Opts struct{ NS map[string]string }

// XPathExec is a query.
type XPathExec struct{}

// MustParse ignores the query.
func MustParse(string) XPathExec { return XPathExec{} }

// ExecNode always fails.
func (XPathExec) ExecNode(tree.Node, ...func(*Opts)) (tree.NodeSet, error) {
	return nil, errors.ErrUnsupported
}
