package main

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// diagnosable returns the handlers of a node with one line in its journal, and one destination that refuses.
func diagnosable(t *testing.T, message string) worker.Handlers {
	root := t.TempDir()
	list, _ := json.Marshal(node.DestinationList{Destinations: []node.Destination{
		{Key: "seal", Protocol: node.OverTLS, Host: "127.0.0.1", Port: strconv.Itoa(porttest.Reserve(t))},
	}})
	for path, content := range map[string]string{
		node.DestinationsPath: string(list), "/run/hostcheck/report.json": `{"verdict":"fail"}`,
		"/run/hostcheck/node.hcl": "# password = \"pasted-by-mistake\"\n", "/run/hostcheck/tls/tls.key": "private",
	} {
		path = filepath.Join(root, path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	handlers := worker.Handlers{
		operator.Status: func(context.Context, *worker.Call) (any, error) { return struct{}{}, nil },
		operator.Logs: worker.Handle(func(_ context.Context, call *worker.Call, q diagnose.Query) (diagnose.LogsResult, error) {
			entry := diagnose.Entry{Time: time.Unix(0, 0), Identifier: strings.Join(q.Units, "+"), Message: message}
			return diagnose.LogsResult{Entries: 1}, call.Item(entry)
		}),
	}
	maps.Copy(handlers, diagnose.Prober{Root: root}.Handlers())
	maps.Copy(handlers, diagnose.Collector{Root: root, Capture: func(_ context.Context, w io.Writer) error {
		_, err := io.WriteString(w, strings.Repeat("recording ", 20_000))
		return err
	}}.Handlers())
	return handlers
}

func TestNodeLogsAndProbeGoOnAfterANodeThatIsDown(t *testing.T) {
	site := operatortest.NewSite(t)
	down, up := site.Start("a", diagnosable(t, "")), site.Start("b", diagnosable(t, "gate closed\x1b[2J"))
	down.Stop()
	target := []string{"--context-file", site.ContextFile(site.Issue(operator.Reader)), "--node", down.Address + "," + up.Address}

	code, out, errs := cli(append([]string{"node", "logs", "vault", "-u", "hostcheck"}, target...)...)
	want := "1970-01-01T00:00:00.000Z " + up.Address + " hostcheck+vault: gate closed"
	if code != exitFailure || !strings.HasPrefix(out, want) || strings.Contains(out, "\x1b") || !strings.Contains(errs, down.Address) {
		t.Errorf("logs: exit status %d\n%s%s", code, out, errs)
	}
	if code, _, errs = cli(append([]string{"node", "logs", "--since", "noon"}, target...)...); code != exitUsage {
		t.Errorf("an invalid time: exit status %d\n%s", code, errs)
	}
	code, out, errs = cli(append([]string{"node", "probe"}, target...)...)
	if code != exitFailure || !strings.Contains(out, "FAILED: the connection was refused") || !strings.Contains(errs, "hint: 127.0.0.1:") {
		t.Errorf("probe: exit status %d\n%s%s", code, out, errs)
	}
}

func TestSupportArchiveIsEncryptedAndNamesWhatIsMissing(t *testing.T) {
	site := operatortest.NewSite(t)
	hostile := diagnosable(t, "")
	hostile[operator.Support] = func(_ context.Context, call *worker.Call) (any, error) {
		return struct{}{}, call.Item(diagnose.File{Name: "../../.profile"})
	}
	sound, down, odd := site.Start("a", diagnosable(t, "gate closed")), site.Start("b", nil), site.Start("c", hostile)
	down.Stop()
	identity, _ := agekey.Generate()
	output := filepath.Join(t.TempDir(), "ticket")
	command := []string{"node", "support", "--context-file", site.ContextFile(site.Issue(operator.Reader)), "-o", output}

	if code, _, errs := cli(append(command, "-r", identity.String())...); code != exitUsage || strings.Contains(errs, identity.String()) {
		t.Errorf("a private key as the recipient: exit status %d\n%s", code, errs)
	}
	command = append(command, "-r", identity.Recipient().String(), "-n", sound.Address)
	if code, out, errs := cli(command...); code != exitOK || out != output+"\n" {
		t.Errorf("a sound node: exit status %d\n%s%s", code, out, errs)
	}
	if code, _, errs := cli(append(command, "-n", down.Address, "-n", odd.Address)...); code != exitFailure {
		t.Errorf("two faulty nodes: exit status %d\n%s", code, errs)
	}
	files := unpackSupport(t, output, identity)
	in := func(n *operatortest.Node, name string) string {
		return files["support/"+strings.ReplaceAll(n.Address, ":", "_")+"/"+name]
	}
	for name, want := range map[string]string{
		"status.json": "{}", "probe.json": "refused", "journal/all.txt": "gate closed", "report.json": "fail",
		"node.hcl": "password", "network/addresses.txt": "127.0.0.1", "capture.json": strings.Repeat("recording ", 20_000),
	} {
		if !strings.Contains(in(sound, name), want) {
			t.Errorf("%s lacks %.40q", name, want)
		}
	}
	if in(down, "problems.txt") == "" || !strings.Contains(in(odd, "problems.txt"), "invalid file name") {
		t.Errorf("problems: %q and %q", in(down, "problems.txt"), in(odd, "problems.txt"))
	}
	for name, content := range files {
		if strings.Contains(name, "..") || strings.Contains(content, "pasted-by-mistake") || content == "private" {
			t.Errorf("%s must not be in the archive as it is", name)
		}
	}
}

func unpackSupport(t *testing.T, path string, identity age.Identity) map[string]string {
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := age.Decrypt(f, identity)
	if err == nil {
		r, err = gzip.NewReader(r)
	}
	if err != nil {
		t.Fatal(err)
	}
	files, archive := map[string]string{}, tar.NewReader(r)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		content, readErr := io.ReadAll(archive)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		files[header.Name] = string(content)
	}
}
