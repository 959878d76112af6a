// Package clusterdir is the layer of a cluster's directory: its files, keys and users, and the connection to the cluster
// that it describes. The directory contains only formats that other commands read too.
//
//	scaffold     writes a new directory
//	keys         makes the directory's keys, and keeps them encrypted to its users
//	shares       keeps the encrypted key shares, and the dates of their proofs
//	credentials  gives one of those users a context and logins
//	bake         writes the Packer template, and keeps the image in step with it
//	backups      takes, fetches, rehearses and restores backups
//	worktree     asks git whether a fresh clone would be complete
//	inventory    parses the file that lists machines
//	derived      writes and compares the facts that follow from others
//	machines     writes and checks that file for the platforms outside the clouds
package clusterdir
