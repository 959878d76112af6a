// Package catalogue is the layer of what must hold on a host, and of whether it does.
//
// The catalogue's text is hardening/*.yaml. baseline compiles it with a profile and parameters into a baseline (every
// value resolved) and an overlay (the files that make it hold). check compares a host with the baseline, and report
// writes the result for people and programs. reference writes hardening/CONTROLS.md.
//
// One file of resource is one kind of desired state, with Render and Verify side
// by side; control has the terms that all of them share, distribution and server what differs between Debian and RHEL,
// Vault and OpenBao. host is the machine or image that is checked, and unitfile what systemd will make of an image's units.
//
// A new control is an entry in hardening/*.yaml, and needs code only for a new kind: a file in resource and a line in its Kinds.
// Compiling reads no file, clock or network; checking reads the machine through host.Host alone and changes nothing.
package catalogue
