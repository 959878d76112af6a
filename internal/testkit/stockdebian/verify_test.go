//go:build boot && slow

package stockdebian

import (
	"bytes"
	"cmp"
	_ "embed" // the scripts
	"encoding/json"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

//go:embed testdata/package.sh
var fromPackage string

// recordings gets what hostcheck has read on each machine, for the tests of internal/catalogue/unmanaged.
var recordings = flag.String("record", "", "write recordings of the machines to `DIRECTORY`")

// record records the machine, if that is wanted.
func (s *vaultServer) record(t *testing.T, name string) {
	t.Helper()
	if *recordings == "" {
		return
	}
	if err := os.WriteFile(filepath.Join(*recordings, name+".json"), []byte(s.shell(t, "", "hostcheck capture")), 0o644); err != nil {
		t.Fatal(err)
	}
}

// vaultServer is an unsealed server on a machine.
type vaultServer struct {
	*Machine
	client    string // its command-line client: vault or bao
	key, root string // unseal key and root token
}

func buildHostcheck(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "hostcheck")
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-ldflags", "-s -w", "-o", program, "../../../cmd/hostcheck")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build hostcheck: %v: %s", err, output)
	}
	return program
}

// programs are the variables with the servers' programs, by their clients.
var programs = map[string]string{"vault": servertest.Vault, "bao": servertest.OpenBao}

// install runs a script that starts a server with the program in /tmp, and initialises it.
func install(t *testing.T, m *Machine, client, script string) *vaultServer {
	t.Helper()
	s := &vaultServer{Machine: m, client: client}
	for from, to := range map[string]string{os.Getenv(programs[client]): "/tmp/" + client, buildHostcheck(t): "/usr/local/sbin/hostcheck"} {
		program, err := os.ReadFile(from)
		if err != nil {
			t.Fatalf("%v (%s names the server's program)", err, programs[client])
		}
		if _, err := m.Run(t.Context(), "sudo install -m 755 /dev/stdin "+to, string(program)); err != nil {
			t.Fatal(err)
		}
	}
	s.shell(t, "", script)
	s.initialise(t)
	return s
}

func (s *vaultServer) initialise(t *testing.T) {
	t.Helper()
	var made struct {
		Keys []string `json:"unseal_keys_b64"`
		Root string   `json:"root_token"`
	}
	if err := json.Unmarshal([]byte(s.shell(t, "", s.await()+s.client+" operator init -key-shares=1 -key-threshold=1 -format=json")), &made); err != nil {
		t.Fatal(err)
	}
	s.key, s.root = made.Keys[0], made.Root
	s.unseal(t)
}

// await waits until the server answers: 2 means that it is sealed.
func (s *vaultServer) await() string {
	return "until " + s.client + " status >/dev/null 2>&1 || [ $? = 2 ]; do sleep 1; done\n"
}

func (s *vaultServer) unseal(t *testing.T) {
	t.Helper()
	s.shell(t, "", s.await()+s.client+" operator unseal "+s.key+"\nuntil "+s.client+" status | grep -Eq 'HA (Mode *active|Enabled *false)'; do sleep 1; done")
}

// shell runs a script as root, in which the client finds the server, and returns its stdout. A token in it is on no command line.
func (s *vaultServer) shell(t *testing.T, token, script string) string {
	t.Helper()
	output, err := s.Output(t.Context(), "sudo sh -eu", "export VAULT_ADDR=https://127.0.0.1:8200 VAULT_SKIP_VERIFY=1 VAULT_TOKEN="+token+"\n"+script+"\n")
	if err != nil {
		t.Fatalf("%s\n%v", script, err)
	}
	return output
}

// verify runs `hostcheck verify` and compares what it says of the guide with what is not met.
func (s *vaultServer) verify(t *testing.T, token string, want map[control.Outcome]string) *report.Document {
	t.Helper()
	text := s.shell(t, token, "hostcheck verify --format json || [ $? -le 2 ]")
	document, err := report.ReadJSON(strings.NewReader(text))
	if err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	requireGuide(t, document, want)
	return document
}

