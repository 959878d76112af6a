// Package snapshot backs up a cluster. It streams a Raft snapshot from the active node, verifies and encrypts it on the way, writes it to
// sinks, and reads it back from each. Only then the archive gets a manifest and counts as a backup. docs/operate/backups.md is for operators.
package snapshot
