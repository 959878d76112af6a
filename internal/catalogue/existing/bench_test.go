package existing_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/benchtest"
)

// serverConfig is the configuration of the benchmark's server, whose files are all in one directory.
const serverConfig = `disable_mlock = true
api_addr      = "https://127.0.0.1:8200"
cluster_addr  = "https://127.0.0.1:8201"

storage "raft" {
  path    = "DIR/data"
  node_id = "bench"
}

listener "tcp" {
  address       = "127.0.0.1:8200"
  tls_cert_file = "DIR/tls.crt"
  tls_key_file  = "DIR/tls.key"
}
`

// BenchmarkVerify checks a host with a running Vault server, and has goss check the same facts in turn with it. Both see only that server: it has namespaces of its
// own for processes and the network.
func BenchmarkVerify(b *testing.B) {
	goss, vault := os.Getenv("GOSS"), os.Getenv("VAULT_BINARY")
	if goss == "" || vault == "" || os.Geteuid() != 0 {
		b.Skip("needs root, and the programs of GOSS and VAULT_BINARY: make bench")
	}
	hostcheck := filepath.Join(b.TempDir(), "hostcheck")
	build := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", hostcheck, "../../../cmd/hostcheck")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	dir, enter := startVault(b, vault)
	gossfile := filepath.Join(b.TempDir(), "goss.yaml")
	if err := os.WriteFile(gossfile, []byte(gossFacts(b, dir)), 0o600); err != nil {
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
		{name: "hostcheck", command: append(enter, hostcheck, "verify"), most: 2},
		{name: "goss", command: append(enter, goss, "--gossfile", gossfile, "validate", "--no-color")},
	}
	for i := range programs { // one run fills the page cache
		p := &programs[i]
		out, err := exec.Command(p.command[0], p.command[1:]...).CombinedOutput()
		if err != nil && p.most == 0 || !bytes.Contains(out, []byte(map[string]string{"hostcheck": "Vault (process", "goss": "Failed: 0"}[p.name])) {
			b.Fatalf("%s: %v\n%s", p.name, err, out)
		}
	}
	pair := func() {
		for i := range programs {
			p := &programs[i]
			cmd := exec.Command(p.command[0], p.command[1:]...)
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
		Peer: "goss, the same facts", PeerTook: benchtest.Median(programs[1].wall),
	})
}

// startVault runs a server as the account nobody, and returns its directory and the command that enters its namespaces.
func startVault(b *testing.B, program string) (dir string, enter []string) {
	b.Helper()
	dir = b.TempDir()
	script := strings.ReplaceAll(`set -eu
		chmod 755 DIR/..
		install -m 755 `+program+` DIR/vault
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -keyout DIR/tls.key -out DIR/tls.crt
		chgrp nogroup DIR/tls.key
		chmod 640 DIR/tls.key
		install -d -o nobody -m 700 DIR/data
		ip link set lo up
		exec setpriv --reuid nobody --regid nogroup --clear-groups DIR/vault server -config=DIR/vault.hcl`, "DIR", dir)
	if err := os.WriteFile(filepath.Join(dir, "vault.hcl"), []byte(strings.ReplaceAll(serverConfig, "DIR", dir)), 0o644); err != nil {
		b.Fatal(err)
	}
	server := exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "sh", "-c", script)
	var log bytes.Buffer
	server.Stdout, server.Stderr = &log, &log
	if err := server.Start(); err != nil {
		b.Fatal(err)
	}
	first := 0 // process 1 of the server's namespace
	b.Cleanup(func() {
		if process, err := os.FindProcess(first); err == nil && first > 0 {
			process.Kill()
		}
		server.Wait()
	})
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		child, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", server.Process.Pid))
		first, _ = strconv.Atoi(strings.TrimSpace(string(child)))
		enter = []string{"nsenter", "--target", strconv.Itoa(first), "--net", "--pid", "--mount", "--"}
		if exec.Command(enter[0], append(enter[1:], "sh", "-c", "grep -q :2008 /proc/net/tcp")...).Run() == nil { // port 8200
			return dir, slices.Clip(enter)
		}
	}
	b.Fatalf("the server does not listen: %s", log.Bytes())
	return "", nil
}

// gossFacts states what hostcheck checks of that host, as far as goss has resources for it, with the values that the host has.
func gossFacts(b *testing.B, dir string) string {
	b.Helper()
	var out strings.Builder
	out.WriteString("process:\n  vault: {running: true}\nuser:\n  nobody: {exists: true, uid: 65534}\nport:\n  tcp:8200: {listening: true, ip: [127.0.0.1]}\n")
	out.WriteString("http:\n  https://127.0.0.1:8200/v1/sys/health: {status: 501, allow-insecure: true}\n")
	out.WriteString("command:\n  nft list ruleset: {exit-status: 0}\nmount:\n  /: {exists: true}\nkernel-param:\n")
	for name, file := range map[string]string{"kernel.core_pattern": "kernel/core_pattern", "fs.suid_dumpable": "fs/suid_dumpable"} {
		value, err := os.ReadFile("/proc/sys/" + file)
		if err != nil {
			b.Fatal(err)
		}
		fmt.Fprintf(&out, "  %s: {value: %q}\n", name, strings.TrimSpace(string(value)))
	}
	out.WriteString("file:\n")
	for file, text := range map[string]string{
		"/proc/swaps": "Filename", "/proc/1/limits": "Max open files", "/proc/1/status": "VmLck", "/proc/1/environ": "PATH", "/proc/1/cmdline": "server",
		dir + "/vault.hcl": "disable_mlock = true", "/etc/passwd": "root",
	} {
		fmt.Fprintf(&out, "  %s: {exists: true, contents: [%q]}\n", file, text)
	}
	for _, file := range []string{"vault", "tls.key", "tls.crt", "data", ""} {
		info, err := os.Stat(filepath.Join(dir, file))
		if err != nil {
			b.Fatal(err)
		}
		st := info.Sys().(*syscall.Stat_t)
		fmt.Fprintf(&out, "  %s: {exists: true, mode: \"%04o\", uid: %d, gid: %d}\n", filepath.Join(dir, file), st.Mode&0o7777, st.Uid, st.Gid)
	}
	return out.String()
}
