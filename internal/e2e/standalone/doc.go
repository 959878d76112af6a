// Package standalone tests clusters without a directory, in containers and by the command line. One depends on no cloud and
// no other server. The other is started by hand, and later gets its certificates from itself.
package standalone
