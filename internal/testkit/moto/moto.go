// Package moto runs moto, which simulates most services of AWS, for tests.
package moto

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// Region is the region of the clients that [Start] configures.
const Region = "eu-central-1"

// Start runs the test again in namespaces of its own, as [tooltest.Isolated] does, and starts moto there. In that run,
// it sets and returns the environment that leads every SDK to moto. In the first run it returns nil, and the test must
// return too.
func Start(t *testing.T, tools ...string) []string {
	t.Helper()
	if !tooltest.Isolated(t, append(tools, "moto")...) {
		return nil
	}
	dir := t.TempDir()
	// The clients of S3 Control put the account's id before the host name.
	hosts := filepath.Join(dir, "hosts")
	if err := os.WriteFile(hosts, []byte("127.0.0.1 localhost 123456789012.localhost\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount(hosts, "/etc/hosts", "", syscall.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}

	server := exec.Command(tooltest.Path(t, "moto"), "-H", "127.0.0.1", "-p", "5000")
	server.Env = []string{"HOME=" + dir, "MOTO_EC2_LOAD_DEFAULT_AMIS=false", "AWS_EC2_METADATA_DISABLED=true"}
	var log strings.Builder
	server.Stderr = &log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- server.Wait(); close(ended) }()
	t.Cleanup(func() {
		_ = server.Process.Kill()
		<-ended
		if _, crash, found := strings.Cut(log.String(), "Traceback"); found && t.Failed() {
			t.Logf("moto has raised an exception:%.8000s", crash)
		}
	})
	for {
		if conn, err := net.Dial("tcp", "127.0.0.1:5000"); err == nil {
			conn.Close()
			break
		}
		select {
		case err := <-ended:
			t.Fatalf("moto has ended: %v\n%s", err, &log)
		case <-time.After(100 * time.Millisecond):
		}
	}

	env := []string{
		"AWS_ENDPOINT_URL=http://127.0.0.1:5000", "AWS_ENDPOINT_URL_S3_CONTROL=http://localhost:5000",
		"AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_SESSION_TOKEN=", "AWS_PROFILE=",
		"AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
		"AWS_REGION=" + Region, "AWS_EC2_METADATA_DISABLED=true", "AWS_MAX_ATTEMPTS=3",
	}
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	return env
}
