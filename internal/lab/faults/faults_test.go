package faults

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
)

const (
	// seedsVariable selects the seeds: "17", "1-100" or "6,31-40".
	seedsVariable = "STRONGROOM_FAULT_SEEDS"
	// atOnceVariable is the number of seeds that run at the same time. Each needs about 600 MiB, and mostly waits.
	atOnceVariable = "STRONGROOM_FAULTS_AT_ONCE"
	// insideVariable has the seed in the test program that was started again in namespaces of its own.
	insideVariable = "STRONGROOM_FAULT_INSIDE"
)

func TestMain(m *testing.M) {
	if role := os.Getenv(roleVariable); role != "" {
		if err := play(role); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	m.Run()
}

func TestFaultsCostNeitherDataNorQuorum(t *testing.T) {
	if inside := os.Getenv(insideVariable); inside != "" {
		scenario(t, uint64(number(t, insideVariable, inside)))
		return
	}
	if os.Getenv("VAULT_BINARY") == "" {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: VAULT_BINARY is not set; `make test` sets it")
	}
	var selected []int
	for part := range strings.SplitSeq(cmp.Or(os.Getenv(seedsVariable), "1-3"), ",") {
		from, to, _ := strings.Cut(part, "-")
		for seed := number(t, seedsVariable, from); seed <= number(t, seedsVariable, cmp.Or(to, from)); seed++ {
			selected = append(selected, seed)
		}
	}
	atOnce := 3
	if n := os.Getenv(atOnceVariable); n != "" {
		atOnce = number(t, atOnceVariable, n)
	}
	var seeds sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for _, seed := range selected {
		slots <- struct{}{}
		seeds.Go(func() {
			defer func() { <-slots }()
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { runInside(t, seed) })
		})
	}
	seeds.Wait()
}

func number(t *testing.T, variable, text string) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s: %q is not a positive number", variable, text)
	}
	return n
}

// runInside runs one seed in namespaces that have no connection to this machine's network, and whose processes all end with it.
func runInside(t *testing.T, seed int) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	test, _, _ := strings.Cut(t.Name(), "/")
	arguments := []string{"--net", "--pid", "--fork", "--kill-child", "--mount-proc", self, "-test.run=^" + test + "$", "-test.v", "-test.timeout=25m"}
	if os.Geteuid() != 0 {
		arguments = append([]string{"--map-root-user"}, arguments...)
	}
	inside := exec.CommandContext(t.Context(), "unshare", arguments...)
	inside.Env = append(os.Environ(), fmt.Sprint(insideVariable, "=", seed), "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
	inside.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := inside.CombinedOutput()
	_, summary, finished := strings.Cut(string(out), summaryMark)
	if err != nil || !finished {
		t.Fatalf("%s\nseed %d has failed (%v). To run it again:\n\t%s=%d go test ./internal/lab/faults", out, seed, err, seedsVariable, seed)
	}
	summary, _, _ = strings.Cut(summary, "\n")
	t.Log(summary)
}
