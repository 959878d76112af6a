package proctest

import (
	"os/exec"
	"testing"
)

func TestProgramEndsWithTheTestAndItsOutputIsKept(t *testing.T) {
	var p *Process
	var copied Log
	t.Run("user", func(t *testing.T) {
		command := exec.Command("sh", "-c", "echo out; echo error >&2; exec sleep 600")
		command.Stdout = &copied
		p = Start(t, command)
		p.AwaitOutput(t, "out\nerror\n")
		if !p.Running() {
			t.Error("the program has ended early")
		}
	})
	if p.Running() {
		t.Error("the program has outlived its test")
	}
	if got := copied.String(); got != "out\nerror\n" {
		t.Errorf("the copy of the log is %q", got)
	}
}
