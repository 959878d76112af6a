//go:build bake

package builder_test

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// hostcheck and the leak gate both find the secrets that the provisioner leaves, and each has another name for them.
const allowedLeaks = `
  allow_leak {
    path   = "/etc/ci.conf"
    kind   = "github-pat"
    reason = "a test"
  }
  allow_leak {
    path   = "/etc/environment"
    kind   = "named-secret"
    reason = "a test"
  }`

const provisioners = `
  provisioner "file" {
    source      = "tool"
    destination = "/usr/lib/test/"
  }
  provisioner "file" {
    source      = "conf/"
    destination = "/usr/lib/test/conf"
  }
  provisioner "shell" {
    inline = [
      "set -eu",
      "test \"$(id -u)\" = 0",
      "test -x /usr/lib/test/tool",
      "test ! -e '` + "${path.cwd}" + `'", # the host's files are out of reach
      "echo '$HOME ` + "`id`" + `' >/usr/lib/test/literal", # no shell but the tree's own reads this
      "echo ${build.ImageVersion} ${build.BaselineDigest} >/usr/lib/test/build",
      "echo 'gh''p_Zq7Lm2Xv9Tb4Kc8Wd1Rf6Hn3Js5Py0Ga7Ue2' >/etc/ci.conf",
      "echo API_KEY=Zq7Lm2Xv9Tb4Kc8W >>/etc/environment",
      "echo shown on stdout; echo shown on stderr >&2",
    ]
  }
  provisioner "file" {
    direction   = "download"
    source      = "/usr/lib/test/"
    destination = "fetched/"
  }
  post-processor "checksum" {
    checksum_types      = ["sha256"]
    output              = "sums"
    keep_input_artifact = true
  }
  post-processor "manifest" {
    output = "packer-manifest.json"
  }
  post-processor "shell-local" {
    inline = ["echo root hash ${build.RootHash}"]
  }`

