package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// runningAgent is one that this machine runs.
type runningAgent struct {
	*exec.Cmd
	run    string // what it sees as /run
	scrape func(path string) (string, error)
}

// startAgent runs the agent on this machine, against a node's baseline and some controls more, until the benchmark ends. It
// has verified the host when startAgent returns.
func startAgent(b *testing.B, more ...control.Control) runningAgent {
	b.Helper()
	if os.Geteuid() != 0 {
		b.Skip("the agent runs as root, and the baseline is mounted where it looks for it")
	}
	dir := b.TempDir()
	binary := tooltest.Program(b, "hostcheck")
	profile := checktest.Profile()
	port := strconv.Itoa(porttest.Reserve(b))
	profile.Parameters = map[string]string{"agent_port": port}
	compiled := checktest.Compile(b, profile)
	compiled.Controls = append(compiled.Controls, more...)
	j, err := compiled.JSON()
	if err != nil {
		b.Fatal(err)
	}
	// Mounted over the directory above the baseline's, in a mount namespace of the agent's own.
	mounted := filepath.Join(dir, "lib")
	below := filepath.Join(mounted, filepath.Base(filepath.Dir(baseline.Path)))
	if err := os.MkdirAll(below, 0o755); err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(below, filepath.Base(baseline.Path)), j, 0o644); err != nil {
		b.Fatal(err)
	}
	ca := certtest.NewCA(b, certtest.Today())
	var log bytes.Buffer
	// Figures leave by both ways; nobody listens, which costs the most.
	identity, err := json.Marshal(node.Identity{NodeID: "i-1", Telemetry: node.Telemetry{StatsDAddress: "127.0.0.1:9", DogStatsDAddr: "127.0.0.1:9", DisableHostname: true}})
	if err != nil {
		b.Fatal(err)
	}
	run := filepath.Join(dir, "run", filepath.Base(filepath.Dir(node.IdentityPath)))
	if err := os.MkdirAll(run, 0o755); err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(run, filepath.Base(node.IdentityPath)), identity, 0o600); err != nil {
		b.Fatal(err)
	}
	agent := runningAgent{run: filepath.Dir(run)}
	agent.Cmd = nstest.Command(context.Background(), nstest.Mount, "sh", "-c", `mount --bind "$1" /run && mount --bind "$2" "$3" && exec "$4" run`, "sh",
		filepath.Dir(run), mounted, filepath.Dir(filepath.Dir(baseline.Path)), binary)
	agent.Env = append(os.Environ(), "CREDENTIALS_DIRECTORY="+nodetest.WriteCredentials(b, nodetest.Credentials(ca, "", "127.0.0.1")))
	agent.Stdout, agent.Stderr = &log, &log
	if err := agent.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		_ = agent.Process.Signal(os.Interrupt)
		_ = agent.Wait()
		if b.Failed() {
			b.Log(log.String())
		}
	})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM)
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	agent.scrape = func(path string) (string, error) {
		answer, err := client.Get("https://127.0.0.1:" + port + path)
		if err != nil {
			return "", err
		}
		defer answer.Body.Close()
		page, err := io.ReadAll(answer.Body)
		if err == nil && answer.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s", path, answer.Status)
		}
		return string(page), err
	}
	eventually.Succeeds(b, "the agent serves its report", 30*time.Second, func() error {
		_, err := agent.scrape("/report")
		return err
	})
	return agent
}
