// Package e2e contains the suites that cross packages. They test the product as a whole, and nothing imports them.
//
//	boot        nodes and clusters in QEMU
//	clusters    clusters with special listeners and issuers
//	faults      seeded failures of members, networks and stores
//	mistakes    seeded mistakes of operators
//	modules     the Terraform modules
//	moving      the move of a hand-built cluster onto nodes, and changes of the seal
//	operations  the operations of the operator's API
package e2e
