package nstest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

const ownNames = "/proc/thread-self/ns/uts"

// Names is the path of a namespace for the host name and the domain name.
type Names string

// NewNames creates a copy of this machine's names that lasts until the test ends.
func NewNames(t testing.TB) Names {
	t.Helper()
	return Names(unshare(t, ownNames, unix.CLONE_NEWUTS))
}

// Do calls f in the namespace.
func (n Names) Do(f func()) { within(string(n), ownNames, f) }

// CommandLine returns a command line that runs argv in the namespace.
func (n Names) CommandLine(argv ...string) []string {
	return append([]string{"nsenter", "--uts=" + string(n), "--"}, argv...)
}

// DoInFamily calls f in the namespace, and once in each other one that [Names.Processes] use.
func (n Names) DoInFamily(f func()) {
	n.Do(f)
	visited := []os.FileInfo{must.Get(os.Stat(string(n)))}
	for _, pid := range n.Processes() {
		file, err := os.Open(namesOf(pid))
		if err != nil {
			continue // The process has ended.
		}
		if info := must.Get(file.Stat()); !slices.ContainsFunc(visited, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
			visited = append(visited, info)
			Names(pathOf(file)).Do(f)
		}
		file.Close()
	}
}

// Processes returns the ids of the processes in the namespace, and of their descendants.
func (n Names) Processes() []int {
	namespace := must.Get(os.Stat(string(n)))
	var family []int
	for _, entry := range must.Get(os.ReadDir("/proc")) {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == os.Getpid() { // Our first thread may be on a visit.
			continue
		}
		if info, err := os.Stat(namesOf(pid)); err == nil && os.SameFile(info, namespace) {
			family = append(family, withDescendants(pid)...)
		}
	}
	slices.Sort(family)
	return slices.Compact(family)
}

func namesOf(pid int) string { return fmt.Sprintf("/proc/%d/ns/uts", pid) }

func withDescendants(pid int) []int {
	family := []int{pid}
	for _, list := range must.Get(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))) {
		children, _ := os.ReadFile(list) // A thread that has ended has none.
		for child := range strings.FieldsSeq(string(children)) {
			family = append(family, withDescendants(must.Get(strconv.Atoi(child)))...)
		}
	}
	return family
}
