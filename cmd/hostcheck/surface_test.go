package main

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// Units and scripts go by the exit code.
func TestSurfaceOfExitCodes(t *testing.T) {
	all := surface.Promises{
		"join, the host does not pass":   strconv.Itoa(exitGate), // these need a cluster
		"join, the node could not join":  strconv.Itoa(exitJoin),
		"any command, it is interrupted": strconv.Itoa(exitInterrupted),
	}
	for _, call := range []string{"--version", "", "bogus", "verify --bogus", "verify --capture /nowhere", "configure"} {
		c := exec.Command("hostcheck", strings.Fields(call)...)
		_ = c.Run() // its exit code is looked at
		all["hostcheck "+call] = strconv.Itoa(c.ProcessState.ExitCode())
	}
	surface.Keep(t, "exit-codes-hostcheck", all)
}
