// Package unmanaged checks hosts that Strongroom did not make: whether they have the effects that the hardening guide wants, however somebody achieved them.
//
// It finds the servers on the host ([Find]) and checks each. A check is in the file of its subject, with its reason and the commands that mend what it
// finds. [Baseline] makes a baseline of all checks, so that reports and waivers work as on any other host.
package unmanaged
