//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

const logsBlock = "logs {\n  receiver = \"https://host.lab:19532\"\n}\n"

// awaitRotation ends when the audit log has been rotated. Later scripts run only if the server writes to the new file.
var awaitRotation = script{"await-rotation", "until test -s /var/log/vault/audit.log.1; do sleep 3; done\n"}

// requireRotation writes more than 1 MiB to the audit log, which contains the keys of each request twice.
func requireRotation(t *testing.T, node *imagelab.Node, server *vault.Client) {
	data := map[string]any{}
	for i := range 20 {
		data[fmt.Sprint(i, strings.Repeat("x", 1000))] = ""
	}
	for range 28 {
		must.NoError(t, server.KVv1("load").Put(t.Context(), "large", data))
	}
	awaitRotation.run(t, node, server)
}

// logReceiver is the directory of a systemd-journal-remote.
type logReceiver string

const haproxyConfig = `defaults
  mode http
  timeout connect 5s
  timeout client 10m
  timeout server 10m
frontend logs
  bind %[1]s ssl crt %[2]s/pem ca-file %[2]s/ca verify required
  default_backend remote
backend remote
  server remote %[3]s
`

// receiveLogs starts the receiver of [logsBlock], behind an HAProxy that requires the node's certificate.
func (s site) receiveLogs(t *testing.T) logReceiver {
	t.Helper()
	certificate, key, err := s.authority.IssueFor("host.lab", network.Host)
	must.NoError(t, err)
	dir := t.TempDir()
	front := porttest.Address(t, "127.0.0.1")
	back := porttest.Address(t, "127.0.0.1")
	files := map[string][]byte{"pem": append(certificate, key...), "ca": s.authority.CA(), "cfg": fmt.Appendf(nil, haproxyConfig, front, dir, back)}
	for name, content := range files {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	received := t.TempDir()
	proctest.Start(t, exec.Command("/lib/systemd/systemd-journal-remote", "--listen-http="+back, "--output="+received))
	proctest.Start(t, exec.Command("/usr/sbin/haproxy", "-db", "-f", dir+"/cfg"))
	must.NoError(t, s.segment.Expose(19532, front))
	return logReceiver(received)
}

// requireAudit waits for an entry of [underLoad], and for the event that a root token was used.
func (r logReceiver) requireAudit(t *testing.T, node *imagelab.Node) {
	r.await(t, node, "SYSLOG_IDENTIFIER=vault-audit", "--grep=load/entry/0")
	r.await(t, node, "_SYSTEMD_UNIT=hostcheck-audit.service", "PRIORITY=2", "STRONGROOM_ROOT_TOKEN=used")
	awaitMetrics(t, node, "\nhostcheck_audit_unreadable_lines_total 0\n")
	metrics := must.Get(node.Metrics(t.Context()))
	for _, name := range []string{
		"hostcheck_root_token_uses_total", "hostcheck_journal_newest_timestamp_seconds", "hostcheck_journal_shipped_timestamp_seconds",
		"hostcheck_audit_filesystem_avail_bytes", "hostcheck_audit_file_written_timestamp_seconds",
	} {
		if !regexp.MustCompile(`(?m)^` + name + ` [1-9]`).Match(metrics) {
			t.Errorf("the metrics lack a positive %s", name)
		}
	}
}

// await waits for an entry that the arguments of journalctl select.
func (r logReceiver) await(t *testing.T, node *imagelab.Node, arguments ...string) {
	t.Helper()
	await(t, node, fmt.Sprint("an entry with ", arguments), answerTimeout, func(ctx context.Context) error {
		entries, err := exec.CommandContext(ctx, "journalctl", append(arguments, "--directory="+string(r), "--quiet")...).Output()
		if err == nil && len(entries) == 0 {
			return errors.New("none has arrived")
		}
		return err
	})
}
