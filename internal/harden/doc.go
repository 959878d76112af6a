// Package harden hardens an installed machine to a baseline over a connection of the caller. It does not depend on Packer.
//
// It works in two phases, so that it does not lose its own connection. Packages, programs, files and kernel arguments are installed immediately. What the
// connection depends on, such as sshd and the build user, is removed by a unit that runs at the shutdown. Before that unit is armed, the shutdown is
// rehearsed on an overlay of the disks in memory, and hostcheck verifies the result.
//
// Its layer also contains answerfile, which writes the files for a distribution's own installer, and overlayfile, which
// writes the hardening as a signed archive.
package harden
