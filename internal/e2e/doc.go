// Package e2e contains the suites that cross packages. They test the product as a whole, and nothing imports them. The
// package story takes one cluster through its life, and boot starts nodes in QEMU. docs/development/testing.md describes the rest.
package e2e
