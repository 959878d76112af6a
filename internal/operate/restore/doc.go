// Package restore restores an archive into a running cluster, from an operator's machine. It finds the active node, checks the target, decrypts the
// archive while it uploads it, and waits until the cluster serves the restored data. docs/emergencies/restore.md is for operators.
//
// The server unpacks the whole upload and checks it before it changes anything. So a restore that ends before the last bytes are sent has no effect,
// and those bytes are sent only after every check has passed.
package restore
