//go:build bake

package answerfile

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The kickstart's scripts run with nothing but Anaconda's programs, on a system with nothing but the programs and units of its packages.
func TestKickstartOnTheGroupCore(t *testing.T) {
	for id, source := range map[string]NodeConfig{
		"rhel/9":  {Content: must.Get(os.ReadFile("testdata/node.hcl"))},
		"rhel/10": {URL: "https://config.example/node.hcl"},
	} {
		t.Run(path.Base(id), func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			b.config.NodeConfig = source
			b.use(t, id)
			b.makeCore(t)
			b.installsWithSiteScripts(t)

			file, want := node.ConfigPath, string(source.Content)
			if source.URL != "" {
				file, want = node.ConfigURLPath, source.URL+"\n"
			}
			if got, err := os.ReadFile(filepath.Join(b.tree, file)); err != nil || string(got) != want {
				t.Errorf("%s: %q, %v", file, got, err)
			}
			b.unitsHaveTheirPrograms(t)

			b.failsVisibly(t, "sed -i '/^options /s/$/ selinux=0/' /mnt/sysimage/boot/loader/entries/1.conf", "kernel-defences-not-waived")
		})
	}
}

// makeCore makes the tree that Anaconda would install from the served kickstart. Its programs are this machine's, or stand-ins.
func (b *bench) makeCore(t *testing.T) {
	t.Helper()
	var facts struct {
		Core     []string
		Packages map[string]struct{ Programs, Units, Activates []string }
		Accounts []string
	}
	var tools map[string][]string
	release := b.config.Distribution.Version
	must.NoError(t, yaml.Unmarshal(must.Get(os.ReadFile("../../catalogue/distribution/testdata/rhel-"+release+".yaml")), &facts))
	must.NoError(t, yaml.Unmarshal(must.Get(os.ReadFile("testdata/rhel-programs.yaml")), &tools))
	standIn := string(must.Get(os.ReadFile("testdata/rhel-standin.sh")))

	for dir := range strings.FieldsSeq("dev etc/default etc/dnf etc/pki/rpm-gpg etc/yum.repos.d proc sys run root tmp usr/bin usr/sbin usr/lib usr/lib64 var/log var/tmp") {
		must.NoError(t, os.MkdirAll(filepath.Join(b.tree, dir), 0o755))
	}
	must.NoError(t, os.Chmod(filepath.Join(b.tree, "root"), 0o550))
	for _, dir := range []string{"bin", "sbin", "lib", "lib64"} {
		b.link(t, dir, "usr/"+dir)
	}
	const units = "/usr/lib/systemd/system/"
	var copied []string
	for _, name := range b.selectedPackages(t, facts.Core) {
		p := facts.Packages[name]
		var files []string
		for _, program := range slices.Concat(tools[name], p.Programs) {
			if !path.IsAbs(program) {
				program = "/usr/bin/" + program
			}
			content := standIn
			if own := hostProgram(name, program); own != "" {
				content = string(must.Get(os.ReadFile(own)))
				copied = append(copied, own)
			}
			b.put(t, program, content, 0o755)
			files = append(files, program)
		}
		for _, unit := range slices.Concat(p.Units, p.Activates) {
			b.put(t, units+unit, "[Unit]\n", 0o644)
			if link := units + "multi-user.target.wants/" + unit; !b.has(link) {
				b.link(t, link, "../"+unit)
				files = append(files, units+unit, link)
			}
		}
		b.put(t, "/var/lib/rpm/"+name, strings.Join(append(files, ""), "\n"), 0o644)
	}
	libraries := regexp.MustCompile(`(/\S+) \(0x`).FindAllStringSubmatch(string(must.Get(exec.Command("ldd", copied...).Output())), -1)
	for _, library := range libraries {
		if !b.has(library[1]) {
			b.put(t, library[1], string(must.Get(os.ReadFile(library[1]))), 0o755)
		}
	}

	passwd, shadow := "root:x:0:0::/root:/bin/bash\n", "root:!:::::::\n"
	for i, name := range facts.Accounts {
		passwd += fmt.Sprintf("%s:x:%d:%[2]d::/:/sbin/nologin\n", name, 100+i)
		shadow += name + ":*:::::::\n"
	}
	b.put(t, "/etc/shadow", shadow, 0)
	b.put(t, "/etc/gshadow", "root:::\n", 0)
	for file, content := range map[string]string{
		"/etc/passwd":                     passwd,
		"/etc/group":                      "root:x:0:\n",
		"/etc/machine-id":                 strings.Repeat("1", 32) + "\n",
		"/etc/selinux/config":             "SELINUX=enforcing\n",
		"/usr/lib/os-release":             "ID=rocky\nVERSION_ID=" + release + ".1\n",
		units + "multi-user.target":       "[Unit]\nWants=local-fs.target\n",
		units + "local-fs.target":         "[Unit]\n",
		"/etc/fstab":                      b.fstab(t),
		"/boot/vmlinuz-1":                 "boots",
		"/boot/initramfs-1.img":           "boots",
		"/boot/efi/EFI/rocky/shimx64.efi": "boots",
		"/boot/loader/entries/1.conf":     "linux /vmlinuz-1\noptions root=UUID=1 ro crashkernel=1G-4G:192M rhgb quiet $tuned_params\n",
	} {
		b.put(t, file, content, 0o644)
	}
	b.link(t, "/etc/os-release", "../usr/lib/os-release")
	b.link(t, units+"default.target", "multi-user.target")
}

