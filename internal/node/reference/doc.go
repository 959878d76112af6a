// Package reference reads the secrets and certificates that node.hcl refers to. A [Reference] is the location of a
// value. A [Reader] reads the value, checks it, and converts it to the form that the server expects. No error contains
// a value.
package reference
