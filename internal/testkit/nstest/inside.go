package nstest

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const insideVariable = "STRONGROOM_TEST_INSIDE"

// Inside runs the test, subtest or benchmark once more, in network, mount and process namespaces of its own, and reports
// whether this is that run. The caller returns if it is not. The inner run has only the loopback interface, and also gets
// the variables, each written NAME=VALUE.
func Inside(t testing.TB, variables ...string) bool {
	t.Helper()
	if !IsInside() {
		Rerun(t, t.Output(), variables...)
	}
	return IsInside()
}

// IsInside reports whether this process is the inner run of a test.
func IsInside() bool { return os.Getenv(insideVariable) != "" }

// Rerun is the outer half of [Inside], for a caller that filters the output. It ends the test unless the inner run
// passes. A skipped run has not passed.
func Rerun(t testing.TB, output io.Writer, variables ...string) {
	t.Helper()
	self, err := os.Executable()
	must.NoError(t, err)
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	inputs := filepath.Join(t.TempDir(), "inputs")
	argv := []string{"sh", "-c", `ip link set lo up && exec "$@"`, "sh", self, "-test.v", "-test.run=" + only, "-test.testlogfile=" + inputs}
	passed := "--- PASS: " + t.Name() + " "
	switch t := t.(type) {
	case *testing.B:
		argv = append(argv, "-test.bench="+only, "-test.benchtime=1x")
		passed = "\nPASS\n"
	case *testing.T:
		// The inner run times out first, because its stacks show what hangs.
		if deadline, ok := t.Deadline(); ok {
			argv = append(argv, "-test.timeout="+(time.Until(deadline)*19/20).String())
		}
	}
	options := Net + Mount + PID + " --mount-proc"
	if os.Geteuid() != 0 {
		options += User
	}
	var log strings.Builder
	again := Command(t.Context(), options, argv...)
	again.Env = append(os.Environ(), variables...)
	again.Env = append(again.Env, insideVariable+"=1", "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
	again.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	again.Stdout = io.MultiWriter(output, &log)
	again.Stderr = again.Stdout
	// The kernel sends Pdeathsig when the thread ends, so no other goroutine may take this thread and end it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := again.Run(); err != nil {
		t.Fatalf("the test has failed in its namespaces: %v", err)
	}
	if !strings.Contains(log.String(), passed) {
		t.Fatal("the test was skipped or not found in its namespaces")
	}
	dependOn(string(must.Get(os.ReadFile(inputs))))
}

// dependOn shows the cache of go test the variables and files in the inner run's log.
func dependOn(log string) {
	for line := range strings.SplitSeq(log, "\n") {
		switch operation, name, _ := strings.Cut(line, " "); operation {
		case "getenv":
			_ = os.Getenv(name)
		case "open", "stat":
			_, _ = os.Stat(name)
		}
	}
}

// ReplaceFile changes the content of a file, such as /etc/hosts, for the inner run only.
func ReplaceFile(t testing.TB, path, content string) {
	t.Helper()
	if !IsInside() {
		t.Fatalf("replacing %s would change the machine: call nstest.Inside first", path)
	}
	file := filepath.Join(t.TempDir(), "file")
	must.NoError(t, os.WriteFile(file, []byte(content), 0o644))
	must.NoError(t, syscall.Mount(file, path, "", syscall.MS_BIND, ""))
}
