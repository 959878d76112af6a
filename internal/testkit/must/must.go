// Package must ends a test if a step fails that the test depends on.
package must

import (
	"testing"
)

// NoError ends the test if there is an error. Only the test's own goroutine may call it.
func NoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Do panics if there is an error. Any goroutine may call it.
func Do(err error) {
	if err != nil {
		panic(err)
	}
}

// Get returns the result of a call, and panics if the call has failed.
func Get[T any](value T, err error) T {
	Do(err)
	return value
}
