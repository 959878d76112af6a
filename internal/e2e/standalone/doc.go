// Package standalone tests the life of a cluster that depends on no cloud and no other server, in containers and by the
// command line.
package standalone
