package logs_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// vault is a real one, unsealed, with the two audit devices of a node: a file below dir/audit, and syslog, whose other end is the test. The
// kernel shows the server another /run, in which the socket of syslog is, and mounts a small file system at dir/audit when asked to.
type vault struct {
	t       *testing.T
	dir     string
	pid     int
	client  *servertest.Client
	journal *journal
}

// journal is the other end of the syslog device.
type journal struct {
	socket *net.UnixConn
	mu     sync.Mutex
	lines  []string
}

func (j *journal) read() {
	buffer := make([]byte, 256<<10)
	for {
		n, err := j.socket.Read(buffer)
		if err != nil {
			return
		}
		j.mu.Lock()
		j.lines = append(j.lines, string(buffer[:n]))
		j.mu.Unlock()
	}
}

func (j *journal) text() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Join(j.lines, "\n")
}

// startVault starts the program that VAULT_BINARY names. A small disk has 256 KiB.
func startVault(t *testing.T, smallDisk bool) *vault {
	t.Helper()
	program := servertest.Binary(t, servertest.Vault)
	v := &vault{t: t, dir: t.TempDir()}
	for _, d := range []string{"audit", "data"} {
		if err := os.Mkdir(filepath.Join(v.dir, d), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	v.listen()
	config := servertest.Config{NodeID: "n1", Data: v.dir + "/data", Extra: `telemetry { prometheus_retention_time = "24h", disable_hostname = true }`}
	server := servertest.CommandLine(program, config.Write(t))
	mounts := `mount -t tmpfs run /run && touch /run/log && mount --bind "$1/log" /run/log && if [ -e /dev/log ]; then mount --bind "$1/log" /dev/log; fi && `
	if smallDisk {
		mounts += `mount -t tmpfs -o size=256k audit "$1/audit" && `
	}
	argv := append([]string{"sh", "-c", mounts + `shift && exec "$@"`, "sh", v.dir}, server...)
	v.pid = servertest.Launch(t, nstest.Command(t.Context(), nstest.User+nstest.Mount, argv...)).Pid
	v.client = servertest.NewClient(config.URL(), nil)
	v.client.Activate(t)
	v.ask("PUT", "sys/audit/file", map[string]any{"type": "file", "options": map[string]string{"file_path": v.dir + "/audit/audit.log", "mode": "0600"}})
	v.ask("PUT", "sys/audit/syslog", map[string]any{"type": "syslog", "options": map[string]string{"tag": "vault-audit"}})
	v.ask("PUT", "sys/mounts/kv", map[string]any{"type": "kv"})
	return v
}

// listen makes the other end of the syslog device.
func (v *vault) listen() {
	v.t.Helper()
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: v.dir + "/log", Net: "unixgram"})
	if err != nil {
		v.t.Fatal(err)
	}
	v.journal = &journal{socket: socket}
	go v.journal.read()
	v.t.Cleanup(func() { socket.Close() })
}

// audit is the directory of the file device, as the server sees it.
func (v *vault) audit(name ...string) string {
	return filepath.Join(append([]string{fmt.Sprintf("/proc/%d/root", v.pid), v.dir, "audit"}, name...)...)
}

func (v *vault) try(method, path string, body any) (map[string]any, error) {
	return v.tryAs(v.client.Token, method, path, body)
}

func (v *vault) tryAs(token, method, path string, body any) (map[string]any, error) {
	client := *v.client
	client.Token = token
	out := map[string]any{}
	err := client.Try(method, path, body, &out)
	return out, err
}

func (v *vault) ask(method, path string, body any) map[string]any {
	v.t.Helper()
	out, err := v.try(method, path, body)
	if err != nil {
		v.t.Fatal(err)
	}
	return out
}

// figure is one of the server's own metrics; 0 when it is not shown.
func (v *vault) figure(name string) float64 {
	v.t.Helper()
	request, err := http.NewRequest("GET", v.client.URL+"/v1/sys/metrics?format=prometheus", nil)
	if err != nil {
		v.t.Fatal(err)
	}
	request.Header.Set("X-Vault-Token", v.client.Token)
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		v.t.Fatal(err)
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		v.t.Fatalf("metrics: %s, %v", answer.Status, err)
	}
	for line := range strings.Lines(string(page)) {
		if rest, ok := strings.CutPrefix(line, name); ok && (rest[0] == ' ' || rest[0] == '{') {
			var value float64
			fields := strings.Fields(rest)
			if _, err := fmt.Sscan(fields[len(fields)-1], &value); err != nil {
				v.t.Fatalf("%q: %v", line, err)
			}
			return value
		}
	}
	return 0
}
