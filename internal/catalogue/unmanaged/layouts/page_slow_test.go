//go:build linux && slow

package layouts

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// withSudo lets the operator use Debian's sudo without a password, and copy files.
const withSudo = `unpack sudo
	printf '%s required pam_permit.so\n' auth account session | tee /etc/pam.d/sudo >/etc/pam.d/sudo-i
	printf '%s\n' 'Defaults secure_path=/usr/local/sbin:/usr/sbin:/usr/bin' 'operator ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers
	unpack openssh-sftp-server
	sshd_config 'Subsystem sftp /usr/lib/openssh/sftp-server'`

// sshConfig leads each name of the page to the one host, from its neighbour in the network.
const sshConfig = `Host vault-*
	HostName 203.0.113.2
	User operator
	IdentityFile ~/key
	StrictHostKeyChecking no
	UserKnownHostsFile /dev/null
	LogLevel error
`

func TestPageChecksHostsOverSSH(t *testing.T) {
	m := start(t, buildHostcheck(t), "hashicorp-package", "unsound")
	m.run(withSudo)
	page := docstest.Follow(t, "docs/existing/check.md")
	home := t.TempDir()
	sh := docstest.NewShell(t, home, os.Environ()...)
	sh.Link("imagebuild", tooltest.Program(t, "imagebuild"))
	sh.Write("key", m.run("cat /.test/keys/operator"))
	sh.Write("config", strings.ReplaceAll(sshConfig, "~", home))
	for _, program := range []string{"ssh", "scp"} {
		sh.Do(fmt.Sprintf(`%[1]s() { nsenter --net=/proc/%d/root/run/netns/lan %[1]s -F %[3]s/config "$@"; }`, program, m.first, home))
	}
	sh.Do("ln -s " + tooltest.Root(t) + "/{cmd,docs,hardening,internal,systemd,go.mod,go.sum} .")
	requireLines := func(output string, lines ...string) {
		t.Helper()
		if missing := docstest.Missing(output, lines); len(missing) > 0 {
			t.Errorf("the output lacks %q:\n%s", missing, output)
		}
	}

	sh.Run(page.Step("go build"))
	check := page.Step("scp")
	report, err := sh.Try(check)
	if err == nil {
		t.Error("the unsound host has passed")
	}
	requireLines(report, check.Prints...)

	page.Step("VAULT_TOKEN").RunWith(func(commands string) {
		sh.Stdin = strings.NewReader("VAULT_TOKEN=" + m.run("cat /.test/token") + commands)
		requireLines(sh.Do("ssh vault-1 bash || test $? = 1"), "api-root-tokens-none")
		sh.Stdin = nil
	})

	sh.Run(page.Step("imagebuild fleet"))
	requireLines(sh.Do("cat fleet.html"), "storage-closed")
}
