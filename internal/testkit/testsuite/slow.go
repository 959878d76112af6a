//go:build slow

package testsuite

// Slow reports whether the cases that take too long for `make test` run too.
const Slow = true
