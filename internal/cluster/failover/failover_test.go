package failover

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// emptySum is the SHA-256 of an empty file.
const emptySum = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// responses are the data at each path. Other paths are denied, and a text that begins with ! is an error of the server.
type responses map[string]string

func (r responses) read(_ context.Context, path string, out any) error {
	data, allowed := r[path]
	if reason, fails := strings.CutPrefix(data, "!"); fails {
		return &vault.ResponseError{Path: path, StatusCode: http.StatusBadRequest, Errors: reason}
	}
	if !allowed {
		return &vault.ResponseError{Path: path, StatusCode: http.StatusForbidden}
	}
	return json.Unmarshal([]byte(`{"data":`+data+`}`), out)
}

// local returns a node with the lease times 1h and 768h, and with the empty plugin acme.
func local(t testing.TB) Node {
	product := server.Products[0]
	product.Audit = t.TempDir()
	directory := t.TempDir()
	if err := os.WriteFile(filepath.Join(directory, "acme"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	settings, err := config.Parse("vault.hcl", fmt.Appendf(nil, "default_lease_ttl = \"1h\"\nplugin_directory = %q\n", directory))
	if err != nil {
		t.Fatal(err)
	}
	return Local(product, settings)
}

func TestObstacles(t *testing.T) {
	node := local(t)
	receiver, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	audit := func(kind, options string) responses {
		return responses{"sys/audit": `{"a/": {"type": "` + kind + `", "options": {` + options + `}}}`}
	}
	file := func(path string) responses { return audit("file", `"file_path": "`+path+`"`) }
	mounted := func(sum string, more responses) responses {
		r := responses{"sys/mounts": `{"m/": {"type": "acme", "running_sha256": "` + sum + `"}}`, "sys/mounts/m/tune": `{}`}
		maps.Copy(r, more)
		return r
	}
	catalogued := func(entry string) responses {
		return mounted(emptySum, responses{"sys/plugins/catalog/secret/acme": "{" + entry + "}"})
	}
	database := func(mount string) responses {
		return responses{"sys/mounts": `{"db/": {"type": "` + mount + `"}}`, "sys/plugins/catalog": `{"detailed": [
			{"type": "database", "name": "mysql", "builtin": true}, {"type": "database", "name": "oracle", "sha256": "ab"}]}`}
	}
	for name, c := range map[string]struct {
		cluster responses
		want    string // "fatal: " and the beginning of the reason
	}{
		"nothing is readable":        {responses{}, ""},
		"a response of another form": {responses{"sys/audit": `{"a/": 0}`}, ""},
		"the audit partition":        {file(node.Server.Audit + "/audit.log"), ""},
		"standard output":            {file("STDOUT"), ""},
		"a directory of the site":    {file(t.TempDir() + "/audit.log"), ""},
		"a file elsewhere":           {file("/nowhere/audit.log"), "fatal: the audit device a/ writes to /nowhere/audit.log"},
		"the option's old name":      {audit("file", `"path": "/nowhere/a"`), "fatal: the audit device a/ writes to /nowhere/a"},
		"a relative file":            {file("audit.log"), "fatal: the audit device a/ writes to audit.log"},
		"a subdirectory":             {file(node.Server.Audit + "/sub/audit.log"), "fatal: the audit device a/ writes to"},
		"a file that has to exist":   {audit("file", `"file_path": "/tmp/none.log", "mode": "0000"`), "fatal: the audit device a/ has mode 0000"},
		"one of two devices":         {responses{"sys/audit": `{"a/": {"type": "file", "options": {"path": "/nowhere/a"}}, "b/": {"type": "syslog"}}`}, "the audit device a/"},
		"a receiver":                 {audit("socket", `"address": "`+receiver.Addr().String()+`"`), ""},
		"a socket that is missing":   {audit("socket", `"socket_type": "unix", "address": "`+t.TempDir()+`/s"`), "the node cannot connect"},
		"the same plugin":            {catalogued(`"command": "acme", "sha256": "` + strings.ToUpper(emptySum) + `"`), ""},
		"only its digest is known":   {mounted(emptySum, nil), ""},
		"an unknown digest":          {mounted("ab", nil), "fatal: the mount m/ needs the plugin acme, and the image contains no program"},
		"another command":            {catalogued(`"command": "acme-2"`), "fatal: the mount m/ needs the plugin acme, and the image does not contain acme-2"},
		"registered but not loaded":  {catalogued(`"command": "acme", "sha256": "ab"`), "fatal: the mount m/ needs the plugin acme, and acme in the image has"},
		"a container":                {catalogued(`"oci_image": "acme"`), "fatal: the mount m/ needs the plugin acme, which is a container"},
		"broken on the active node":  {mounted("ab", responses{"sys/mounts/m/tune": "!cannot fetch sysview for path"}), ""},
		"an earlier policy":          {responses{"sys/auth": `{"a/": {"type": "acme", "running_sha256": "ab"}}`}, "the mount auth/a/ needs"},
		"a database plugin":          {database("database"), "the catalog for database engines needs the plugin oracle"},
		"no database engine":         {database("kv"), ""},
		"pending removal":            {responses{"sys/auth": `{"a/": {"type": "app-id", "deprecation_status": "pending removal"}}`}, "the mount auth/a/ uses"},
		"pending removal, in use":    {responses{"sys/auth": `{"a/": {"type": "app-id", "deprecation_status": "pending removal"}}`, "sys/mounts/auth/a/tune": `{}`}, "fatal: the mount auth/a/ uses"},
		"the same lease times":       {responses{"sys/internal/ui/mounts/sys": `{"config": {"default_lease_ttl": 3600, "max_lease_ttl": 2764800}}`}, ""},
		"a longer maximum":           {responses{"sys/internal/ui/mounts/sys": `{"config": {"max_lease_ttl": 2764801}}`}, "the node's max_lease_ttl of 768h"},
		"a longer default":           {responses{"sys/mounts/sys/tune": `{"default_lease_ttl": 7200, "max_lease_ttl": 7200}`}, "the node's default_lease_ttl of 1h"},
	} {
		needs, err := Read(t.Context(), c.cluster.read)
		found, got := needs.Obstacles(t.Context(), node), ""
		for _, o := range found {
			got += map[bool]string{true: "fatal: "}[o.Fatal] + o.Reason
		}
		if err != nil || len(found) != min(len(c.want), 1) || !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q and the error %v, want %q", name, got, err, c.want)
		}
		if name == "nothing is readable" && len(needs.Unread) != len(Kinds) {
			t.Errorf("%s: only %v is unread", name, needs.Unread)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(`{"a/": {"type": "file", "options": {"mode": "0"}, "running_sha256": "ab"}}`, `{"command": "acme"}`)
	f.Add(`{"d/": {"type": "database"}, "detailed": [{"type": "database"}]}`, `null`)
	node := local(f)
	node.Connect, node.Owns = nil, nil
	f.Fuzz(func(t *testing.T, lists, others string) {
		needs, err := Read(t.Context(), func(ctx context.Context, path string, out any) error {
			if strings.Count(path, "/") == 1 {
				return responses{path: lists}.read(ctx, path, out)
			}
			return responses{path: others}.read(ctx, path, out)
		})
		for _, o := range needs.Obstacles(t.Context(), node) {
			if err == nil && (o.Reason == "" || o.Hint == "") {
				t.Errorf("%+v lacks a reason or a hint", o)
			}
		}
	})
}

func BenchmarkReadTenThousandMounts(b *testing.B) {
	var mounts []string
	for i := range 10_000 {
		mounts = append(mounts, fmt.Sprintf(`"m%d/": {"type": "acme", "running_sha256": %q}`, i, emptySum))
	}
	cluster, node := responses{"sys/mounts": "{" + strings.Join(mounts, ",") + "}"}, local(b)
	for b.Loop() {
		if needs, err := Read(b.Context(), cluster.read); err != nil || len(needs.Obstacles(b.Context(), node)) > 0 {
			b.Fatal(err)
		}
	}
}
