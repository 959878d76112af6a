package answerfile

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// broken is one change to what was rendered, and what the checks have to say to it.
type broken struct{ old, new, says string }

func TestChecksRefuse(t *testing.T) {
	for id, changes := range map[string][]broken{
		"debian/trixie": {
			{"d-i passwd/make-user boolean false", "d-i passwd/make-user boolean true", `must be "false", not`},
			{"passwd/root-password-crypted password *", "passwd/root-password password geheim", "passwd/root-password: unsupported question"},
			{"d-i clock-setup/utc boolean true", "d-i clock-setup/utc string true", "type must be boolean"},
			{"d-i clock-setup/ntp boolean false", "d-i clock-setup/ntp boolean no", "must be true or false"},
			{"d-i clock-setup/utc boolean true", "d-i clock-setup/ntp boolean false", "duplicate question"},
			{"d-i clock-setup/utc boolean true", "d-i debian-installer/allow_unauthenticated_ssl boolean true", "unsupported question"},
			{"d-i clock-setup/utc boolean true", "d-i clock-setup/utc", "want an owner"},
			{"tasksel tasksel/first multiselect", "tasksel tasksel/first multiselect ssh-server", "must be \"\", not"},
			{"pkgsel/include string ", "pkgsel/include string openssh-server ", "allows remote login"},
			{"filesystem{ ext4 } mountpoint{ /var/log/vault }", "method{ swap }", "swap is not allowed"},
			{"  sh /tmp/strongroom-install.sh;", "  true;", "the file must run both"},
			{"sh /tmp/strongroom-install.sh verify", "true", "the file must run both"},
			{"partman-auto/method string regular", "partman-auto/method string lvm", "must be \"regular\""},
			{"local0/repository string https", "local0/repository string [trusted=yes] https", "must begin with https://"},
		},
		"rhel/9": {
			{"rootpw --lock", "rootpw geheim", "rootpw requires --lock"},
			{"selinux --enforcing", "selinux --permissive", "option --permissive"},
			{"selinux --enforcing\n", "", "selinux is missing"},
			{"firewall --enabled", "firewall --disabled", "firewall requires --enabled"},
			{"zerombr", "user --name=admin --password=x", "unsupported command user"},
			{"zerombr", "sshkey --username=root x", "unsupported command sshkey"},
			{"zerombr", "%include http://srv/x", "includes a file without a digest"},
			{"zerombr", "keyboard de", "duplicate command keyboard"},
			{"url --url=https://", "url --url=http://", "not a URL of the form https://"},
			{"url --url=https://", "url --noverifyssl --url=https://", "--noverifyssl"},
			{"clearpart --all --drives=disk/by-id/ata-DISK_1234", "clearpart --all", "clearpart requires --drives="},
			{"clearpart --all --drives=disk/by-id/ata-DISK_1234", "clearpart --all --drives=disk/by-id/other", "the same disk"},
			{"ignoredisk --only-use=disk/by-id/ata-DISK_1234", "ignoredisk --only-use=sda", "the same disk"},
			{"part /boot --fstype=xfs", "part swap --fstype=swap", "swap is not allowed"},
			{"-openssh-server", "openssh-server", "allows remote login"},
			{"\n%post --nochroot --erroronfail", "\n%post --nochroot", "%post requires --erroronfail"},
			{"\n%post --nochroot --erroronfail", "\n%post --erroronfail", "requires --nochroot"},
			{"%onerror --log=/tmp/strongroom-error.log", "%addon com_redhat_kdump --disable", "section %addon"},
			{"\nsh /tmp/strongroom-install.sh\n", "\n# sh /tmp/strongroom-install.sh\n", "the file must run both"},
			{`echo "sh /tmp/`, `#echo "sh /tmp/`, "the file must run both"},
			{"zerombr", "timesource --ntp-server=ntp.example.net", "unsupported command timesource"},
			{"bootloader ", "bootloader --append='console=tty0 selinux=0' ", "line 18: bootloader: the control kernel-defences-not-waived forbids the kernel argument selinux=0"},
			{"bootloader ", "bootloader --append mitigations=auto,off ", "forbids the kernel argument mitigations=auto,off"},
			{"bootloader ", "bootloader --append=systemd.debug-shell=1 ", "the control kernel-start-not-diverted forbids"},
			{"bootloader ", "bootloader --append=lockdown=none ", "forbids the kernel argument lockdown=none"},
			{"lang en_US.UTF-8", "lang \"en_US.UTF-8", "unterminated quote"},
		},
		"ubuntu/noble": {
			{"#cloud-config\n", "", "the first line is not #cloud-config"},
			{"  ssh: {install-server: false}", "  ssh: {install-server: true}", "autoinstall.ssh.install-server"},
			{"  ssh: {install-server: false}", "  ssh: {install-server: false, authorized-keys: [x]}", "autoinstall.ssh.authorized-keys: must be an empty list"},
			{"swap: {size: 0}", "swap: {size: 1G}", "autoinstall.storage.swap.size"},
			{"users: []", "users: [{name: admin}]", "must be an empty list"},
			{"disable_root: true", "disable_root: false", "must be true"},
			{"  shutdown: reboot", "  late-comands: []", "unsupported key"},
			{"  shutdown: reboot", "  identity: {username: x, hostname: y, password: z}", "creates an account"},
			{"  shutdown: reboot", "  timezone: Europe/Berlin", "duplicate key"},
			{"packages: [", "packages: [openssh-server, ", "allows remote login"},
			{"match: {path: STRONGROOM-DISK}", "match: {size: largest}", "a disk must be selected with"},
			{"      sh /tmp/strongroom-install.sh\n", "", "the file must run both"},
			{"version: 1", "version: 2", "autoinstall.version"},
		},
	} {
		good := string(render(config(t, id), someDigest))
		for _, c := range changes {
			if !strings.Contains(good, c.old) {
				t.Errorf("%s: there is no %q to change", id, c.old)
				continue
			}
			err := Check("file", []byte(strings.Replace(good, c.old, c.new, 1)))
			if err == nil || !strings.Contains(hints.Render(err), c.says) {
				t.Errorf("%s: %q in place of %q: %v, want %q", id, c.new, c.old, err, c.says)
			}
		}
	}
}

