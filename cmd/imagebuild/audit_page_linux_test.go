//go:build slow

package main

import (
	"bytes"
	"crypto/ed25519"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// realAuditLog returns what a real server has logged about bob's requests, moved to yesterday.
func realAuditLog(t *testing.T) []byte {
	s := servertest.Start(t, servertest.Program(t), &servertest.Config{NodeID: "n1", Extra: "unsafe_allow_api_audit_creation = true"})
	s.Activate(t)
	file := filepath.Join(t.TempDir(), "audit.log")
	s.Write(t, "sys/mounts/secret", map[string]any{"type": "kv-v2"}, nil)
	s.Write(t, "sys/auth/userpass", map[string]any{"type": "userpass"}, nil)
	s.Write(t, "sys/policies/acl/payments", map[string]any{"policy": `path "secret/data/payments/*" { capabilities = ["read"] }`}, nil)
	s.Write(t, "auth/userpass/users/bob", map[string]any{"password": "example", "token_policies": "payments"}, nil)
	secret := map[string]any{"data": map[string]string{"password": "example"}}
	eventually.Succeeds(t, "the engine is ready", time.Minute, func() error { return s.Try(http.MethodPut, "secret/data/payments/db", secret, nil) })
	s.Write(t, "sys/audit/file", map[string]any{"type": "file", "options": map[string]string{"file_path": file}}, nil)

	bob := *s.Client
	bob.Token = ""
	var login struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	_ = bob.Try(http.MethodPut, "auth/userpass/login/bob", map[string]string{"password": "wrong"}, nil)
	bob.Write(t, "auth/userpass/login/bob", map[string]string{"password": "example"}, &login)
	bob.Token = login.Auth.Token
	for _, name := range []string{"payments/db", "payments/a&b", "other"} {
		_ = bob.Try(http.MethodGet, "secret/data/"+name, nil, nil) // The log has the results.
	}
	s.Write(t, "auth/token/create", map[string]any{"policies": []string{"default"}, "meta": map[string]string{"note": "\u202e\u009b"}}, nil)
	readWithOtherTokens(t, s.Client)
	yesterday := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	return regexp.MustCompile(`"time":"[0-9-]+T`).ReplaceAll(must.Get(os.ReadFile(file)), []byte(`"time":"`+yesterday+"T"))
}

// readWithOtherTokens has carol read with a child token, its orphan, and the batch token of that orphan.
func readWithOtherTokens(t *testing.T, root *servertest.Client) {
	root.Write(t, "sys/policies/acl/tokens", map[string]any{"policy": `path "auth/token/create*" { capabilities = ["update"] }`}, nil)
	root.Write(t, "auth/userpass/users/carol", map[string]any{"password": "example", "token_policies": "payments,tokens"}, nil)
	carol := *root
	carol.Token = ""
	for _, step := range []struct{ path, key, value string }{
		{"auth/userpass/login/carol", "password", "example"},
		{"auth/token/create", "display_name", "terraform"},
		{"auth/token/create-orphan", "ttl", "1h"},
		{"auth/token/create", "type", "batch"},
	} {
		var next struct {
			Auth struct {
				Token string `json:"client_token"`
			}
		}
		carol.Write(t, step.path, map[string]string{step.key: step.value}, &next)
		carol.Token = next.Auth.Token
		_ = carol.Try(http.MethodGet, "secret/data/payments/carols", nil, nil)
	}
}

// storeAuditLog seals each line as a piece, and returns the folder of the pieces.
func storeAuditLog(t *testing.T, folder, cluster string, log []byte, to age.Recipient) string {
	_, key, _ := ed25519.GenerateKey(nil)
	w := audittrail.Writer{Key: key, Cluster: cluster, Node: "prod-1", Recipients: []age.Recipient{to}}
	for line := range bytes.Lines(log) {
		sealed := must.Get(w.Seal(io.NewSectionReader(bytes.NewReader(line), 0, int64(len(line))), time.Now()))
		must.NoError(t, audittrail.In(snapshot.File{Directory: folder}, cluster).Put(t.Context(), sealed.Piece, sealed.Content))
		w.Head = sealed.Piece
	}
	return filepath.Join(folder, audittrail.Folder, cluster, w.Head.Month())
}

func TestAuditSearchOfTheManual(t *testing.T) {
	page := docstest.Follow(t, "docs/operate/logs.md")
	program := tooltest.Program(t, "imagebuild")
	log := realAuditLog(t)
	home := amongDirectories(t)
	// Only the log of a destroyed cluster is complete without its nodes.
	must.NoError(t, clusterdir.Directory("lab").UpdateRecord(func(r *clusterdir.Record) { r.Teardown.Finished = true }))
	access := must.Get(credentials.Open("lab", holder.NewIdentity("", nil)))
	key := must.Get(access.ReadSecret(clusterdir.BackupKey))
	recipient := must.Get(age.ParseIdentities(bytes.NewReader(key)))[0].(*age.X25519Identity).Recipient()
	pieces := storeAuditLog(t, "lab/backups", must.Get(clusterdir.Directory("lab").Open(platforms())).Cluster().Name, log, recipient)
	storeAuditLog(t, "copies", "prod", log, recipient)
	newer := must.Get(agekey.Generate())
	must.NoError(t, access.WriteSecret(clusterdir.BackupKey, append([]byte(newer.String()+"\n"), key...))) // as after an admin has left

	sh := docstest.NewShell(t, home, holder.IdentityVariable+"="+os.Getenv(holder.IdentityVariable))
	sh.Link("imagebuild", program)
	sh.Write("backup.key", string(key))
	sh.Replace("audit prod ", "audit lab ", "/srv/backup", "copies", "--person alice", "--person bob")
	expect := func(output, pattern string) {
		t.Helper()
		if !regexp.MustCompile(strings.ReplaceAll(pattern, " ", " +")).MatchString(output) {
			t.Errorf("want %s in:\n%s", pattern, output)
		}
	}
	expect(sh.Run(page.Step("--until yesterday")), `PATH\n\S+ prod-1 127.0.0.1 bob userpass read ok secret/data/payments/db\nFound 1 request `)
	expect(sh.Run(page.Step("select(.error)")), `(?m)^[0-9a-f-]{36}$`)
	expect(sh.Run(page.Step("--person root")), `root root update ok auth/token/create\n`)
	expect(sh.Run(page.Step("zstd -d")), `bob userpass update failed auth/userpass/login/bob\n.* bob userpass update ok auth/userpass/login/bob\n`+
		`.* read ok .*\n.* read (not found|failed) secret/data/payments/a&b\n.* read denied secret/data/other\nFound 5 (?s:.*)\nsecret/data/other\n`)

	_, carols, _ := cli("audit", "lab", "--person", "carol", "--operation", "read")
	expect(carols, `carol userpass read .*\n.* carol token-terraform read .*\n.* carol token read .*\n.* carol token read `)

	search := []string{"audit", "copies", "--identity", "backup.key", "--format", "json"}
	if code, out, stderr := cli(search...); code != exitOK || out != string(log) || stderr != "" {
		t.Errorf("exit status %d, and %d bytes of %d: %s", code, len(out), len(log), stderr)
	}
	if _, screen := commandtest.Answer(t, exec.Command(program, search...), ""); !strings.Contains(screen, `"note":"\u202e\u009b"`) {
		t.Errorf("on a terminal: %q", screen)
	}
	closed, pipe, _ := os.Pipe()
	closed.Close()
	defer pipe.Close()
	var stderr bytes.Buffer
	if code := run(search, pipe, &stderr); code != exitOK || stderr.Len() > 0 {
		t.Errorf("with a closed pipe: exit status %d, %s", code, &stderr)
	}

	files := must.Get(filepath.Glob(pieces + "/*"))
	must.NoError(t, os.Truncate(files[1], 300))
	must.NoError(t, os.Remove(files[3]))
	code, out, problems := cli("audit", "lab")
	if code != exitFailure || !strings.Contains(out, "auth/token/create") {
		t.Errorf("with a damaged and a missing piece: exit status %d:\n%s", code, out)
	}
	expect(problems, regexp.QuoteMeta(filepath.Base(files[1]))+`.* damaged(?s:.*)piece 4 of prod-1 .* is missing`)
}
