package scaffold

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/platform/baremetal"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	// withoutPeople lacks only the flags for people.
	withoutPeople = "platform:vm hypervisor:libvirt name:vault.example.net node-address:192.0.2.11/24 operators:192.0.2.5 "
	// onVM has the user as the only holder and admin.
	onVM         = withoutPeople + "threshold:1 "
	threeHolders = "holder:a=KEY holder:b=KEY holder:c=KEY "
)

// newUser gives the test an empty home, and an empty current directory.
func newUser(t *testing.T) (home string) {
	home = t.TempDir()
	t.Setenv("HOME", home)
	for _, name := range []string{"XDG_CONFIG_HOME", "SUDO_USER", holder.IdentityVariable} {
		t.Setenv(name, "")
	}
	t.Setenv("USER", "erin")
	t.Chdir(t.TempDir())
	return home
}

// request takes flags as NAME:VALUE, and replaces each KEY by a new public key.
func request(flags string) Request {
	r := Request{Dir: "prod", Flags: map[string][]string{}, Identity: holder.NewIdentity("", nil),
		Platforms: []clusterdir.Platform{lab.Platform{}, baremetal.Platform{}, vm.Platform{}}}
	for flag := range strings.FieldsSeq(flags) {
		name, value, _ := strings.Cut(flag, ":")
		if person, found := strings.CutSuffix(value, "=KEY"); found {
			value = person + "=" + must.Get(agekey.Generate()).Recipient().String()
		}
		r.Flags[name] = append(r.Flags[name], value)
	}
	return r
}

func put(t *testing.T, path string, content []byte) {
	must.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.NoError(t, os.WriteFile(path, content, 0o600))
}

func requireNoSecret(t *testing.T) {
	secret := regexp.MustCompile("PRIVATE KEY|AGE-SECRET-KEY|hunter2")
	must.NoError(t, filepath.WalkDir("prod", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && secret.Match(must.Get(os.ReadFile(path))) {
			t.Errorf("%s contains a secret in clear", path)
		}
		return err
	}))
}

func TestUserWithoutAKeyGetsALabWhoseKeysAllWork(t *testing.T) {
	newUser(t)
	r := request("platform:lab")
	r.Terminal = &script{} // It fails at any question.
	if result := must.Get(Init(t.Context(), r)); len(result.Warnings) > 0 || !slices.Equal(result.Admins, []string{"erin"}) {
		t.Errorf("got %+v", result)
	}
	requireNoSecret(t)
	must.Get(r.Dir.Open(r.Platforms))

	must.NoError(t, keyfile.Start(holder.NewIdentity("", nil).Keys))
	open := func(name string) crypto.Signer { return must.Get(sign.OpenKey(r.Dir.Path(name))) }
	certificate := must.Get(secureboot.ParseCertificate(must.Get(os.ReadFile(r.Dir.Path(clusterdir.SecureBootCertificate)))))
	must.Get(secureboot.New(open(clusterdir.SecureBootKey), certificate))
	must.Get(measure.NewPolicyKey(open(clusterdir.PCRPolicyKey)))
	for private, public := range map[string]string{clusterdir.SeedKey: clusterdir.SeedPublicKey, clusterdir.SigningKey: clusterdir.SigningPublicKey} {
		block, _ := pem.Decode(must.Get(os.ReadFile(r.Dir.Path(public))))
		if !bytes.Equal(block.Bytes, must.Get(x509.MarshalPKIXPublicKey(open(private).Public()))) {
			t.Errorf("%s does not belong to %s", public, private)
		}
	}
	must.Get(pki.OpenRoot("prod/keys"))
	must.Get(pki.OpenOperators("prod/keys"))
	must.Get(holder.NewIdentity(r.Dir.Path(clusterdir.RecoveryKey), nil).Keys())
	backup := must.Get(snapshot.ReadIdentities(r.Dir.Path(clusterdir.BackupKey)))[0].(*age.X25519Identity)
	site := must.Get(machines.Open(r.Dir, "lab.hcl", must.Get(bake.Expected(r.Dir))))
	if !bytes.Contains(site.Written.Machines[0].NodeHCL, []byte(backup.Recipient().String())) {
		t.Error("the backups are encrypted to another key")
	}
	must.NoError(t, os.MkdirAll("prod/out", 0o755))
	must.NoError(t, os.WriteFile(r.Dir.Path(clusterdir.PrometheusFile), nil, 0o600)) // up writes it
	if out, err := exec.Command("promtool", "check", "config", "prod/monitoring/prometheus.yml").CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}

