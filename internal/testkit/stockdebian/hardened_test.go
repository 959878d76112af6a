//go:build boot && slow && record

package stockdebian

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/harden"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// guideUnit checks the machine as one without a baseline, which it hides, and leaves the report on the disk: nobody can log in.
// Such a machine has no AppArmor profile for hostcheck either. The first check can miss its deadlines, because the
// emulated machine is still busy with its boot.
const guideUnit = `[Unit]
After=vault.service hostcheck.service

[Service]
Type=oneshot
TemporaryFileSystem=/usr/lib/strongroom:ro
AppArmorProfile=unconfined
ExecStartPre=/usr/bin/sleep 20
ExecStart=-/usr/bin/hostcheck verify
ExecStart=-/usr/bin/hostcheck verify --format json --output /var/lib/hostcheck/guide.json
ExecStart=/usr/bin/hostcheck capture --output /var/lib/hostcheck/guide-capture.json
ExecStart=/usr/bin/sync
ExecStart=/usr/bin/sh -c 'echo "guide: done" >/dev/console'
`

// quickInitrd spares an emulated machine minutes: its initramfs has the modules of the machine and no others.
const quickInitrd = "printf 'MODULES=dep\\nCOMPRESS=gzip\\n' >/etc/initramfs-tools/conf.d/test\n"

// overSSH lets the hardening reach a machine.
type overSSH struct{ *Machine }

func (m overSSH) Run(ctx context.Context, command string, out io.Writer) (int, error) {
	text, err := m.Machine.Run(ctx, command, "")
	if _, failed := io.WriteString(out, text+"\n"); failed != nil {
		return 0, failed
	}
	if exit, ok := errors.AsType[*ssh.ExitError](err); ok {
		return exit.ExitStatus(), nil
	}
	return 0, err
}

func (m overSSH) Upload(ctx context.Context, path string, content []byte) error {
	_, err := m.Machine.Run(ctx, "cat >"+hints.Quote(path), string(content))
	return err
}

func (m overSSH) UploadFile(ctx context.Context, path, source string) error {
	content, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	return m.Upload(ctx, path, content)
}

func (m overSSH) Download(ctx context.Context, path string, w io.Writer) error {
	text, err := m.Machine.Run(ctx, "cat "+hints.Quote(path), "")
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, text)
	return err
}

// A machine that the provisioner's hardening made a node meets the items of the guide, also as they are checked on hosts
// without a baseline, except four. Vault's release line has ended, it ignores the setting of E12, the machine has only
// one partition, and the test has no server for logs.
func TestVerifyHardenedMachine(t *testing.T) {
	t.Parallel()
	// It has what the hardening needs, so that nothing is downloaded.
	m := start(t, imageOf(t, "bookworm", "acpid", "apparmor", "cryptsetup-bin", "logrotate"), quickInitrd)
	hostcheck := buildHostcheck(t)
	server := os.Getenv(servertest.Vault)
	_, err := harden.Harden(t.Context(), overSSH{m}, harden.Spec{
		Overlay: func(d distribution.Distribution) (*overlay.Tree, error) {
			catalogue, err := hardening.Load()
			if err != nil {
				return nil, err
			}
			b, err := catalogue.Compile(control.Profile{
				Server: "vault", Platform: "vm", Layout: distribution.Installed, Distribution: d.ID,
				Parameters: map[string]string{"allowed_units": "guide.service", image.LinkingParameter: image.Linking(server)},
			})
			if err != nil {
				return nil, err
			}
			tree, err := b.Overlay()
			if err != nil {
				return nil, err
			}
			return tree, errors.Join(tree.Add("test", overlay.File("/usr/lib/systemd/system/guide.service", guideUnit)),
				tree.Add("test", overlay.Symlink("/usr/lib/systemd/system/multi-user.target.wants/guide.service", "../guide.service")))
		},
		Programs: []image.Binary{{Source: server, Path: "/usr/bin/vault"}, {Source: hostcheck, Path: "/usr/bin/hostcheck"}},
		Accounts: []string{"vault"},
		Name:     "test", Version: "1.0.0",
		Execute: func(script string, _ bool) (string, error) { return "sudo sh " + script, nil },
		Log:     slog.Default(),
	}, func([]byte) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.Stop(t.Context(), "poweroff"); err != nil {
		t.Fatal(err)
	}
	authority, err := imagelab.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	node, err := m.StartNode(t.Context(), authority)
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	eventually.Succeeds(t, "the machine checks itself", 15*time.Minute, func() error {
		console, err := os.ReadFile(m.ConsoleLog())
		must.NoError(t, err)
		if !strings.Contains(string(console), "guide: done") {
			return fmt.Errorf("its console ends with:\n%s", console[max(0, len(console)-10000):])
		}
		return nil
	})
	if _, err := node.PowerOff(t.Context()); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	raw := filepath.Join(dir, "disk.raw")
	dump := func(program string, arguments ...string) {
		t.Helper()
		if out, err := exec.Command(program, arguments...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", program, err, out)
		}
	}
	dump("qemu-img", "convert", "-O", "raw", m.Disk.Path, raw)
	root := fmt.Sprintf("%s?offset=%d", raw, RootOffset)
	dump("debugfs", "-R", "dump /var/lib/hostcheck/guide.json "+dir+"/guide.json", root)
	if *recordings != "" {
		dump("debugfs", "-R", "dump /var/lib/hostcheck/guide-capture.json "+filepath.Join(*recordings, "hardened.json"), root)
	}
	file, err := os.Open(dir + "/guide.json")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	document, err := report.ReadJSON(file)
	if err != nil {
		t.Fatal(err)
	}
	requireGuide(t, document, map[control.Outcome]string{control.Fail: "B11 B13 E8 E12", control.Pending: "B8 B9 B10"})
}
