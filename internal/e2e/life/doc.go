// Package life tests the life of a cluster on a rack, from imagebuild init to a restore on new machines. Its people run
// only the commands of the manual. The same story runs in containers, and as a slow test in QEMU.
package life