func TestSSHKeyIsUsedAndNothingIsReplaced(t *testing.T) {
	home := newUser(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	put(t, home+"/.ssh/id_ed25519", pem.EncodeToMemory(must.Get(ssh.MarshalPrivateKey(key, ""))))
	must.NoError(t, os.Mkdir("prod", 0o755))
	result := must.Get(Init(t.Context(), request(onVM)))
	if !strings.HasPrefix(result.Holders.KeyOf("erin"), "ssh-ed25519 ") || len(result.Warnings) != 1 {
		t.Errorf("got %+v", result)
	}
	before := must.Get(os.ReadFile("prod/keys/ca.pem"))
	for _, dir := range []clusterdir.Directory{"prod", "prod/", "prod/keys/ca.pem", "."} {
		r := request(onVM + "cluster:prod")
		r.Dir = dir
		if _, err := Init(t.Context(), r); err == nil {
			t.Errorf("%s was replaced", dir)
		}
	}
	if !bytes.Equal(before, must.Get(os.ReadFile("prod/keys/ca.pem"))) || len(must.Get(os.ReadDir("."))) != 1 {
		t.Error("a refused init has written something")
	}
}

func TestGitKeepsTheKeysWhateverTheRepositoryIgnores(t *testing.T) {
	newUser(t)
	must.Get(Init(t.Context(), request(onVM)))
	put(t, "prod/"+clusterdir.RecordFile, nil)
	put(t, ".gitignore", []byte("keys/\n**/keys/*\n*.pem\n*.json\n*.txt\n*.state\n"))
	must.NoError(t, exec.Command("git", "init").Run())
	ignored := must.Get(exec.Command("git", "ls-files", "--others", "--ignored", "--exclude-standard").Output())
	if len(ignored) > 0 {
		t.Errorf("git ignores\n%s", ignored)
	}
}

func TestSecretFileMayBeginWithATilde(t *testing.T) {
	put(t, newUser(t)+"/password", []byte("hunter2\r\n"))
	if got, err := readValue(clusterdir.Question{Secret: true}, "~/password"); got != "hunter2" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestCallerWhoIsNoAdminIsWarned(t *testing.T) {
	newUser(t)
	result := must.Get(Init(t.Context(), request(withoutPeople+threeHolders+"log-receiver:192.0.2.8 admin:a admin:d=KEY reader:ci=KEY")))
	if result.Holders.Threshold != 2 || !slices.Equal(result.Admins, []string{"a", "d"}) || !strings.HasPrefix(result.Warnings[0], "You cannot run up") {
		t.Errorf("got %+v", result)
	}
}

func TestOnlyTheUserBecomesAnAdminWithoutBeingNamed(t *testing.T) {
	for holders, want := range map[string]string{"holder:a=KEY holder:b=own.pub holder:c=KEY": "b", threeHolders: "erin"} {
		home := newUser(t)
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		put(t, home+"/.ssh/id_ed25519", pem.EncodeToMemory(must.Get(ssh.MarshalPrivateKey(key, ""))))
		put(t, "own.pub", ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(key.Public()))))
		result := must.Get(Init(t.Context(), request(withoutPeople+"log-receiver:192.0.2.8 "+holders)))
		granted := must.Get(filepath.Glob("prod/keys/admins/*.age"))
		if !slices.Equal(granted, []string{"prod/keys/admins/" + want + ".age"}) || len(result.Warnings) > 0 {
			t.Errorf("%s: the admins are %q, and the warnings %q", holders, granted, result.Warnings)
		}
		if a := result.Approvers; a.Threshold != 2 || a.KeyOf("a") == "" || a.KeyOf("c") == "" || a.KeyOf(want) != "" {
			t.Errorf("%s: the approvers are %+v", holders, a)
		}
	}
}

