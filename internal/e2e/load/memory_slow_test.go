//go:build slow

package load

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault/collector"
)

const (
	// smallestMachine is what the kernel reports of 2 GiB.
	smallestMachine = 1930 << 20
	// otherMemory is what a node needs beside its server's heap and database: the kernel, systemd, hostcheck, and the
	// pages of the server's program.
	otherMemory = 400 << 20
)

// compareOnSmallMachines compares a tuned collector with Go's default. The kernel limits both servers, with the cache of their
// databases, so a heap that is too large makes its server wait for the disk, or ends it.
func (r *room) compareOnSmallMachines(b *testing.B, data leases) {
	var servers []servertest.Server
	var sides []*side
	for i, variables := range [][]string{collector.Variables(smallestMachine), nil} {
		name := fmt.Sprint("small-", i+1)
		limited := []string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, r.limitMemory(smallestMachine - otherMemory)}
		server := r.startSingle(name, fmt.Sprint(world.Subnet, 41+i), b.TempDir(), limited, variables...)
		r.restore(server.Client, data)
		used := func() map[string]time.Duration { return usedBy(server.Pid) }
		r.awaitIdle(used)
		servers = append(servers, server)
		sides = append(sides, newSide("Go's default collector", server.Client, data.work, used))
	}
	race(b, sides, []string{"login"}, func(request string) []benchtest.Row {
		const of = " a login on 2 GiB with 200,000 leases"
		return []benchtest.Row{
			sides[0].compare(sides[1], request, "processor time for"+of, processorTime, 1),
			sides[0].compare(sides[1], request, "time at full load for"+of, pace, 1),
			sides[0].compare(sides[1], request, "99th percentile of"+of, percentile99, 1),
		}
	})
	for _, server := range servers {
		b.Log(regexp.MustCompile(`RssAnon.*`).FindString(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/status", server.Pid))))))
		server.Stop(os.Kill)
	}
}

func usedBy(pid int) map[string]time.Duration {
	var used time.Duration
	for _, thread := range must.Get(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))) {
		nanoseconds, _, _ := strings.Cut(string(must.Get(os.ReadFile(thread))), " ")
		used += time.Duration(must.Get(strconv.ParseInt(nanoseconds, 10, 64)))
	}
	return map[string]time.Duration{world.WholeNode: used}
}

// limitMemory returns a new control group. In version 1 of the hierarchy it lies in the test's own. Version 2 allows no
// limit below a group with processes, so there it lies beside it.
func (r *room) limitMemory(bytes int) string {
	own := string(must.Get(os.ReadFile("/proc/self/cgroup")))
	_, unified, _ := strings.Cut(own, "0::")
	parent := filepath.Join("/sys/fs/cgroup", filepath.Dir(strings.TrimSpace(unified)))
	limit := "memory.max"
	if legacy := regexp.MustCompile(`:memory:(.*)`).FindStringSubmatch(own); legacy != nil {
		parent = filepath.Join("/sys/fs/cgroup/memory", legacy[1])
		limit = "memory.limit_in_bytes"
	}
	group := must.Get(os.MkdirTemp(parent, "strongroom-bench-"))
	r.t.Cleanup(func() { must.NoError(r.t, os.Remove(group)) })
	must.NoError(r.t, os.WriteFile(filepath.Join(group, limit), []byte(strconv.Itoa(bytes)), 0))
	return group
}
