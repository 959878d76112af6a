package access_test

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
)

const key = "/opt/tls/key"

func withKey() *hosttest.Host {
	return hosttest.New().
		File("/etc/passwd", "root:x:0:0::/root:/bin/sh\nbin:x:2:2::/:/sbin/nologin\nvault:x:990:990::/:/bin/false\nalex:x:1000:1000::/:/bin/sh\n").
		File("/etc/group", "root:x:0:\nbin:x:2:\nvault:x:990:\nalex:x:1000:\nempty:x:50:\n").
		File(key, "").Chmod(key, 0o640).Chown(key, 0, 990).SetProcesses()
}

func TestWhoNamesEachAccountWithItsEntry(t *testing.T) {
	for name, c := range map[string]struct {
		host *hosttest.Host
		want string // the readers, then the writers
	}{
		"closed":                       {withKey(), "vault key;"},
		"open to all":                  {withKey().Chmod(key, 0o644), "every account key, vault key;"},
		"owner without permissions":    {withKey().Chown(key, 1000, 0).Chmod(key, 0), "alex key; alex key"},
		"owner from another directory": {withKey().Chown(key, 7000, 0), "user 7000 key; user 7000 key"},
		"group from another directory": {withKey().Chown(key, 0, 7000), "the members of group 7000 key;"},
		"group without members":        {withKey().Chown(key, 0, 50), ";"},
		"group of an unused account":   {withKey().Chown(key, 0, 2), ";"},
		"that account in use":          {withKey().Chown(key, 0, 2).SetProcesses(host.ProcessSummary{UID: 2}), "bin key;"},
		"owner of a closed directory":  {withKey().Chmod(key, 0o644).Chown("/opt", 1000, 0).Chmod("/opt", 0), "alex key; alex opt"},
		"own entry in a sticky one":    {withKey().Chmod("/opt", 0o777|fs.ModeSticky).Chown("/opt/tls", 1000, 0), "vault key; alex opt, alex tls"},
		"directory mounted read-only":  {withKey().Chown("/opt", 1000, 0).SetMetadata("/opt", host.Metadata{ReadOnly: true}), "vault key;"},
		"link in a writable directory": {withKey().Remove(key).Symlink(key, "/srv/key").File("/srv/key", "").Chmod("/srv/key", 0).Chown("/opt/tls", 990, 0), "; vault tls"},
		"link to a writable directory": {withKey().Remove(key).Symlink(key, "../../srv/key").File("/srv/key", "").Chmod("/srv/key", 0).Chown("/srv", 990, 0), "; vault srv"},
	} {
		accounts, err := access.ReadAccounts(c.host)
		p, resolveErr := access.Resolve(c.host, key)
		if err = errors.Join(err, resolveErr); err != nil {
			t.Fatal(err)
		}
		own, _ := accounts.ByName("vault")
		readers, writers := accounts.Who(p, own)
		if got := strings.TrimSpace(describe(readers) + "; " + describe(writers)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func describe(grants []access.Grant) string {
	var out []string
	for _, g := range grants {
		out = append(out, fmt.Sprint(g.Account.Name, " ", g.Entry.Path[strings.LastIndexByte(g.Entry.Path, '/')+1:]))
	}
	return strings.Join(out, ", ")
}

func TestResolveReportsALoopOfLinks(t *testing.T) {
	if _, err := access.Resolve(hosttest.New().Symlink("/a", "b").Symlink("/b", "/a"), "/a"); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("got %v", err)
	}
}

// FuzzAccounts checks that no /etc/passwd or /etc/group stops the answer.
func FuzzAccounts(f *testing.F) {
	f.Add("a:x:1:1::/:/bin/sh\n+::::::\n", "g:x:990:a, b\n:\n")
	f.Fuzz(func(t *testing.T, passwd, group string) {
		h := withKey().File("/etc/passwd", passwd).File("/etc/group", group)
		accounts, err := access.ReadAccounts(h)
		p, resolveErr := access.Resolve(h, key)
		if err = errors.Join(err, resolveErr); err != nil {
			t.Fatal(err)
		}
		if _, writers := accounts.Who(p, access.Anybody); len(writers) > 0 {
			t.Errorf("root's file has the writers %s", describe(writers))
		}
	})
}
