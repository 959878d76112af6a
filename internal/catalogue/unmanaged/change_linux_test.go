package unmanaged_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// The fix for a key runs on a real file with each owner, group, mode and ACL. Afterwards nobody may have a permission
// that they did not have before, and the server must still read the key.
func TestFixesOfPermissionsGiveNobodyMore(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED, NOTHING WAS PROVEN: chown needs root")
	}
	const key = "/opt/vault/tls/tls.key"
	server := access.Account{Name: "vault", UID: 998, Groups: []uint32{998}}
	accounts := []access.Account{
		server, access.Anybody,
		{Name: "admin", UID: 1000, Groups: []uint32{1000, 100}},
		{Name: "alex", UID: 1001, Groups: []uint32{1001}},
	}
	dir := t.TempDir()
	read := func(name string) *access.Entry {
		tree, err := host.Tree(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer tree.Close()
		p, err := access.Resolve(tree, "/"+name)
		if err != nil {
			t.Fatal(err)
		}
		return p.Target
	}
	run := func(script string) {
		shell := exec.Command("sh", "-ec", script)
		shell.Dir = dir
		if out, err := shell.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s\n%s", err, out, script)
		}
	}

	var names []string
	var setup, fixes strings.Builder
	for _, owner := range []string{"0:0", "0:100", "1000:100", "0:998"} {
		for _, mode := range []string{"604", "644", "664", "614", "646"} {
			for _, acl := range []string{"", "u:1001:rw", "u:1001:r,u:998:rw", "u:1001:---,g:100:rwx"} {
				name := owner + "_" + mode + "_" + acl
				names = append(names, name)
				fmt.Fprintf(&setup, ": >%s; chown %s %[1]s\n", name, owner)
				if acl != "" {
					fmt.Fprintf(&setup, "setfacl -m %s %s\n", acl, name)
				}
				fmt.Fprintf(&setup, "chmod %s %s\n", mode, name)
			}
		}
	}
	run(setup.String())

	before, printed := map[string]*access.Entry{}, map[string]string{}
	check := controls(t)["secret-files-closed"]
	for _, name := range names {
		e := read(name)
		m := hardened()
		m.File("/etc/passwd", "vault:x:998:998::/:/bin/false\nadmin:x:1000:1000::/home/admin:/bin/sh\nalex:x:1001:1001::/home/alex:/bin/sh\n").
			File("/etc/group", "root:x:0:\nvault:x:998:\nusers:x:100:admin\n").Special("/usr/bin/setfacl", 0o755).
			Chown(key, e.UID, e.GID).Chmod(key, e.Mode).SetMetadata(key, host.Metadata{ACL: e.ACL})
		for _, o := range check.Resources[0].Verify(t.Context(), m.host(t), check.Stage) {
			printed[name] += o.Fix + "\n"
		}
		before[name] = e
		fixes.WriteString(strings.NewReplacer(key, name, "vault", "998").Replace(printed[name]))
	}
	run(fixes.String())

	closed := 0
	for _, name := range names {
		after := read(name)
		for _, a := range accounts {
			had, route := before[name].Permissions(a)
			has, _ := after.Permissions(a)
			var meant fs.FileMode
			if a.UID == server.UID {
				meant = access.Read
			}
			if route != access.AsOwner && has&^had&^meant != 0 {
				t.Errorf("%s: %s had %o and has %o after\n%s", name, a.Name, had, has, printed[name])
			}
			if had&meant&^has != 0 {
				t.Errorf("%s: the server cannot read its key after\n%s", name, printed[name])
			}
		}
		if after.Mode&0o007 == 0 {
			closed++
		}
	}
	if closed < len(names)*3/4 {
		t.Errorf("the fixes closed only %d of %d files", closed, len(names))
	}
}