// The checks read each spelling as the installer does. says is empty where it reads the file as meant.
func TestChecksReadAsInstallers(t *testing.T) {
	for id, changes := range map[string][]broken{
		"debian/trixie": {
			{"pkgsel/include string ", "pkgsel/include string openssh-server,", "openssh-server allows remote login"},
			{"pkgsel/include string ", "pkgsel/include string less, vim ,", ""},
			{"pkgsel/include string ", "pkgsel/include string \\\n\tssh \\\n ", "ssh allows remote login"},
			{"pkgsel/include string ", "pkgsel/include string openssh-server=1:9.2p1-2 ", "allows remote login"},
			{"pkgsel/include string ", "pkgsel/include string openssh-server/trixie ", "allows remote login"},
			{"pkgsel/include string ", "pkgsel/include string openssh-server:amd64+ ", "allows remote login"},
			{"pkgsel/include string ", "pkgsel/include string openssh-serve. ", ""},
			{"pkgsel/include string ", "pkgsel/include string ^openssh-server$ ", "allows remote login"},
			{"pkgsel/include string ", "pkgsel/include string ?name(ssh) ", "is not the name of a package"},
			{"pkgsel/include string ", "pkgsel/include string x;reboot ", "is not the name of a package"},
			{"tasksel tasksel/first multiselect", "d-i\ttasksel/first multiselect standard, ssh-server", "must be"},
			{"d-i pkgsel/upgrade select", "d-i pkgsel/upgrade string", ""},
			{"d-i pkgsel/upgrade select", "ubiquity pkgsel/upgrade select", ""},
			{"d-i clock-setup/ntp boolean false", "d-i clock-setup/ntp boolean false\nd-i clock-setup/ntp seen true", ""},
			{"d-i clock-setup/ntp boolean false", "d-i clock-setup/ntp boolean false\nd-i clock-setup/ntp seen false", "would prompt"},
			{"d-i clock-setup/ntp boolean", "d-i clock-setup/ntp?= boolean", "kernel's command line only: write clock-setup/ntp"},
			{"d-i clock-setup/ntp", "# time \\\nd-i passwd/user-password password x\nd-i clock-setup/ntp", "passwd/user-password: unsupported"},
		},
		"rhel/9": {
			{"url --url=", "url --url ", ""},
			{"--fstype=xfs", "--fstype \"xfs\"", ""},
			{"url --url=", "url --ur=", "url: unsupported option --ur"},
			{"zerombr", "zerombr\nservices --enabled=chronyd,sshd", "sshd allows remote login"},
			{"rootpw --lock", "rootpw --lock --plaintext geheim", "unsupported option --plaintext"},
			{"rootpw --lock", "rootpw --lock=yes", "write --lock"},
			{"keyboard us", "keyboard --vckeymap us", ""},
			{"firstboot --disable", "firstboot --disabled\neula --accepted", ""},
			{"firewall --enabled", "firewall --enable", ""},
			{"timezone UTC --utc", "timezone --isUtc Europe/Zurich", ""},
			{"part / --fstype=xfs", "part / --asprimary --type xfs", ""},
			{"part / --fstype=xfs", "part / --type=swap", "swap is not allowed"},
			{"part / ", "part /srv --size=1 --ondrive=sda\npart / ", "must use the same disk"},
			{"reboot\n", "shutdown\n", ""},
			{"reboot\n", "reboot # \u2028user --name=admin --password=x\n", "ends the line for the installer"},
			{"zerombr", "\"%include\" /tmp/part", "%include includes a file"},
			{"-openssh-server\n", "", "the group core has openssh-server"},
			{"-openssh-server", "-openssh*", ""},
			{"-openssh-server", "-openssh-server\nopenssh-server # for now", "allows remote login"},
			{"@core", "@^minimal-environment", ""},
			{"@core", "@^Server with GUI", "Server with GUI has cockpit"},
			{"acpid\n", "acpid # power button\n", ""},
			{"acpid\n", "openssh-serv?r\n", "allows remote login"},
			{"acpid\n", "/usr/sbin/sshd\n", "allows remote login"},
			{"acpid\n", "cockpit.x86_64\n", "allows remote login"},
			{"%end\n\n%post", "%end # done\n\n%post", ""},
			{"%end\n\n%post", "\n%post", "%pre has no %end"},
			{"%post --nochroot", "%post --interpreter=/bin/bash --nochroot", ""},
			{"%onerror", "%post --erroronfail --interpreter=/usr/bin/python3\nprint(1)\n%end\n%onerror", ""},
			{"%onerror", "%post --erroronfail\nrpm -q a | grep -q b || dnf -y install c\n%end\n%onerror", ""},
			{"bootloader ", "bootloader --append='console=ttyS1,115200 nosmt net.ifnames=0 selinux=1' ", ""},
			{"%onerror", "%addon com_redhat_kdump --disable\n%end\n%onerror", "unsupported section %addon"},
			{"sh /tmp/strongroom-install.sh\n", "sh /tmp/strongroom-install.sh\nif [[ -e /x ]]; then echo ${y[0]}; fi\n", ""},
		},
		"ubuntu/noble": {
			{"ssh: {install-server: false}", "ssh: {install-server: no, allow-pw: off}", ""},
			{"ssh: {install-server: false}", "ssh: {install-server: false, authorized-keys: []}", ""},
			{"ssh: {install-server: false}", "ssh: {install-server: false, authorized-keys: [ssh-ed25519 AAAA]}", "authorized-keys: must be an empty list"},
			{"ssh: {install-server: false}", "ssh: {install-server: yes}", "must be false, not \"true\""},
			{"ssh: {install-server: false}", "ssh: {install-server: \"false\"}", "must be true or false, not a text"},
			{"ssh: {install-server: false}", "ssh: {install-server: false, allow-pw: true}", "allow-pw: must be false"},
			{"disable_root: true", "disable_root: True", ""},
			{"version: 1", "version: \"1\"", "version: must be a number, not a text"},
			{"packages: [", "packages: [openssh-server=1:9.6, ", "allows remote login"},
			{"packages: [", "packages: [1.5, ", "packages[0]: must be a text, not a number"},
			{"  shutdown: reboot", "  error: 1", "unsupported key"},
			{"  shutdown: reboot", "  shutdown: halt", "must be reboot or poweroff, not \"halt\""},
			{"    version: 2\n", "", "autoinstall.network.version: missing"},
			{"  interactive-sections: []", "  interactive-sections: network", "must be a list, not a text: write interactive-sections: [network]"},
			{"  late-commands:\n", "  late-commands:\n    - [curtin, in-target, --, sh, -c, \"set -e; true\"]\n    - curtin in-target -- systemctl enable chrony\n", ""},
			{"autoinstall:\n", "ssh_pwauth: true\nautoinstall:\n", "unsupported key beside autoinstall"},
			{"autoinstall:\n", "autoinstal:\n", "autoinstall is missing"},
		},
	} {
		good := string(render(config(t, id), someDigest))
		for _, c := range changes {
			if !strings.Contains(good, c.old) {
				t.Errorf("%s: there is no %q to change", id, c.old)
				continue
			}
			err := Check("user-data", []byte(strings.Replace(good, c.old, c.new, 1)))
			if c.says == "" && err != nil || c.says != "" && (err == nil || !strings.Contains(hints.Render(err), c.says)) {
				t.Errorf("%s: %q in place of %q: %v, want %q", id, c.new, c.old, err, c.says)
			}
		}
	}
}

