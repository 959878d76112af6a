// Package imagelab boots images and proves what they do. An [Authority] issues what a node gets at boot, a [Node] is a virtual machine
// (package qemu) with those credentials, and [Prove] boots an image, waits for the node's own verdict and shuts it down. A [RackShell]
// offers an image to a simulated rack.
//
// The lab stands outside the guest. It trusts the network, the QEMU monitor and the node's report, never a line on the console, which
// is for people to read. In: an image and its node.hcl. Out: reports. Nothing that runs on a node or bakes an image may import it.
package imagelab