// requireGuide compares the items of the guide that are not met.
func requireGuide(t *testing.T, document *report.Document, want map[control.Outcome]string) {
	t.Helper()
	got := map[control.Outcome]string{}
	for _, g := range document.Guide {
		if g.Outcome != control.Pass {
			got[g.Outcome] = strings.TrimSpace(got[g.Outcome] + " " + g.Item)
		}
	}
	want = maps.Clone(want)
	want[control.NotApplicable] = cmp.Or(want[control.NotApplicable], "B22 B24 E3 E9 E10 E11")
	if !maps.Equal(got, want) {
		var page bytes.Buffer
		if err := report.Write(&page, document, report.Text, report.Options{}); err != nil {
			t.Error(err)
		}
		t.Errorf("got  %v\nwant %v\n%s", got, want, page.String())
	}
}

// mend runs the fixes of a report, as a shell reads them: what a person has to decide is a comment.
func (s *vaultServer) mend(t *testing.T, document *report.Document) {
	t.Helper()
	done := map[string]bool{}
	for _, c := range document.Controls {
		for _, o := range c.Observations {
			if o.Fix != "" && !done[o.Fix] {
				done[o.Fix] = true
				s.shell(t, s.root, o.Fix)
			}
		}
	}
}

// auditor revokes the root token and returns one that may read what hostcheck asks for.
func (s *vaultServer) auditor(t *testing.T) string {
	t.Helper()
	return s.shell(t, s.root, strings.ReplaceAll(`vault policy write auditor - >/dev/null <<'END'
path "auth/token/accessors" { capabilities = ["list", "sudo"] }
path "auth/token/lookup-accessor" { capabilities = ["update"] }
path "sys/audit" { capabilities = ["read", "sudo"] }
path "sys/auth" { capabilities = ["read"] }
END
vault token create -orphan -policy=auditor -field=token
vault token revoke -self >/dev/null`, "vault ", s.client+" "))
}

// awaitClock waits for the time service, which takes a while after a boot.
func (s *vaultServer) awaitClock(t *testing.T) {
	t.Helper()
	s.shell(t, "", `timeout 300 sh -c 'until [ "$(timedatectl show --property=NTPSynchronized --value)" = yes ]; do sleep 1; done'`)
}

// swapFile is what Debian's installer and many clouds leave: swap that is not encrypted.
const swapFile = "fallocate -l 64M /swapfile; chmod 600 /swapfile; mkswap /swapfile; echo '/swapfile none swap sw 0 0' >>/etc/fstab; swapon -a\n"

// TestStockMachine lets one machine serve two subjects that need its kernel.
func TestStockMachine(t *testing.T) {
	t.Parallel()
	image := imageOf(t, "bookworm", "apparmor", "cryptsetup-bin", "e2fsprogs", "fdisk")
	m := start(t, image, swapFile, must.Get(qemu.NewEmptyDisk(t.Context(), t.TempDir(), "node", 256<<20)))
	verifyPackagedVault(t, m) // In a subtest, the rebooted machine would end with it.
	t.Run("the data is recovered from a disk", func(t *testing.T) { recoverData(t, m) })
}

// verifyPackagedVault requires that a server fails as its package installs it, and that the report's own fixes repair
// all that commands can repair.
func verifyPackagedVault(t *testing.T, m *Machine) {
	s := install(t, m, "vault", fromPackage)
	s.record(t, "bookworm")
	s.verify(t, "", map[control.Outcome]string{control.Fail: "B2 B3 B4 B7 B11 B13 B15 E1 E4 E8 E12", control.Pending: "B8 B9 B10"})
	s.mend(t, s.verify(t, s.root, map[control.Outcome]string{control.Fail: "B2 B3 B4 B7 B8 B10 B11 B13 B15 E1 E4 E8 E12"}))
	must.NoError(t, s.Reboot(t.Context()))
	s.unseal(t)
	s.awaitClock(t)
	// These need a person, or another machine.
	s.verify(t, s.auditor(t), map[control.Outcome]string{control.Fail: "B3 B7 B11 B13 E1 E4 E8 E12"})
}
