package benchtest

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "figures.md")
	t.Setenv(tableVariable, path)
	Report(t, Row{What: "bake", Took: 13 * time.Second, Peer: "floor", PeerTook: 10 * time.Second, Goal: 1.3})
	Report(t, Row{What: "verify", Took: 250 * time.Millisecond, Peer: "goss", PeerTook: 100 * time.Millisecond, Goal: 2})
	Report(t, Row{What: "read", Took: 1500 * time.Microsecond, Peer: "cat", PeerTook: 3 * time.Millisecond})
	Report(t, Row{What: "log", Bytes: 750_000, Peer: "limit", PeerBytes: 1e6, Goal: 1})
	Report(t, Row{What: "ask", Took: 3 * time.Second, Peer: "curl", PeerTook: time.Second, Goal: 1.25, Slack: 2 * time.Second})
	Report(t, Row{What: "ask", Took: 4 * time.Second, Peer: "curl", PeerTook: time.Second, Goal: 1.25, Slack: 2 * time.Second})
	Report(t, Row{What: "boot", Took: 105 * time.Second})
	const want = header +
		"| bake | 13.0 s | floor | 10.0 s | 1.30 | 1.3: met |\n" +
		"| verify | 250 ms | goss | 100 ms | 2.50 | 2: **missed** |\n" +
		"| read | 1.50 ms | cat | 3.00 ms | 0.50 |  |\n" +
		"| log | 0.75 MB | limit | 1.00 MB | 0.75 | 1: met |\n" +
		"| ask | 3.0 s | curl | 1.0 s | 3.00 | 2s more: met |\n" +
		"| ask | 4.0 s | curl | 1.0 s | 4.00 | 1.25: **missed** |\n" +
		"| boot | 105.0 s | | | | |\n"
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
}
