package existing

import (
	"context"
	"path"
	"strings"
	"testing"
	"unicode"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
)

// FuzzQuote: a name is one word of a shell in one line, whatever characters it has.
func FuzzQuote(f *testing.F) {
	for _, seed := range []string{"/etc/vault.d/vault.hcl", "", "a b", "it's", "$(reboot)\n`reboot`", "a'\\''b", "\x1b[0m"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		word := quote(name)
		if strings.ContainsFunc(word, unicode.IsControl) {
			t.Fatalf("%q has a control character", word)
		}
		if plainWord.MatchString(word) {
			return
		}
		inside, ok := strings.CutPrefix(word, "'")
		inside, end := strings.CutSuffix(inside, "'")
		if !ok || !end || strings.Contains(strings.ReplaceAll(inside, `'\''`, ""), "'") {
			t.Errorf("%q is not one quoted word", word)
		}
	})
}

// FuzzFiles: no configuration of SSH and no table of mounts or unit property stops the checks.
func FuzzFiles(f *testing.F) {
	f.Add("Include *.conf\nMatch User a\nPasswordAuthentication yes\nPort 22\nPort=\"2222\"\n", "1 2 3:4 / / rw - ext4 /dev/a rw\n", `[["/usr/bin/vault",["vault","server"],false]]`)
	f.Add("Include /etc/ssh/sshd_config", "1 2 3:4 /a\\040b /c rw - x", "[[1,2]]")
	f.Fuzz(func(t *testing.T, ssh, mounts, property string) {
		h := hosttest.New().File(sshdConfig, ssh).File("/proc/1/mountinfo", mounts).File("/proc/2/mountinfo", mounts)
		r := &run{ctx: context.Background(), Host: h}
		_, _ = r.sshd(sshdConfig, 0)
		files, _ := containerFiles(h, 2)
		if p := files.onHost("/vault/config"); !path.IsAbs(p) {
			t.Errorf("%q is not a path", p)
		}
		launchOf(hosttest.New(), host.Unit{Properties: map[string]string{"ExecStart": property, "Environment": property}})
		launchReader{hosttest.New(), map[string]string{}}.inText(property, 0)
	})
}
