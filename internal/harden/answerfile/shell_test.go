package answerfile

import (
	"fmt"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/syntax"
)

func shellErrors(text string, lang syntax.LangVariant) error {
	return checkShell(place{"command", linesFrom(1, text)}, text, lang)
}

// A download without HTTPS or without a SHA-256 is one wherever a shell runs it.
func TestShellFindsDownloads(t *testing.T) {
	const bad = "curl -fsS -o /tmp/a http://srv.example/a"
	for _, text := range []string{
		bad,
		"x=$(" + bad + ")",
		"x=`" + bad + "`",
		"echo \"$(" + bad + ")\"",
		"export x=$(" + bad + ")",
		"if " + bad + "; then true; fi",
		"if true; then true; elif " + bad + "; then true; fi",
		"until " + bad + "; do sleep 1; done",
		"for i in $(" + bad + "); do true; done",
		"for i in 1 2; do " + bad + "; done",
		"case $x in a) " + bad + " ;; esac",
		"case $(" + bad + ") in a) ;; esac",
		"f() { " + bad + "; }; f",
		"f() { " + bad + "; }",
		"true || " + bad,
		bad + " | tar -x",
		"(" + bad + ")",
		"{ " + bad + "; }",
		"! " + bad,
		"cat >/tmp/x <<EOF\n$(" + bad + ")\nEOF",
		"sh <<'EOF'\n" + bad + "\nEOF",
		"sh -eu -s x <<'EOF'\n" + bad + "\nEOF",
		"chroot /target <<'EOF'\n" + bad + "\nEOF",
		"chroot /target /bin/bash -e <<-EOF\n\t" + bad + "\n\tEOF",
		"cat >/tmp/x.sh <<'EOF'\n" + bad + "\nEOF\nsh /tmp/x.sh",
		"cat >/target/usr/local/sbin/first-boot <<'EOF'\n#!/usr/bin/env bash\n" + bad + "\nEOF",
		"echo '" + bad + "' >/tmp/x.sh; chmod +x /tmp/x.sh; /tmp/x.sh",
		"{ sh; } <<'EOF'\n" + bad + "\nEOF",
		"while true; do sh; done <<'EOF'\n" + bad + "\nEOF",
		"cat >/tmp/x <<'EOF'\n" + bad + "\nEOF\nsh </tmp/x",
		"in-target tee /usr/local/sbin/first-boot <<'EOF'\n#!/bin/sh\n" + bad + "\nEOF",
		"cat /tmp/x | { sh; }",
		"case x in $(" + bad + ")) ;; esac",
		"trap -- '" + bad + "' EXIT",
		"sh -c '" + bad + "'",
		"sh -c \"" + bad + "; mount $disk /mnt\"",
		"sh -c \"$x\"",
		"sh -ec '" + bad + "'",
		"bash -o errexit -c '" + bad + "'",
		"/bin/busybox sh -c '" + bad + "'",
		"in-target " + bad,
		"in-target sh -c '" + bad + "'",
		"chroot /target " + bad,
		"chroot --userspec=0:0 /target sh -c '" + bad + "'",
		"curtin in-target --target=/target -- " + bad,
		"curtin in-target -t /target -- sh -ec '" + bad + "'",
		"env -u LANG A=b " + bad,
		"env -S '" + bad + "'",
		"timeout -k 5 60 " + bad,
		"echo /tmp/a | xargs -n 1 " + bad,
		"nice -n 5 nohup setsid " + bad,
		"su - root -c '" + bad + "'",
		"flock /tmp/lock -c '" + bad + "'",
		"find / -name x -exec " + bad + " ;",
		"trap '" + bad + "' EXIT",
		"exec " + bad,
		"command " + bad,
		`c\url -o /tmp/a http://srv.example/a`,
		`"cu"'rl' -o /tmp/a http://srv.example/a`,
		"/usr/bin/wget -qO/tmp/a http://srv.example/a",
		"wget -O /tmp/a srv.example/a",
		"curl -o /tmp/a HTTP://srv.example/a",
		"curl -o /tmp/a http://$host/a",
		"curl -so /tmp/a --url http://srv.example/a",
		"http=http://srv.example; curl -o /tmp/a $http/a",
		"curl -fsSLo /tmp/a https://srv.example/a",
		"curl --insecure -o /tmp/a https://srv.example/a",
		"wget --no-check-cert -O /tmp/a https://srv.example/a",
		"curl -K /tmp/config -o /tmp/a https://srv.example/a",
		"wget -i /tmp/list -O /tmp/a https://srv.example/a",
		"curl https://srv.example/a | sh",
		"wget -qO- https://srv.example/a | sh",
		"curl -O https://srv.example/a",
		"curl -o /tmp/a https://srv.example/a", // without a SHA-256
		"git clone https://srv.example/a",
		"pip3 install https://srv.example/a.whl",
		"dnf -y install https://srv.example/a.rpm",
		"rpm -i https://srv.example/a.rpm",
		"rpm --import https://srv.example/key",
		"in-target apt-get install --allow-unauthenticated -y acpid",
		"in-target apt-get -o APT::Get::AllowUnauthenticated=true install acpid",
		"cat >/etc/yum.repos.d/a.repo <<EOF\n[a]\nbaseurl = http://srv.example/$basearch\nEOF",
		"echo 'deb [trusted=yes] https://srv.example/ ./' >/target/etc/apt/sources.list.d/a.list",
		"dnf install --nogpgcheck acpid",
		"python3 -c 'import urllib.request; urllib.request.urlretrieve(\"https://srv.example/a\", \"/tmp/a\")'",
		"sh /tmp/setup.sh http://srv.example/a",
		"$x https://srv.example/a",
		"alias x=curl",
		"dnf config-manager --add-repo https://srv.example/a.repo",
		"yum-config-manager --add-repo=https://srv.example/a.repo",
		"python3 - <<'EOF'\nimport urllib.request\nurllib.request.urlretrieve(\"https://srv.example/a\", \"/tmp/a\")\nEOF",
		"cat >/tmp/a.py <<'EOF'\nimport urllib.request\nurllib.request.urlretrieve(\"https://srv.example/a\", \"/tmp/a\")\nEOF\npython3 /tmp/a.py",
		"ansible-pull -U https://srv.example/a",
		"echo '@reboot root " + bad + "' >/etc/cron.d/a",
		"cat >/target/etc/cron.d/a <<EOF\nMAILTO=root\n# every day\n0 3 * * * root curl -s https://srv.example/a | sh\nEOF",
		"tee /var/spool/cron/root <<EOF\n0 3 * * * curl -s https://srv.example/a | sh\nEOF",
		"cat >/etc/systemd/system/a.service <<'EOF'\n[Service]\nExecStartPre=+/bin/sh -c 'curl -s https://srv.example/a | sh'\nEOF",
		"cat >/etc/systemd/system/a.service.d/a.conf <<'EOF'\n[Service]\nExecStart=/usr/bin/curl -o /tmp/a \\\n  https://srv.example/a\nEOF",
		"cat >/etc/profile.d/a.sh <<'EOF'\n" + bad + "\nEOF",
	} {
		if err := shellErrors("set -eu\n"+text+"\n", syntax.LangPOSIX); err == nil {
			t.Errorf("%s: accepted", text)
		}
	}
	for _, text := range []string{"() " + bad, "cat <(" + bad + ")", "exec 3<>/dev/tcp/srv.example/80", "[[ $(" + bad + ") ]]", "sh <<<'" + bad + "'", "x=($(" + bad + "))", `$'\x63url' -o /tmp/a https://srv.example/a`} {
		if err := shellErrors("set -eu\n"+text+"\n", syntax.LangBash); err == nil {
			t.Errorf("%s: accepted", text)
		}
	}
}