func TestWrongFlagsLeaveNothingBehind(t *testing.T) {
	home := newUser(t)
	for flags, want := range map[string]string{
		"":                                    "--platform: ",
		"platform:rack":                       "(?s)--name: .*--node-address: .*--bmc-password-file: ",
		"platform:lab nodes:0 name:192.0.2.1": "(?s)not a DNS name.*from 1 to 9",
		"platform:lab name:invalid":           "overlaps",
		"platform:lab from:move":              "--from is for rack, vm, and not for lab",
		"platform:rack bmc-password-file:hunter2":                              "cannot read the file",
		onVM + "bmc-username:root":                                             "--bmc-username is for rack, and not for vm",
		onVM + "name:other.example.net":                                        "more than once",
		onVM + "dns:192.0.2.1,192.0.2.2":                                       "one at a time",
		onVM + "holder:a=KEY admin:a,b":                                        "one at a time",
		onVM + "node-address:127.77.0.11/24":                                   "other machines cannot reach 127.77.0.11",
		onVM + "node-address:192.0.2.255/24":                                   "the first or the last address of 192.0.2.0/24",
		onVM + "cluster:":                                                      "is empty",
		onVM + "backup-region:here":                                            "no effect: --backup-region",
		onVM + "ui:maybe":                                                      "not one of yes, no",
		onVM + "log-receiver:https://a:hunter2@192.0.2.8":                      "contains credentials",
		onVM + "log-receiver:http://192.0.2.8":                                 "does not begin with https",
		onVM + "log-receiver:192.0.2.8:514":                                    "syslog",
		onVM + "log-receiver:192.0.2.8:70000":                                  "from 1 to 65535",
		onVM + "log-receiver:192.0.2.8/loki/api/v1/push":                       "has a path",
		onVM + "log-receiver:127.0.0.1":                                        "cannot reach",
		onVM + "log-receiver:192.0.2.8 log-receiver-ca:absent":                 "--log-receiver-ca: .*absent",
		onVM + "log-receiver:logs.example.net gateway:192.0.2.1 ntp:192.0.2.1": "would not find the log receiver",
		onVM + "holder:alice":                                                  "a name and a public key",
		onVM + "holder:a=AGE-SECRET-KEY-1hunter2":                              "this is the private key",
		withoutPeople + "holder:a=KEY holder:a=KEY":                            "listed twice",
		withoutPeople:                                       "--holder: .*production needs three",
		withoutPeople + "holder:a=KEY admin:a":              "(?s)1 of 1 key holders would be required.*--threshold 1",
		withoutPeople + "holder:a=KEY holder:b=KEY admin:a": "(?s)2 of 2 key holders would be required.*--threshold 2",
		withoutPeople + threeHolders:                        "(?s)you would be the only admin.*--admin",
		withoutPeople + "holder:a=KEY threshold:2":          "the threshold 2",
		onVM + "holder:a=KEY admin:b":                       "b is not a holder",
		onVM + "holder:a=KEY reader:A=KEY":                  "two public keys",
		onVM + "gateway:192.0.2.12 dns:192.0.2.1":           "of the gateway",
	} {
		_, err := Init(t.Context(), request(flags))
		if !errors.As(err, new(FlagError)) || !regexp.MustCompile(want).MatchString(hints.Render(err)) || strings.Contains(hints.Render(err), "hunter2") {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
		if left := append(must.Get(os.ReadDir(".")), must.Get(os.ReadDir(home))...); len(left) > 0 {
			t.Fatalf("%s: %v is left", flags, left)
		}
	}
}

func TestOccupiedDirectoryGetsTheHintThatFitsIt(t *testing.T) {
	for file, want := range map[string]string{
		".git/HEAD":   "such as prod/cluster",
		"keys/ca.pem": "run imagebuild up prod",
	} {
		newUser(t)
		put(t, "prod/"+file, nil)
		if _, err := Init(t.Context(), request("platform:lab")); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("with %s: got %v, want %q", file, err, want)
		}
	}
}