// A file for the root of the installation medium needs neither the line for cloud-init nor the key autoinstall.
func TestCheckAutoinstallYAML(t *testing.T) {
	text := strings.TrimPrefix(string(render(config(t, "ubuntu/noble"), someDigest)), "#cloud-config\n")
	bare := regexp.MustCompile(`(?m)^  `).ReplaceAllString(strings.Replace(text, "autoinstall:\n", "", 1), "")
	for _, file := range []string{text, bare} {
		if err := Check("autoinstall.yaml", []byte(file)); err != nil {
			t.Errorf("%v\n%s", err, file)
		}
		if err := Check("user-data", []byte(file)); err == nil || !strings.Contains(err.Error(), "#cloud-config") {
			t.Errorf("as user data: %v", err)
		}
	}
}

// Each installer's file is the same in every encoding that people save.
func TestCheckReadsEncodings(t *testing.T) {
	for _, id := range []string{"debian/trixie", "rhel/9", "ubuntu/noble"} {
		good := string(render(config(t, id), someDigest))
		wide := binary.LittleEndian.AppendUint16(nil, 0xfeff)
		for _, unit := range utf16.Encode([]rune(good)) {
			wide = binary.LittleEndian.AppendUint16(wide, unit)
		}
		for name, text := range map[string]string{"CRLF": strings.ReplaceAll(good, "\n", "\r\n"), "byte-order mark": "\ufeff" + good, "UTF-16": string(wide)} {
			if err := Check(FileName(Installer(find(t, id))), []byte(text)); err != nil {
				t.Errorf("%s: %s: %v", id, name, err)
			}
		}
	}
}

