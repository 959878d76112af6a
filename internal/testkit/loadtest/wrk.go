package loadtest

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

//go:embed wrk.lua
var script []byte

// Connections is the number of clients. Each sends its next request as soon as it has a response.
const Connections = 16

// Result describes a run in which all requests have succeeded.
type Result struct {
	Requests int
	Took     time.Duration
	P99      time.Duration // the 99th percentile of the latency
}

// Run has wrk send the requests in turn, as fast as the server answers.
func Run(t testing.TB, url string, length time.Duration, requests ...Request) Result {
	t.Helper()
	file := filepath.Join(t.TempDir(), "wrk.lua")
	must.NoError(t, os.WriteFile(file, script, 0o600))
	wrk := exec.CommandContext(t.Context(), "wrk", "--threads=1", fmt.Sprint("--connections=", Connections), "--timeout=30s",
		fmt.Sprintf("--duration=%.0fs", length.Seconds()), "--script="+file, url, "--")
	for _, r := range requests {
		var body []byte
		if r.Body != nil {
			body = must.Get(json.Marshal(r.Body))
		}
		wrk.Args = append(wrk.Args, r.Method, "/v1/"+r.Path, r.Token, string(body))
	}
	out, err := wrk.CombinedOutput()
	if err != nil {
		t.Fatalf("wrk, which make deps installs: %v: %s", err, out)
	}
	var r Result
	var failures int
	_, line, _ := strings.Cut(string(out), "result:")
	if _, err := fmt.Sscan(line, &r.Requests, &failures, &r.Took, &r.P99); err != nil || failures > 0 || r.Requests == 0 {
		t.Fatalf("not all requests have succeeded:\n%s", out)
	}
	r.Took *= time.Microsecond
	r.P99 *= time.Microsecond
	return r
}
