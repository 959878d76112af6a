// Package operate is the layer that acts on a running cluster from a workstation. Each operation exists once, and both its
// command and up call it. hostcheck links none of it.
//
//	nodeclient   reaches nodes through the operator's API, whose protocol is in agent/operator
//	vaultclient  reaches a cluster through the server's own API
//	redfish      reaches a machine through its BMC
//	removal      removes a member, or refuses to
//	rollout      brings all members to a new image, one at a time
//	nodeops      restarts, reloads, resets, upgrades and recovers nodes
//	holder       fetches key shares, unseals, rekeys and generates a root token
//	pki          keeps the CAs, and signs certificates
//	backupfetch  downloads backups
//	restore      restores a backup, and rehearse tries that in a temporary server
//	attestation  decides whether a node is trusted, and appraise verifies its TPM's evidence
//	adopt        translates a hand-built server's configuration into node.hcl
//	bundle       collects a support bundle
//	fleet        shows all nodes on one page
package operate
