// Package life tests clusters on a rack. The machines have the lab's BMC and run the real installer, and their nodes are
// containers. Each person has a clone of the directory.
package life
