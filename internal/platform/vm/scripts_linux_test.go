package vm

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// runScript finds the programs in testdata first.
func runScript(script string, variables ...string) (string, error) {
	command := exec.Command("sh", script)
	command.Env = append(variables, "PATH="+must.Get(filepath.Abs("testdata"))+":"+os.Getenv("PATH"))
	output, err := command.CombinedOutput()
	return string(output), err
}

// destroyScript leaves the files for the machine's creation in place.
func (m *model) destroyScript(machine Machine) string {
	tasks := must.Get(scripts{m.product, m.dir}.Destroy(m.t.Context(), &clusterdir.Run{Output: &m.printed}, machine))
	return m.scriptsOf(&clusterdir.Pending{Tasks: tasks})[0]
}

func TestScriptsPassShellcheckAndUseTheirFiles(t *testing.T) {
	for _, p := range products {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			m := newModel(t, p)
			m.edit(`(?s)machine "prod-2".*`, "")
			m.scriptsOf(m.up(clusterdir.Options{}))
			paths := m.scriptsOf(m.up(replacing("prod-1")))
			if output, err := exec.Command("shellcheck", paths...).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, output)
			}
			script := string(must.Get(os.ReadFile(paths[1])))
			machine := must.Get(Recorded(m.dir.Path(recordsFile)))[0]
			if !strings.Contains(m.printed.String(), script) || strings.Contains(script, machine.MAC) == p.assignsMAC {
				t.Errorf("the script was not shown, or is wrong about the MAC address:\n%s", script)
			}
			for _, file := range must.Get(os.ReadDir(m.dir.Path(scriptsDir))) {
				name := strings.Replace(file.Name(), machine.Label, "$name", 1)
				if filepath.Ext(name) != ".sh" && !strings.Contains(script, name) {
					t.Errorf("the script does not use %s", name)
				}
			}
			parameters := m.opened.image.Parameters
			isProtected := parameters["secure_boot"] == "on" && parameters["data_encryption"] == "tpm"
			if isProtected == (p == openstack) || parameters["seed_keys"] == "" {
				t.Errorf("the image has the parameters %v", parameters)
			}
		})
	}
}

func TestVirtInstallMakesAProtectedMachineOnlyOnce(t *testing.T) {
	t.Parallel()
	m := newModel(t, libvirt)
	must.NoError(t, exec.Command("qemu-img", "create", "-f", "qcow2", m.dir.Path(clusterdir.ImageDir+"/disk.qcow2"), "1M").Run())
	script := m.scriptsOf(m.up(clusterdir.Options{}))[0]
	host := t.TempDir()
	run := func() (string, error) { return runScript(script, "IMAGES="+host, "HOME="+host) }
	domain, err := run()
	machine := must.Get(Recorded(m.dir.Path(recordsFile)))[0]
	files := filepath.Join(host, machine.Label)
	for _, want := range []string{`secure="yes"`, `<smm state="on"`, `<nvram template="` + files + `.fd"`, `<tpm model="tpm-crb"`,
		`<mac address="` + machine.MAC, files + ".iso", files + ".qcow2", "<console"} {
		if err != nil || !strings.Contains(domain, want) {
			t.Fatalf("the domain lacks %s: %v\n%s", want, err, domain)
		}
	}
	if n := bytes.Count(must.Get(os.ReadFile(files+".fd")), []byte("content of secure-boot/db.esl")); n != 3 {
		t.Errorf("the key is enrolled %d times instead of as PK, KEK and db", n)
	}
	if output, err := run(); err == nil || !strings.Contains(output, "exists already") {
		t.Errorf("the second run: %v\n%s", err, output)
	}
}