// Each error names file and line.
func TestCheckFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ks.cfg")
	text := strings.Replace(string(render(config(t, "rhel/9"), someDigest)), "zerombr\n", "zerombr\nuser --name=a\nsshkey --username=a x\n", 1)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	want := file + ": line 16: unsupported command user\n" + file + ": line 17: unsupported command sshkey"
	if err := CheckFile(file); err == nil || hints.Render(err) != want {
		t.Errorf("%v, want %s", err, want)
	}
	if err := CheckFile("/dev/zero"); err == nil || !strings.Contains(err.Error(), "/dev/zero: larger than") {
		t.Errorf("/dev/zero: %v", err)
	}
	if err := CheckFile(file + ".gone"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
}

// A file beyond the limit is refused by its size.
func TestCheckLimits(t *testing.T) {
	for id, comment := range map[string]string{"debian/trixie": "# a\n", "rhel/9": "# a\n", "ubuntu/noble": "# a\n"} {
		text := string(render(config(t, id), someDigest))
		kind := Installer(find(t, id))
		text += strings.Repeat(comment, maxSize[kind]/len(comment))
		if err := Check("x", []byte(text)); err == nil || !strings.Contains(hints.Render(err), "the "+kind+" is ") {
			t.Errorf("%s: %.200v", id, err)
		}
	}
	err := CheckKickstart([]byte(strings.Repeat("user --name=x\n", 1000)))
	if lines := strings.Count(hints.Render(err), "\n") + 1; lines != maxErrors+1 || !strings.HasSuffix(hints.Render(err), "more errors") {
		t.Errorf("%d lines: %.200v", lines, err)
	}
}
