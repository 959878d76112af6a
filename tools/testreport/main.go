// Command testreport makes the output of `go test -json` readable, and keeps tests from being skipped unnoticed:
//
//	go test -json ./... | go run ./tools/testreport tools/allowed-skips
//
// It prints a line for each package and the output of what has failed. It ends with the slowest tests and with all
// skipped ones. The exit code is 1 if a test has failed, or if one was skipped that the given file does not allow.
package main

import (
	"fmt"
	"os"

	"github.com/strongroom/strongroom/tools/testreport/testrun"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go test -json PACKAGES | testreport ALLOWED-SKIPS")
		os.Exit(64)
	}
	if err := testrun.Report(os.Stdout, os.Stdin, os.Args[1], nil); err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(1)
	}
}