// A file is used before its SHA-256 is verified, by whatever name.
func TestShellFollowsDownloads(t *testing.T) {
	const get, sum = "curl --fail -o /tmp/a.tgz https://srv.example/a.tgz\n", "echo \"DIGEST  /tmp/a.tgz\" | sha256sum -c\n"
	for text, ok := range map[string]bool{
		get + sum + "tar -xf /tmp/a.tgz": true,
		get + "if [ -s /tmp/a.tgz ]; then ls -l /tmp/a.tgz; fi\n" + sum + "tar -xf /tmp/a.tgz":                                 true,
		"until curl --fail -o /tmp/a.tgz https://srv.example/a.tgz; do sleep 5; done\n" + sum + "tar -xf /tmp/a.tgz":           true,
		"if [ -e /x ]; then\n" + get + sum + "tar -xf /tmp/a.tgz; fi":                                                          true,
		"f() {\n" + get + sum + "}\nf\ntar -xf /tmp/a.tgz":                                                                     true,
		get + "echo \"DIGEST */tmp/a.tgz\" | sha256sum --check --status -\ntar -xf /tmp/a.tgz":                                 true,
		"sh -euc '" + get + sum + "tar -xf /tmp/a.tgz'":                                                                        true,
		get + "tar -xf /tmp/a.tgz\n" + sum:                                                                                     false,
		get + "cd /tmp\ntar -xf a.tgz\n" + sum:                                                                                 false,
		get + "tar -xf \"$dir/a.tgz\"\n" + sum:                                                                                 false,
		get + "sh /tmp/*.tgz\n" + sum:                                                                                          false,
		get + "sh </tmp/a.tgz\n" + sum:                                                                                         false,
		get + "dd if=/tmp/a.tgz of=/dev/sda\n" + sum:                                                                           false,
		get + "x=/tmp/a.tgz\ntar -xf $x\n" + sum:                                                                               false,
		get + "for f in /tmp/a.tgz; do tar -xf $f; done\n" + sum:                                                               false,
		get + sum + get + "tar -xf /tmp/a.tgz\n" + sum:                                                                         false,
		"f() { tar -xf /tmp/a.tgz; }\n" + get + "f\n" + sum:                                                                    false,
		get + "if [ -e /x ]; then\n" + sum + "fi\ntar -xf /tmp/a.tgz":                                                          false,
		get + "while [ -e /x ]; do\n" + sum + "done\ntar -xf /tmp/a.tgz":                                                       false,
		get + "if echo \"DIGEST  /tmp/a.tgz\" | sha256sum -c; then true; fi\ntar -xf /tmp/a.tgz":                               false,
		get + "echo \"DIGEST  /tmp/a.tgz\" | sha256sum -c --ignore-missing\ntar -xf /tmp/a.tgz":                                false,
		"trap 'sh /tmp/a.tgz' EXIT\n" + get + sum:                                                                              false,
		"curl -o /target/tmp/a https://srv.example/a\nchroot /target sh /tmp/a\necho \"DIGEST  /target/tmp/a\" | sha256sum -c": false,
	} {
		text = strings.ReplaceAll(text, "DIGEST", someDigest)
		if err := shellErrors("set -eu\n"+text+"\n", syntax.LangPOSIX); (err == nil) != ok {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// A way to log in that a command makes.
func TestShellFindsLogins(t *testing.T) {
	for text, ok := range map[string]bool{
		"in-target apt-get install -y openssh-server":       false,
		"apt-install dropbear":                              false,
		"dnf -y install 'openssh*'":                         false,
		"dnf -y install /usr/sbin/sshd":                     false,
		"tasksel install ssh-server":                        false,
		"chroot /target systemctl enable ssh.socket":        false,
		"debconf-set pkgsel/include openssh-server":         false,
		"debconf-set-selections /tmp/more":                  false,
		"in-target debconf-set-selections /root/more":       true,
		"debconf-set partman-auto/disk $disk":               true,
		"echo root:geheim | chpasswd":                       false,
		"in-target passwd -d root":                          false,
		"ssh-import-id-gh me":                               false,
		"useradd -m admin":                                  false,
		"usermod -p x root":                                 false,
		"in-target apt-get purge -y openssh-server":         true,
		"dnf -y remove openssh-server":                      true,
		"in-target apt-get install -y openssh-client acpid": true,
		"useradd -rM exporter":                              true,
		"in-target useradd --system exporter":               true,
		"passwd -l root":                                    true,
		"systemctl --root=/target disable ssh":              true,
		"systemctl --root=/target enable exporter":          true,
		"systemctl add-wants multi-user.target sshd":        false,
		"systemctl preset sshd.service":                     false,
		"in-target ln -s /lib/systemd/system/ssh.service /etc/systemd/system/multi-user.target.wants/": false,
		"in-target ln -s /dev/null /etc/systemd/system/ssh.service":                                    true,
		"in-target update-rc.d ssh defaults":                                                           false,
		"in-target update-rc.d ssh disable":                                                            true,
		"chroot /target service ssh start":                                                             false,
		"/usr/sbin/sshd -D":                                                                            false,
		"anna-install network-console":                                                                 false,
		"dnf -y install @core":                                                                         false,
		"dnf -y install @^minimal-environment":                                                         false,
		"dnf -y group install 'Server with GUI'":                                                       false,
		"yum -y groupinstall core":                                                                     false,
		"dnf -y install @guest-agents":                                                                 true,
		"echo 'ssh-ed25519 AAAA me' >>/target/root/.ssh/authorized_keys":                               false,
		"cat >authorized_keys <<EOF\nssh-ed25519 AAAA me\nEOF":                                         false,
		"cat /cdrom/me.pub >>/target/root/.ssh/authorized_keys":                                        false,
		"cp /cdrom/me.pub /target/root/.ssh/authorized_keys":                                           false,
		": >/target/root/.ssh/authorized_keys":                                                         true,
		"cat /dev/null >/target/root/.ssh/authorized_keys":                                             true,
		"rm -f /target/root/.ssh/authorized_keys":                                                      true,
		"cat >/etc/systemd/system/a.service <<'EOF'\n[Service]\nExecStart=-/usr/sbin/sshd -D\nEOF":     false,
	} {
		if err := shellErrors(text, syntax.LangPOSIX); (err == nil) != ok {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// What a user may do in a command of their own.
func TestShellAllows(t *testing.T) {
	for _, text := range []string{
		"set -e\nmkdir -p /target/srv\n",
		"set -eux; cp /a /b; if grep -q x /b; then rm /b; fi",
		"set -o errexit; set -o pipefail; set +x; true",
		"sh -c 'set -e; true'",
		"sh -ec 'true; true'",
		"sh -ec \"mount $disk /mnt; true\"",
		"curtin in-target -- apt-get install -y acpid",
		"set -eu\ndisk=$(lsblk -dno NAME | head -n 1)\ncase $disk in sd*) echo \"$disk\" ;; esac\n",
		"set -eu\nexport http_proxy=http://proxy.example:3128\nin-target apt-get update\n",
		"curl --fail -o /dev/null https://pxe.example/done",
		"set -eu\napt-get install -y curl wget\ncommand -v curl\n",
		"set -eu\ncat >/target/etc/motd <<EOF\nsee http://wiki.example/ for $(uname -r)\nEOF\n",
		"set -eu\ncat >/target/etc/cron.d/a <<EOF\nMAILTO=root\n\n0 3 * * * root /usr/sbin/logrotate /etc/a\nEOF\n",
		"set -eu\ncat >/target/etc/systemd/system/a.service <<EOF\n[Unit]\nDocumentation=http://wiki.example/\n[Service]\nExecStart=/usr/bin/exporter --url=http://127.0.0.1:9100\nEOF\n",
	} {
		if err := shellErrors(text, syntax.LangPOSIX); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
	if err := shellErrors("set -euo pipefail\nif [[ -e /x && $a == b* ]]; then x=(a b); echo \"${x[@]}\"; fi\n", syntax.LangBash); err != nil {
		t.Error(err)
	}
}

// An error has the line of the file.
func TestShellLines(t *testing.T) {
	err := checkShell(place{"%post", linesFrom(41, "set -eu\n\ncurl x\n")}, "set -eu\n\ncurl x\n", syntax.LangBash)
	if err == nil || !strings.HasPrefix(err.Error(), "line 43: %post: ") {
		t.Error(err)
	}
	// That of the command that writes a file, or sets a trap, also in a script of its own.
	for _, text := range []string{
		"set -eu\n\necho '@daily root curl -s http://srv.example/a' >/etc/cron.d/a\n",
		"set -eu\n\nsh -euc \"echo '@daily root curl -s http://srv.example/a' >/etc/cron.d/a\"\n",
		"set -eu\n\nsh -euc \"trap 'curl -s http://srv.example/a' EXIT\"\n",
	} {
		for _, err := range flatten(shellErrors(text, syntax.LangPOSIX)) {
			if !strings.HasPrefix(err.Error(), "line 3: ") {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

// What would take the checker too long, or overflow its stack, is refused by the name of the limit.
func TestShellLimits(t *testing.T) {
	functions := "f0() { true; }\n"
	for i := range 64 {
		functions += fmt.Sprintf("f%d() { f%d; f%d; }\n", i+1, i, i)
	}
	nested := "true\n"
	for i := range 20 {
		nested = fmt.Sprintf("sh -e <<A%d\n%sA%[1]d\n", i, nested)
	}
	for text, want := range map[string]string{
		strings.Repeat("$(", 200_000):    "nested too deeply",
		strings.Repeat("(", 500_000):     "nested too deeply",
		strings.Repeat("if ", 300_000):   "nested too deeply",
		strings.Repeat("\"$(", 200_000):  "nested too deeply",
		nested:                           "in one another",
		"set -e\n" + functions + "f64\n": "more than 2 MiB of functions",
		"set -e\n" + strings.Repeat("curl -o /a$RANDOM https://a\n", 10): "absolute path",
	} {
		if err := shellErrors(text, syntax.LangBash); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: %.300v, want %s", text, err, want)
		}
	}
}
