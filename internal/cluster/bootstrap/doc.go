// Package bootstrap initialises a new cluster: `hostcheck bootstrap`. One node does it without an operator, and no secret leaves memory
// unencrypted. Progress is recorded on the node after each step, so that the next run resumes an interrupted one.
// docs/concepts/cluster.md#the-bootstrap documents the steps, and the state that a crash leaves at each.
package bootstrap
