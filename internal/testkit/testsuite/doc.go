// Package testsuite tells a test whether it runs in `make test` or in `make test-slow`.
//
// A test that is slow as a whole belongs in a file with the build tag slow. This package is for a test that has
// further cases in `make test-slow`, which then share its setup.
package testsuite
