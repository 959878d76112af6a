package qemu

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// TestStartChild kills a parent, which is this test again, and waits for the end of its child.
func TestStartChild(t *testing.T) {
	if os.Getenv("STRONGROOM_TEST_PARENT") != "" {
		cmd := exec.Command("sleep", "300")
		if err := StartChild(cmd, func(error) {}); err != nil {
			t.Fatal(err)
		}
		fmt.Printf("child %d\n", cmd.Process.Pid)
		select {}
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	parent := exec.Command(program, "-test.run=^TestStartChild$")
	parent.Env = append(os.Environ(), "STRONGROOM_TEST_PARENT=1")
	output, err := parent.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	child := 0
	for lines := bufio.NewScanner(output); child == 0 && lines.Scan(); {
		if number, ok := strings.CutPrefix(lines.Text(), "child "); ok {
			child, _ = strconv.Atoi(number)
		}
	}
	if child == 0 || syscall.Kill(child, 0) != nil {
		t.Fatalf("child %d is not running", child)
	}
	time.Sleep(100 * time.Millisecond) // threads of the parent may end meanwhile
	if syscall.Kill(child, 0) != nil {
		t.Fatal("the child ended before its parent")
	}
	parent.Process.Kill()
	parent.Wait()
	ended := eventually.Within(10*time.Second, func() bool {
		// A zombie has ended too.
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", child))
		return err != nil || strings.Contains(string(status), ") Z ")
	})
	if !ended {
		syscall.Kill(child, syscall.SIGKILL)
		t.Fatal("the child survives its parent")
	}
}