// script answers the questions that begin with its keys, and presses Enter at all others.
type script struct {
	answers map[string][]string
	screen  []string
}

func (s *script) Say(sentence string) { s.screen = append(s.screen, sentence) }

func (s *script) Ask(prompt string, secret bool) (line string, err error) {
	if s.answers == nil || len(s.screen) > 100 {
		return "", io.EOF
	}
	for start, answers := range s.answers {
		if strings.HasPrefix(prompt, start) && len(answers) > 0 {
			line = answers[0]
			s.answers[start] = answers[1:]
		}
	}
	s.Say(prompt)
	if !secret {
		s.Say(line)
	}
	return line, nil
}

func TestTerminalIsAskedForWhatIsMissing(t *testing.T) {
	newUser(t)
	terminal := &script{answers: map[string][]string{
		"Platform": {"vm"}, "DNS name": {"", "https://vault", " Vault.example.net "}, "Secret key": {" hunter2"},
		"Address of the first": {"192.0.2.11/24"}, "  Another": {"192.0.2.21/24"},
	}}
	r := request("threshold:1 hypervisor:libvirt operators:192.0.2.5 backup-store:https://s3.example.net/backups backup-access-key:id")
	r.Terminal = terminal
	result := must.Get(Init(t.Context(), r))
	screen := strings.Join(terminal.screen, "\n")
	if result.Hostname != "vault.example.net" || !strings.Contains(screen, "not a DNS name") || regexp.MustCompile("hunter2|Hypervisor").MatchString(screen) {
		t.Errorf("got %+v after\n%s", result, screen)
	}
	if !strings.Contains(screen, "a holder's name [Enter: you alone]:") {
		t.Errorf("the question for the admins does not say what Enter does:\n%s", screen)
	}
	requireNoSecret(t)
	site, seed := openSite(t)
	if got := string(seed["strongroom.snapshot.secret"]); got != " hunter2\n" || site.Written.Machines[2].Address != "192.0.2.22" {
		t.Errorf("got %q and %s", got, site.Written.Machines[2].Address)
	}
}

func TestThresholdIsCheckedBeforeTheNextQuestion(t *testing.T) {
	newUser(t)
	flags := strings.Replace(withoutPeople, "name:vault.example.net", threeHolders, 1)
	terminal := &script{answers: map[string][]string{"DNS name": {"a.example.net"}, "Number of key": {"4", "1", "3"}, "Admins": {"a"}}}
	r := request(flags + "threshold:4")
	r.Terminal = terminal
	result, err := Init(t.Context(), r)
	before, _, _ := strings.Cut(strings.Join(terminal.screen, "\n"), "Admins")
	if err != nil || result.Holders.Threshold != 3 || !strings.Contains(before, "--threshold: the threshold 4") {
		t.Errorf("got %+v and %v after %q", result, err, terminal.screen)
	}
}

// openSite also returns the files of the first machine's seed.
func openSite(t *testing.T) (*machines.Inventory, map[string][]byte) {
	must.NoError(t, keyfile.Start(holder.NewIdentity("", nil).Keys))
	site := must.Get(machines.Open("prod", "libvirt.hcl", must.Get(bake.Expected("prod"))))
	return site, must.Get(site.Written.SeedFiles(&site.Written.Machines[0]))
}
