// Package moving tests the two procedures that change a running cluster as a whole: the move of hand-built servers onto
// nodes, and the change of the seal. The nodes run the real units, hostcheck and server in the namespaces of package
// world, and a client writes all the time. The tests have the tag slow.
package moving