// hostProgram returns this machine's copy of a program that the scripts really run, or "" if a stand-in will do.
func hostProgram(pkg, program string) string {
	switch {
	case program == "/usr/bin/sh":
		return "/bin/bash"
	case path.Base(program) == "systemd-sysusers", slices.Contains(strings.Fields("bash coreutils diffutils findutils gawk grep sed tar"), pkg):
		return must.Get(exec.LookPath(path.Base(program)))
	}
	return ""
}

// selectedPackages reads the section %packages.
func (b *bench) selectedPackages(t *testing.T, core []string) []string {
	t.Helper()
	lines, _ := kickstartLines(b.answers(t))
	var selection packageSelection
	selection.add(lines[slices.IndexFunc(lines, func(l kickstartLine) bool { return l.words[0] == "%packages" })])
	names := slices.Clone(core)
	for name := range selection.included {
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), selection.excludes)
}

// fstab returns what Anaconda writes for the kickstart's partitions.
func (b *bench) fstab(t *testing.T) string {
	t.Helper()
	lines, _ := kickstartLines(b.answers(t))
	var table strings.Builder
	for _, l := range lines {
		if l.words[0] == "part" {
			values, point := new(kickstart).options("part", commands["part"], l.words[1:])
			fmt.Fprintf(&table, "UUID=%d %s xfs %s 0 0\n", l.line, point[0], cmp.Or(values["fsoptions="], "defaults"))
		}
	}
	return table.String()
}

// unitsHaveTheirPrograms checks the units that the overlay has added.
func (b *bench) unitsHaveTheirPrograms(t *testing.T) {
	t.Helper()
	const commands = `^Exec(Start|Stop|Reload|Condition)[A-Za-z]*=[-+!@:]*/[^ ]+`
	found := must.Get(exec.Command("grep", "-rhoE", commands, filepath.Join(b.tree, "usr/lib/systemd/system")).Output())
	for line := range strings.FieldsSeq(string(found)) {
		if !b.has(line[strings.Index(line, "/"):]) {
			t.Errorf("no package has the program of %s", line)
		}
	}
}

func (b *bench) has(name string) bool {
	_, err := os.Lstat(filepath.Join(b.tree, name))
	return err == nil
}

func (b *bench) put(t *testing.T, name, content string, mode os.FileMode) {
	t.Helper()
	file := filepath.Join(b.tree, name)
	must.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must.NoError(t, os.WriteFile(file, []byte(content), mode))
}

func (b *bench) link(t *testing.T, name, target string) {
	t.Helper()
	file := filepath.Join(b.tree, name)
	must.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must.NoError(t, os.Symlink(target, file))
}
