//go:build bake

package answerfile

import (
	"bufio"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// use renders the bundle for a distribution, with the paths of its installer.
func (b *bench) use(t *testing.T, id string) {
	t.Helper()
	b.config.Distribution, b.config.Source, b.config.root = find(t, id), config(t, id).Source, ""
	b.render(t)
}

func (b *bench) answers(t *testing.T) string {
	t.Helper()
	return string(must.Get(os.ReadFile(filepath.Join(b.served, FileName(Installer(b.config.Distribution))))))
}

// withSiteScripts adds a command before and after ours, where people add them.
func withSiteScripts(answers, before, after string) string {
	switch kindOf(answers) {
	case Kickstart:
		const post = "\n%post --nochroot --erroronfail\n"
		return strings.Replace(answers, "\n%pre ", post+before+"\n%end\n%pre ", 1) + post + after + "\n%end" // without a newline, as some editors save
	case Autoinstall:
		answers = strings.Replace(answers, "  late-commands:\n", "  late-commands:\n    - |\n      "+before+"\n", 1)
		return strings.Replace(answers, "  error-commands:\n", "    - |\n      "+after+"\n  error-commands:\n", 1)
	}
	answers = strings.Replace(answers, "late_command string ", "late_command string "+before+"; ", 1)
	return strings.Replace(answers, "\nd-i cdrom-detect/eject", "; "+after+"\nd-i cdrom-detect/eject", 1)
}

// lateScripts returns a script that runs what the installer runs at its end, and in its order. reread is what it reads after the early scripts.
func lateScripts(t *testing.T, answers, reread string) string {
	t.Helper()
	var late, onError []string
	switch kindOf(answers) {
	case Preseed:
		_, value, _ := strings.Cut(strings.ReplaceAll(answers, "\\\n", ""), "\nd-i preseed/late_command string ")
		value, _, _ = strings.Cut(value, "\n")
		// The late command is the hook 07preseed, and the installer continues after each error. sleep ends a hook that would wait for ever.
		return strings.Join([]string{
			"mkdir -p /usr/lib/finish-install.d /tmp/stub",
			"printf %s " + hints.Quote(reread) + " >" + lastHook,
			"printf %s " + hints.Quote(value) + " >/usr/lib/finish-install.d/07preseed",
			"echo 'exit $status' >/usr/lib/finish-install.d/95umount",
			"echo 'kill $PPID' >/tmp/stub/sleep",
			"chmod 0755 /tmp/stub/sleep",
			`for hook in /usr/lib/finish-install.d/*; do PATH=/tmp/stub:$PATH status=$? sh "$hook"; done`,
		}, "\n")
	case Kickstart:
		lines, wrong := kickstartLines(reread)
		if len(wrong) > 0 {
			t.Fatal(wrong)
		}
		for _, l := range lines {
			switch l.words[0] {
			case "%post":
				late = append(late, l.body)
			case "%onerror":
				onError = append(onError, l.body)
			}
		}
	case Autoinstall:
		var data struct {
			Autoinstall struct {
				Late    []string `yaml:"late-commands"`
				OnError []string `yaml:"error-commands"`
			}
		}
		must.NoError(t, yaml.Unmarshal([]byte(reread), &data))
		late, onError = data.Autoinstall.Late, data.Autoinstall.OnError
	}
	var script strings.Builder
	for _, command := range late {
		script.WriteString("sh -c " + hints.Quote(command) + " || { sh -c " + hints.Quote(strings.Join(onError, "\n")) + "; exit 1; }\n")
	}
	return script.String()
}

// runInstaller runs the early and the late scripts of the served file, with a site's commands around ours, on the tree where the installer has it.
func (b *bench) runInstaller(t *testing.T, before, after string) (output, console string, err error) {
	t.Helper()
	installer := Installer(b.config.Distribution)
	answers := withSiteScripts(b.answers(t), before, after)
	must.NoError(t, Check(FileName(installer), []byte(answers)))
	device, _ := loopDisk(t, nil)
	early := tryAnswers(t, b.config, answers, device, true)
	if early.refused {
		t.Fatalf("%+v", early)
	}
	dir := t.TempDir()
	pipe := filepath.Join(dir, "console")
	must.NoError(t, syscall.Mkfifo(pipe, 0o600))
	held := must.Get(os.OpenFile(pipe, os.O_RDWR, 0)) // what is told fits into it
	defer held.Close()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "command"), []byte(lateScripts(t, answers, early.answers)), 0o600))
	environment := installer
	if installer == Preseed {
		environment = "host" // the installer has GNU's wget beside busybox
	}
	said, err := nstest.Command(t.Context(), nstest.Mount+nstest.PID,
		"sh", "-c", installerRun, "installer.sh", dir, "", "", environment, b.tree, target(installer)).CombinedOutput()
	must.Get(held.Write([]byte{0}))
	return string(said), must.Get(bufio.NewReader(held).ReadString(0)), err
}

// installsWithSiteScripts requires that the installation succeeds, and keeps what a site's commands write.
func (b *bench) installsWithSiteScripts(t *testing.T) {
	t.Helper()
	root := target(Installer(b.config.Distribution))
	out, console, err := b.runInstaller(t, "echo site >"+root+"/etc/before", "echo site >"+root+"/etc/after")
	if err != nil || !strings.Contains(console, "strongroom: the system is ready to boot") {
		t.Fatalf("%v: %s\non the console: %s", err, out[max(0, len(out)-6000):], console)
	}
	if strings.Contains(out, "not found") {
		t.Errorf("a script lacks a program: %s", out)
	}
	if len(b.bootable(t)) == 0 {
		t.Error("nothing is left to boot")
	}
	for file, want := range map[string]string{"etc/before": "site", "etc/after": "site", "usr/lib/os-release": "IMAGE_VERSION=1.0.0"} {
		if text, err := os.ReadFile(filepath.Join(b.tree, file)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %s, %v", file, text, err)
		}
	}
	if logs, _ := os.ReadDir(filepath.Join(b.tree, "var/log/installer")); len(logs) > 0 {
		t.Error("the installer's logs are in the verified system")
	}
}

// failsVisibly runs the installer with a site's last command. It has to fail, tell why, and leave nothing that boots.
func (b *bench) failsVisibly(t *testing.T, after, says string) {
	t.Helper()
	out, console, err := b.runInstaller(t, "true", after)
	if !strings.Contains(console, says) && !strings.Contains(out, says+"\n") {
		t.Errorf("nothing of %q: %s\non the console: %s", says, out[max(0, len(out)-2000):], console)
	}
	if err == nil || !strings.Contains(console, failedText) {
		t.Errorf("%v; on the console: %s", err, console)
	}
	if left := b.bootable(t); len(left) > 0 {
		t.Errorf("it could boot from %q", left)
	}
}