// One bake through the real Packer, from a template as users write them: stock provisioners in
// the tree, stock post-processors behind it.
func TestBake(t *testing.T) {
	w := plugintest.New(t)
	plugin := tooltest.Build(t, "vault-plugin-example")
	dir := w.Template(t, w.Vault()+pluginBlock(plugin)+allowedLeaks, provisioners)
	for name, content := range map[string]string{"tool": "#!/bin/sh\n", "conf/a.conf": "a", "conf/sub/b.conf": "b"} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	out, code := plugintest.Run(t, w.Command(t, dir, "build", "."))
	if code != 0 {
		t.Fatal("the build failed")
	}
	if got, want := plugintest.Entries(t, filepath.Join(dir, "out")), "disk.raw image-report.json manifest.json measurements.json sbom.cdx.json sbom.spdx.json strongroom.lock timings.json"; got != want {
		t.Errorf("published %q, want %q", got, want)
	}
	if left := plugintest.Entries(t, dir); strings.Contains(left, ".partial") {
		t.Errorf("left: %s", left)
	}
	manifest := plugintest.Manifest(t, filepath.Join(dir, "out"))
	for _, line := range []string{"shown on stdout", "shown on stderr", "Scanning for leaked secrets", "root hash " + manifest.RootHash} {
		if !strings.Contains(out, line) {
			t.Errorf("the output lacks %q", line)
		}
	}
	for name, want := range map[string]string{
		"fetched/literal": "$HOME `id`\n", "fetched/conf/a.conf": "a", "fetched/conf/sub/b.conf": "b", "fetched/tool": "#!/bin/sh\n",
	} {
		if got := plugintest.ReadFile(t, filepath.Join(dir, name)); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if got := strings.Fields(plugintest.ReadFile(t, filepath.Join(dir, "fetched/build"))); len(got) != 2 || got[0] != "1.0.0" || len(got[1]) != 64 {
		t.Errorf("build variables %q", got)
	}

	id := "sha256:" + plugintest.Digest(t, filepath.Join(dir, "out/disk.raw"))
	if id != "sha256:"+manifest.Files[0].SHA256 {
		t.Errorf("the disk is %s, and the manifest says %s", id, manifest.Files[0].SHA256)
	}
	var packed struct {
		Builds []struct {
			ArtifactID string `json:"artifact_id"`
			Files      []struct{ Name string }
		}
	}
	if err := json.Unmarshal([]byte(plugintest.ReadFile(t, filepath.Join(dir, "packer-manifest.json"))), &packed); err != nil {
		t.Fatal(err)
	}
	if b := packed.Builds[0]; b.ArtifactID != id || len(b.Files) != 8 || filepath.Base(b.Files[0].Name) != "disk.raw" {
		t.Errorf("Packer's manifest says %+v", b)
	}
	if sums := plugintest.ReadFile(t, filepath.Join(dir, "sums")); !strings.Contains(sums, strings.TrimPrefix(id, "sha256:")) {
		t.Errorf("checksums: %s", sums)
	}

	text, err := os.Open(filepath.Join(dir, "out/image-report.json"))
	if err != nil {
		t.Fatal(err)
	}
	defer text.Close()
	document, err := report.ReadJSON(text)
	if err != nil {
		t.Fatal(err)
	}
	if document.Verdict != check.Pass || document.Baseline != strings.Fields(plugintest.ReadFile(t, filepath.Join(dir, "fetched/build")))[1] {
		t.Errorf("image report: verdict %s, baseline %s", document.Verdict, document.Baseline)
	}

	t.Run("the plugin is listed", func(t *testing.T) { requirePlugin(t, filepath.Join(dir, "out"), plugin) })
	t.Run("existing output", func(t *testing.T) { existingOutput(t, w, dir, id) })
}

// existingOutput goes on from a directory in which an image lies.
func existingOutput(t *testing.T, w plugintest.Workbench, dir, id string) {
	intact := func() {
		t.Helper()
		if got := "sha256:" + plugintest.Digest(t, filepath.Join(dir, "out/disk.raw")); got != id {
			t.Errorf("the image that was there changed to %s", got)
		}
	}
	if out, code := plugintest.Run(t, w.Command(t, dir, "build", ".")); code == 0 || !strings.Contains(out, "-force") {
		t.Errorf("exit status %d, want a refusal that names -force", code)
	}
	intact()

	failing := w.Template(t, w.Vault(), `provisioner "shell" { inline = ["exit 3"] }`)
	move(t, filepath.Join(failing, "test.pkr.hcl"), filepath.Join(dir, "test.pkr.hcl"))
	if _, code := plugintest.Run(t, w.Command(t, dir, "build", "-force", ".")); code == 0 {
		t.Error("a failing provisioner does not fail the build")
	}
	intact() // a build that fails takes nothing away

	other := w.Template(t, w.Vault(), "")
	move(t, filepath.Join(other, "test.pkr.hcl"), filepath.Join(dir, "test.pkr.hcl"))
	if _, code := plugintest.Run(t, w.Command(t, dir, "build", "-force", ".")); code != 0 {
		t.Error("-force does not replace the image")
	}
	if got := "sha256:" + plugintest.Digest(t, filepath.Join(dir, "out/disk.raw")); got == id {
		t.Error("the image is still the old one")
	}
	if left := plugintest.Entries(t, dir); strings.Contains(left, ".partial") {
		t.Errorf("left: %s", left)
	}
}

// A provisioner that takes hardening away, or leaves secrets, is found by the verification after the seal.
func TestBrokenHardeningFailsTheBuild(t *testing.T) {
	w := plugintest.New(t)
	dir := w.Template(t, w.Vault(), `provisioner "shell" {
    inline = [
      "rm -r /usr/lib/sysctl.d",
      "printf 'hv''s.aB3dE5gHaB3dE5gHaB3dE5gH' >/root/.vault-token",
      "echo DB_PASSWORD=hunter22 >>/etc/environment",
      "echo '/dev/vdb none swap sw 0 0' >>/etc/fstab",
    ]
  }`)
	build := w.Command(t, dir, "build", ".")
	build.Env = append(build.Env, plugintest.Wires["gob"])
	out, code := plugintest.Run(t, build)
	if code == 0 {
		t.Error("the build succeeded")
	}
	if !strings.Contains(out, "FAIL") || !strings.Contains(out, "does not match its baseline: ") {
		t.Error("the output does not name what failed")
	}
	said := strings.Join(strings.Fields(strings.ReplaceAll(out, "strongroom-image.test:", "")), " ")
	for _, want := range []string{"memory-swap-off", "leaked-secrets-absent", "a token of Vault or OpenBao in /root/.vault-token", "value of DB_PASSWORD in /etc/environment"} {
		if !strings.Contains(said, want) {
			t.Errorf("the output does not say %q", want)
		}
	}
	if strings.Contains(out, "hunter22") || strings.Contains(out, "aB3dE5gHaB3dE5gH") {
		t.Error("the output contains a secret")
	}
	if left := plugintest.Entries(t, dir); left != "test.pkr.hcl" {
		t.Errorf("left: %s", left)
	}
}

func TestOnError(t *testing.T) {
	w := plugintest.New(t)
	for _, behaviour := range []string{"cleanup", "abort", "run-cleanup-provisioner"} {
		t.Run(behaviour, func(t *testing.T) {
			dir := w.Template(t, w.Vault(), `
  provisioner "shell" { inline = ["exit 3"] }
  error-cleanup-provisioner "shell" { inline = ["echo the tree is still there: $(cat /etc/debian_version)"] }`)
			out, code := plugintest.Run(t, w.Command(t, dir, "build", "-on-error="+behaviour, "."))
			if code == 0 || !strings.Contains(out, "exit status 3") && !strings.Contains(out, "exit status: 3") {
				t.Errorf("exit status %d, want a failure that tells the script's status", code)
			}
			if cleaned := strings.Contains(out, "the tree is still there: "); cleaned != (behaviour != "abort") {
				t.Errorf("clean-up provisioner ran: %t", cleaned)
			}
			if left := plugintest.Entries(t, dir); left != "test.pkr.hcl" {
				t.Errorf("left: %s", left)
			}
		})
	}
}

// An interrupt ends the provisioner that runs, with its children, and leaves nothing.
func TestInterrupt(t *testing.T) {
	w := plugintest.New(t)
	const marker = "8613.25" // a duration that only this test sleeps
	dir := w.Template(t, w.Vault(), `provisioner "shell" { inline = ["echo sleeping now", "sleep `+marker+` & wait"] }`)
	build := w.Command(t, dir, "build", ".")
	// As at a terminal, where the interrupt goes to Packer and to what it has started.
	build.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	build.Cancel = func() error { return syscall.Kill(-build.Process.Pid, syscall.SIGKILL) }
	stdout, err := build.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := build.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(stdout)
	for lines.Scan() {
		if strings.Contains(lines.Text(), "sleeping now") {
			break
		}
	}
	if err := syscall.Kill(-build.Process.Pid, syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	io.Copy(io.Discard, stdout)
	if err := build.Wait(); err == nil {
		t.Error("an interrupted build succeeded")
	}
	if left := plugintest.Entries(t, dir); left != "test.pkr.hcl" {
		t.Errorf("left: %s", left)
	}
	eventually.True(t, "the provisioner's child ends", 10*time.Second, func() bool { return !running(t, marker) })
}

// running reports whether a process has an argument.
func running(t *testing.T, argument string) bool {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if text, err := os.ReadFile(file); err == nil && strings.HasSuffix(string(text), "\x00"+argument+"\x00") {
			return true
		}
	}
	return false
}

func move(t *testing.T, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}
