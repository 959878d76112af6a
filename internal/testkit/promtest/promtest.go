// Package promtest starts a real Prometheus for tests.
package promtest

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// Start gives the URL of a Prometheus with this configuration that is ready to be asked. Its data lie in data, which may be
// there already. A test that has no Prometheus is skipped.
func Start(t testing.TB, config, data string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	url, _ := start(t, file, data)
	return url
}

func start(t testing.TB, file, data string) (url string, process *os.Process) {
	t.Helper()
	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("needs Debian's package prometheus (make deps)")
	}
	addr := porttest.Address(t, "127.0.0.1")
	cmd := exec.Command(program, "--config.file="+file, "--storage.tsdb.path="+data, "--storage.tsdb.retention.time=100y", "--web.listen-address="+addr)
	proctest.Start(t, cmd).Await(t, "Prometheus is ready", func() error {
		answer, err := http.Get("http://" + addr + "/-/ready")
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return errors.New(answer.Status)
		}
		return nil
	})
	return "http://" + addr, cmd.Process
}
