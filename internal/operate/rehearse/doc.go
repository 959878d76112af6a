// Package rehearse tests a backup: it restores a snapshot to a temporary server, in which it can also open the backup for a
// command. It runs on an operator's machine, or in a scheduled job, which has the private key of a recipient and the
// server's binary. A node has neither.
package rehearse
