//go:build linux

package layouts

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkVerify checks the host of HashiCorp's package, and has goss check the same facts there in turn with it.
func BenchmarkVerify(b *testing.B) {
	if os.Getenv("GOSS") == "" {
		b.Skip("needs the program of GOSS: make bench")
	}
	m := start(b, buildHostcheck(b), "hashicorp-package", "sound")
	// This process must stay small: the kernel counts its memory towards the peak of the programs that it starts.
	inside := fmt.Sprintf("/proc/%d/root/.test/", m.first)
	if out, err := exec.Command("cp", os.Getenv("GOSS"), inside+"goss").CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	if err := os.WriteFile(inside+"goss.yaml", []byte(gossFacts(m)), 0o600); err != nil {
		b.Fatal(err)
	}
	programs := [2]struct {
		name    string
		command []string
		most    int // exit status that is a verdict
		wall    []time.Duration
		cpu     []time.Duration // which other work on the machine does not change
		rss     []int64         // KiB, at the peak
	}{
		{name: "hostcheck", command: []string{"hostcheck", "verify"}, most: 2},
		{name: "goss", command: []string{"/.test/goss", "--gossfile", "/.test/goss.yaml", "validate", "--no-color"}},
	}
	for i := range programs { // one run fills the page cache
		p := &programs[i]
		out, err := m.command(p.command...).CombinedOutput()
		if err != nil && p.most == 0 || !bytes.Contains(out, []byte(map[string]string{"hostcheck": "vault.service (process", "goss": "Failed: 0"}[p.name])) {
			b.Fatalf("%s: %v\n%s", p.name, err, out)
		}
	}
	pair := func() {
		for i := range programs {
			p := &programs[i]
			cmd := m.command(p.command...)
			started := time.Now()
			err := cmd.Run()
			p.wall = append(p.wall, time.Since(started))
			if code := cmd.ProcessState.ExitCode(); code < 0 || code > p.most {
				b.Fatalf("%s: %v", p.name, err)
			}
			p.cpu = append(p.cpu, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
			p.rss = append(p.rss, cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)
		}
	}
	for b.Loop() {
		pair()
	}
	for range 12 { // a median needs some runs, however few iterations are asked for
		pair()
	}
	b.ReportMetric(0, "ns/op") // of a pair: says nothing
	for _, p := range programs {
		b.ReportMetric(float64(benchtest.Median(p.wall))/float64(time.Millisecond), p.name+"_ms")
		b.ReportMetric(float64(benchtest.Median(p.cpu))/float64(time.Millisecond), p.name+"_cpu_ms")
		b.ReportMetric(float64(benchtest.Median(p.rss))/1024, p.name+"_MiB")
	}
	benchtest.Report(b, benchtest.Row{
		What: "`verify` of a host without a baseline", Took: benchtest.Median(programs[0].wall),
		Peer: "goss, the same facts", PeerTook: benchtest.Median(programs[1].wall), Goal: 1.5,
	})
}

// gossFacts states what hostcheck checks on that host, as far as goss has resources for it, with the host's values.
func gossFacts(m *machine) string {
	return m.run(`id=$(server_id)
		printf '%s\n' 'process: {vault: {running: true}}' 'user: {vault: {exists: true}}' 'service: {vault: {running: true, enabled: true}}' \
			'port: {"tcp:8200": {listening: true}}' 'mount: {/: {exists: true}}' 'command: {nft list ruleset: {exit-status: 0}}' \
			'http: {"https://127.0.0.1:8200/v1/sys/health": {status: 200, allow-insecure: true}}' kernel-param:
		for name in kernel.core_pattern fs.suid_dumpable; do echo "  $name: {value: '$(sysctl -n $name)'}"; done
		echo file:
		contains() { echo "  $1: {exists: true, contents: ['$2']}"; }
		contains /proc/swaps Filename
		contains /proc/$id/limits 'Max open files'
		contains /proc/$id/status VmLck
		contains /proc/$id/environ PATH
		contains /proc/$id/cmdline server
		contains /etc/vault.d/vault.hcl 'disable_mlock = true'
		contains /etc/passwd root
		stat -c '  %n: {exists: true, mode: "0%a", uid: %u, gid: %g}' /usr/bin/vault /opt/vault/tls/* /opt/vault/data /etc/vault.d`)
}
