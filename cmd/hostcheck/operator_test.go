package main

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// BenchmarkIdleOperator prints what the listener of the operator's API needs while it waits, after it has served a
// hundred connections. It fails above 24 MiB.
func BenchmarkIdleOperator(b *testing.B) {
	binary := tooltest.Program(b, "hostcheck")
	// The program takes over the settings and the port of a test's node.
	site := operatortest.NewSite(b)
	n := site.Start("node-1", nil)
	n.Stop()
	_, port, _ := net.SplitHostPort(n.Address)
	n.Settings.Port, _ = strconv.Atoi(port)
	n.Configure()
	service := nstest.Command(b.Context(), nstest.Mount, "sh", "-c",
		`mount -t tmpfs none /run && mkdir -p "$1" "$2" && cp "$3"/* "$1" && exec "$4" operator`, "sh",
		node.OperatorDirectory, filepath.Dir(operator.CountersPath), n.Directory, binary)
	if err := service.Start(); err != nil {
		b.Fatal(err)
	}
	defer service.Wait()
	defer service.Process.Signal(os.Interrupt)
	for range 100 {
		eventually.Succeeds(b, "the service answers", 30*time.Second, func() error {
			_, err := site.Client(n, operator.Reader).Hello(b.Context())
			return err
		})
	}
	const idle = 20 * time.Second
	before := processorTime(b, service.Process.Pid)
	time.Sleep(idle)
	used := float64(status(b, service.Process.Pid, "VmRSS:")) / 1024
	b.ReportMetric(used, "MiB-RSS")
	b.ReportMetric(100*(processorTime(b, service.Process.Pid)-before).Seconds()/idle.Seconds(), "%-of-one-core")
	b.ReportMetric(0, "ns/op")
	if used > 24 {
		b.Errorf("the idle service needs %.1f MiB, and may need 24", used)
	}
}
