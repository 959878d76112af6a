// Package operate is the layer that acts on a running cluster from a workstation. hostcheck links none of it.
//
//	client     reaches nodes through the operator's API, whose protocol is in agent/operator
//	authority  issues the operators' certificates
//	procedure  restarts, reloads, resets, upgrades and recovers nodes
//	bundle     collects a support bundle
//	remote     reaches a cluster through the server's own API
//	rollout    brings all members to a new image, one at a time
//	slotimage  reads an image for an upgrade in place
//	restore    restores a backup, and rehearse tries that in a temporary server
//	adopt      translates a hand-built server's configuration into node.hcl
//	appraise   verifies a node's TPM attestation
//	fleet      shows all nodes on one page
package operate
