// Package load measures what a node's hardening costs its server, and tests that a node outlasts all the load that its
// server can take.
package load
