package answerfile

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/harden"
	"github.com/strongroom/strongroom/internal/testkit/answertest"
)

func find(t testing.TB, id string) distribution.Distribution {
	t.Helper()
	d, err := distribution.Find(distribution.Installed, id)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// config is one that holds water.
func config(t testing.TB, id string) Config {
	t.Helper()
	c := Config{
		Distribution: find(t, id), URL: "https://srv.example/node", Disk: "/dev/disk/by-id/ata-DISK_1234", Data: "/var/lib/vault", Audit: "/var/log/vault",
	}
	if Installer(c.Distribution) == Kickstart {
		c.Source = "https://mirror.example/9/BaseOS/x86_64/os"
	}
	if err := c.Complete(); err != nil {
		t.Fatal(err)
	}
	return c
}

var someDigest = strings.Repeat("0123456789abcdef", 4)

func TestRenderedFilesAreStrict(t *testing.T) {
	for _, id := range []string{"debian/bookworm", "debian/trixie", "ubuntu/resolute", "ubuntu/noble", "rhel/10", "rhel/9"} {
		c := config(t, id)
		if err := Check("x", render(c, someDigest)); err != nil {
			t.Errorf("%s: %v", id, err)
		}
	}
}

// A config that does not hold water is refused with all that is wrong, each mistake by its attribute.
func TestCompleteRefuses(t *testing.T) {
	c := Config{
		Distribution: find(t, "rhel/9"), URL: "http://srv.example/$(id)", Disk: "/dev/sda", CA: "x", Source: "http://mirror.example/BaseOS", Proxy: "proxy:3128",
		Network: &Network{Address: "192.0.2.10", Gateway: "198.51.100.1", Nameserver: []string{"one"}},
	}
	err := c.Complete()
	if err == nil {
		t.Fatal("it passes")
	}
	for _, attribute := range []string{"url: ", "disk: ", "ca: ", "source: ", "proxy: ", "network.address: ", "network.gateway: ", "network.nameservers: "} {
		if !strings.Contains(err.Error(), attribute) {
			t.Errorf("nothing of %q: %v", attribute, err)
		}
	}
	for _, disk := range []string{"/dev/disk/by-id/ata-X-part1", "/dev/disk/by-id/../sda", "/dev/disk/by-id/a;reboot", "/dev/disk/by-path/x"} {
		c := Config{Distribution: find(t, "debian/trixie"), URL: "https://srv.example/node", Disk: disk}
		if err := c.Complete(); err == nil || !strings.Contains(err.Error(), "disk: ") {
			t.Errorf("%s: %v", disk, err)
		}
	}
}

// Whatever text a value has, it is rendered as it is, or refused by its name.
func TestValuesStayText(t *testing.T) {
	values := map[string]func(*Config) *string{
		"url: ":                 func(c *Config) *string { return &c.URL },
		"disk: ":                func(c *Config) *string { return &c.Disk },
		"source: ":              func(c *Config) *string { return &c.Source },
		"proxy: ":               func(c *Config) *string { return &c.Proxy },
		"network.address: ":     func(c *Config) *string { return &c.Network.Address },
		"network.gateway: ":     func(c *Config) *string { return &c.Network.Gateway },
		"network.nameservers: ": func(c *Config) *string { return &c.Network.Nameserver[0] },
	}
	for _, id := range []string{"debian/trixie", "ubuntu/noble", "rhel/9"} {
		for name, value := range values {
			for _, more := range []string{"", "'", `"`, "$(id)", "`id`", "$x", " x", " ", "#x", "\nx: y", "\r", "\\", ";id", "&", "|", "{}", "*", "%41", "%$(id)", ": x", "ü", "\x00", "[x]", "=1", "@a", ",b", "~"} {
				c := config(t, id)
				c.Proxy = "http://proxy.example:3128"
				c.Network = &Network{Address: "192.0.2.10/24", Gateway: "192.0.2.1", Nameserver: []string{"fe80::1"}}
				*value(&c) += more
				want := strings.TrimRight(*value(&c), "/")
				if err := c.Complete(); err != nil {
					if !strings.Contains(hints.Render(err), name) {
						t.Errorf("%s: %s%q: %v", id, name, want, err)
					}
					continue
				}
				text := string(render(c, someDigest))
				if err := Check(FileName(Installer(c.Distribution)), []byte(text)); err != nil {
					t.Errorf("%s: %s%q: %v", id, name, want, err)
				}
				for _, special := range []string{"'", `"`, "$", "`", " ", "#", "\n", "\r", `\`, ";", "&", "|", "{", "*", "ü", "\x00", "[x"} {
					if strings.Contains(want, special) {
						t.Errorf("%s: %s%q is accepted", id, name, want)
					}
				}
			}
		}
	}
}

// AppStream lies beside BaseOS.
func TestAppStream(t *testing.T) {
	for source, want := range map[string]string{
		"https://mirror.example/9/BaseOS/x86_64/os/":                    "https://mirror.example/9/AppStream/x86_64/os/",
		"https://mirror.example/9/BaseOS":                               "https://mirror.example/9/AppStream",
		"https://cdn.example/rhel9/9/x86_64/baseos/os":                  "https://cdn.example/rhel9/9/x86_64/appstream/os",
		"https://yum.example/repo/OracleLinux/OL9/baseos/latest/x86_64": "https://yum.example/repo/OracleLinux/OL9/appstream/x86_64",
	} {
		c := config(t, "rhel/9")
		c.Source = source
		if text := string(render(c, someDigest)); !strings.Contains(text, "--baseurl="+want+"\n") {
			t.Errorf("%s: want AppStream at %s: %s", source, want, text)
		}
	}
}

func TestAmazonLinuxHasNoInstaller(t *testing.T) {
	c := Config{Distribution: find(t, "amazon/2023")}
	if err := c.Complete(); err == nil || !strings.Contains(err.Error(), "Amazon Linux 2023 has no installer") {
		t.Errorf("%v", err)
	}
}

// A source of which the other repository cannot be derived is an error, not the same repository twice.
func TestSourceNeedsBaseOS(t *testing.T) {
	c := config(t, "rhel/9")
	c.Source = "https://mirror.example/rhel9-dvd"
	if err := c.Complete(); err == nil || !strings.Contains(hints.Render(err), "source: ") || !strings.Contains(hints.Render(err), "BaseOS") {
		t.Errorf("%v", err)
	}
}

// The security updates come by the protocol of the mirror, for which the installer sets the proxy.
func TestSecurityUpdatesUseTheProxy(t *testing.T) {
	for source, want := range map[string]string{
		"https://deb.debian.org/debian": "d-i apt-setup/local0/repository string https://deb.debian.org/debian-security trixie-security main\n",
		"http://mirror.example/debian":  "d-i apt-setup/security_host string mirror.example\n",
	} {
		c := config(t, "debian/trixie")
		c.Source, c.Proxy = source, "http://proxy.example:3128"
		text := string(render(c, someDigest))
		services := strings.Contains(text, "apt-setup/services-select multiselect security, updates\n")
		if !strings.Contains(text, want) || services != strings.HasPrefix(source, "http:") {
			t.Errorf("%s: want %q: %s", source, want, text)
		}
	}
}

// Name and version go into os-release, which shells read.
func TestNamesStayText(t *testing.T) {
	for _, name := range []string{"a b", "$(id)", "`id`", "it's", `"`, "a\nb", "ü", "a;b", "a&b", `a\b`} {
		for attribute, spec := range map[string]harden.Spec{"image_name: ": {Name: name, Version: "1.0"}, "image_version: ": {Name: "strongroom", Version: name}} {
			if _, err := Make(config(t, "debian/trixie"), spec, ""); err == nil || !strings.HasPrefix(hints.Render(err), attribute) {
				t.Errorf("%s%q: %v", attribute, name, err)
			}
		}
	}
}

// Only the certificates of a bundle get into the answers, and the command of the installer writes them as they are.
func TestOnlyCertificatesAreRendered(t *testing.T) {
	for _, id := range []string{"debian/trixie", "ubuntu/noble", "rhel/9"} {
		c := config(t, id)
		c.CA = "# Let's Encrypt $(echo RUN)\r\nsubject=CN = `echo RUN`\r\n" + strings.ReplaceAll(otherAuthority, "\n", "\r\n") + "# \"the end\n" + otherAuthority
		if err := c.Complete(); err != nil {
			t.Fatal(err)
		}
		if c.CA != otherAuthority+otherAuthority {
			t.Errorf("%s: the certificates are %q", id, c.CA)
		}
		if err := Check(FileName(Installer(c.Distribution)), render(c, someDigest)); err != nil {
			t.Errorf("%s: %v", id, err)
		}
		script := strings.ReplaceAll(fetchScript(c, someDigest, "wget")[1], ">"+caFile, "")
		if out, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil || string(out) != c.CA {
			t.Errorf("%s: %s: %v, %s", id, script, err, out)
		}
	}
}

// Linux limits an argument of sh -c, by which Debian's and Ubuntu's installers run a command. Anaconda writes it to a file.
func TestManyCertificates(t *testing.T) {
	for id, fits := range map[string]bool{"debian/trixie": false, "ubuntu/noble": false, "rhel/9": true} {
		c := config(t, id)
		c.CA = strings.Repeat(otherAuthority, 250)
		err := c.Complete()
		if fits && err != nil || !fits && (err == nil || !strings.Contains(err.Error(), "ca: the command with the 250 certificates is ")) {
			t.Errorf("%s: %v", id, err)
		}
		if err == nil {
			err = Check(FileName(Installer(c.Distribution)), render(c, someDigest))
		}
		if fits && err != nil {
			t.Errorf("%s: %v", id, err)
		}
	}
}

// A static address reaches each installer, and the system where the installer's own files go.
func TestStaticNetwork(t *testing.T) {
	for id, wants := range map[string][]string{
		"debian/trixie": {"netcfg/get_netmask string 255.255.254.0", "netcfg/get_nameservers string 192.0.2.53 192.0.2.54"},
		"rhel/9":        {"--ip=192.0.2.10 --netmask=255.255.254.0 --gateway=192.0.2.1 --nameserver=192.0.2.53,192.0.2.54"},
		"ubuntu/noble":  {"addresses: [192.0.2.10/23]", "via: 192.0.2.1", "match: {macaddress: STRONGROOM-PORT}", "address=$(cat /sys/class/net/"},
	} {
		c := config(t, id)
		c.Network = &Network{Address: "192.0.2.10/23", Gateway: "192.0.2.1", Nameserver: []string{"192.0.2.53", "192.0.2.54"}}
		if err := c.Complete(); err != nil {
			t.Fatal(err)
		}
		text := render(c, someDigest)
		if err := Check("x", text); err != nil {
			t.Errorf("%s: %v", id, err)
		}
		for _, want := range wants {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %q", id, want)
			}
		}
		script := string(Script(c, nil))
		if want := id != "rhel/9"; strings.Contains(script, "Address=192.0.2.10/23") != want {
			t.Errorf("%s: the script says of the network %q", id, networkFile(c))
		}
		if strings.Contains(networkFile(c), "[Match]") {
			t.Errorf("%s: the port is known before the installation: %q", id, networkFile(c))
		}
	}
}

// scripts are the shell texts of what is rendered.
func scripts(t *testing.T, c Config) map[string]string {
	t.Helper()
	return map[string]string{
		"script": string(Script(c, []Served{{"a", someDigest, "b"}})),
		"disk":   "set -eu\n" + strings.Join(checkDisk(c, "echo $reason; exit 1"), "\n"),
		"joined": "set -eu; " + strings.Join(checkDisk(c, "echo $reason; exit 1"), "; "),
		"fetch":  "set -eu; " + strings.Join(fetchScript(c, someDigest, "wget"), "; "),
		"curl":   "set -eu\n" + strings.Join(fetchScript(c, someDigest, "curl"), "\n"),
	}
}

// The shells of the installers read what is rendered, and so does shellcheck.
func TestScriptsAreShell(t *testing.T) {
	checkers := map[string][]string{"dash": {"dash", "-n"}, "busybox": {"busybox", "sh", "-n"}, "bash": {"bash", "--posix", "-n"}, "shellcheck": {"shellcheck", "--shell=sh", "--severity=warning"}}
	for _, id := range []string{"debian/trixie", "ubuntu/noble", "rhel/10", "rhel/9"} {
		for name, text := range scripts(t, config(t, id)) {
			if strings.ContainsAny(text, "'") && (name == "joined" || name == "fetch") {
				t.Errorf("%s: %s: a single quote ends the command of a preseed: %s", id, name, text)
			}
			file := filepath.Join(t.TempDir(), "script")
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			for checker, argv := range checkers {
				if _, err := exec.LookPath(argv[0]); err != nil {
					t.Run(checker, func(t *testing.T) { t.Skipf("needs %s (make deps)", checker) })
					delete(checkers, checker)
					continue
				}
				if out, err := exec.Command(argv[0], append(argv[1:], file)...).CombinedOutput(); err != nil {
					t.Errorf("%s: %s: %s: %v\n%s", id, name, checker, err, out)
				}
			}
		}
	}
}

// debconf reads the preseed.
func TestPreseedIsDebconf(t *testing.T) {
	if _, err := exec.LookPath("debconf-set-selections"); err != nil {
		t.Skip("debconf-set-selections is not here")
	}
	cmd := exec.Command("debconf-set-selections", "--checkonly")
	cmd.Stdin = strings.NewReader(string(render(config(t, "debian/trixie"), someDigest)))
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%v: %s", err, out)
	}
}

// variants returns the answer file of a distribution with DHCP, and with all options.
func variants(t *testing.T, id string) []string {
	t.Helper()
	static := config(t, id)
	static.Network = &Network{Address: "192.0.2.10/23", Gateway: "192.0.2.1", Nameserver: []string{"192.0.2.53"}}
	static.Proxy, static.CA = "http://proxy.example:3128/", otherAuthority
	return []string{string(render(config(t, id), someDigest)), string(render(static, someDigest))}
}

func TestKickstartIsKickstart(t *testing.T) {
	for id, version := range map[string]string{"rhel/9": "RHEL9", "rhel/10": "RHEL10"} {
		for _, text := range variants(t, id) {
			answertest.Kickstart(t, version, text)
		}
	}
}

func TestAutoinstallIsAutoinstall(t *testing.T) {
	for _, text := range variants(t, "ubuntu/noble") {
		answertest.Autoinstall(t, text)
	}
}

// otherAuthority has signed nothing here.
const otherAuthority = `-----BEGIN CERTIFICATE-----
MIIBejCCAR+gAwIBAgIURhoiVu+zdTjtNmdfaXdnSB7/ItYwCgYIKoZIzj0EAwIw
EjEQMA4GA1UEAwwHdGVzdC1jYTAeFw0yNjExMjIxNjM3MjJaFw0yNjEyMjIxNjM3
MjJaMBIxEDAOBgNVBAMMB3Rlc3QtY2EwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AASJV+5iCRw/WzwmvG1GgA6xr7nWCEfVq5ENv6Wvo7Ej3qAidi/BglGq+6WNPD5M
sOPqdupESUZAzxh/dishjEEyo1MwUTAdBgNVHQ4EFgQUQqnPzXdBL6zWuT66yJzw
GEAz6zcwHwYDVR0jBBgwFoAUQqnPzXdBL6zWuT66yJzwGEAz6zcwDwYDVR0TAQH/
BAUwAwEB/zAKBggqhkjOPQQDAgNJADBGAiEAurQITr2+c2eUjwBPoL0HG7s6V8Ye
Bw1oNs0bBYlglo8CIQC0Shb7Y45RIU89MkyqpyCHh6plkLr5g8Tt85SSEzbf5w==
-----END CERTIFICATE-----
`
