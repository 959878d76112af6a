package vm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// project is that of testdata/openstack, with the scripts of one machine.
type project struct {
	t               *testing.T
	dir             string
	create, destroy string
	machine         Machine
}

// newProject takes lines for the shared node block.
func newProject(t *testing.T, lines string) project {
	t.Parallel()
	m := newModel(t, openstack)
	m.edit(`auth "cert" {}`, "$0\n"+lines)
	p := project{t: t, dir: t.TempDir()}
	p.create = m.scriptsOf(m.up(clusterdir.Options{}))[0]
	p.machine = must.Get(Recorded(m.dir.Path(recordsFile)))[0]
	p.destroy = m.destroyScript(p.machine)
	return p
}

func (p project) run(script string, variables ...string) (string, error) {
	return runScript(script, append(variables, "CLOUD="+p.dir, "NETWORK=shared", "FLAVOR=large", "SECURITY_GROUP=vault")...)
}

func (p project) succeed(script string, variables ...string) {
	p.t.Helper()
	if output, err := p.run(script, variables...); err != nil {
		p.t.Fatalf("%v\n%s", err, output)
	}
}

func (p project) requireResources(want string) {
	p.t.Helper()
	var names []string
	for _, entry := range must.Get(os.ReadDir(p.dir)) {
		names = append(names, strings.TrimSuffix(entry.Name(), "-"+p.machine.Label))
	}
	if got := strings.Join(names, " "); got != want {
		p.t.Fatalf("the project has %q, want %q", got, want)
	}
}

func (p project) put(name, content string) {
	must.NoError(p.t, os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o600))
}

func TestOpenStackUsesThePortThatATenantWasGiven(t *testing.T) {
	p := newProject(t, "")
	if output, err := p.run(p.create, "OWNER=no"); err == nil || !strings.Contains(output, "openstack port create --network") {
		t.Fatalf("without a port: %v\n%s", err, output)
	}
	p.put("port-given", "ip-address="+first+" ")
	p.put("server-other", "--port port-given ")
	if output, err := p.run(p.create, "OWNER=no"); err == nil || !strings.Contains(output, "server-other") {
		t.Fatalf("with the port of another machine: %v\n%s", err, output)
	}
	must.NoError(t, os.Remove(filepath.Join(p.dir, "server-other")))
	p.succeed(p.create, "OWNER=no")
	p.requireResources("image port-given server volume")
	p.succeed(p.destroy)
	p.requireResources("port-given")
}

func TestOpenStackSetsTheMACOnlyIfTheNodeLooksForIt(t *testing.T) {
	for name, lines := range map[string]string{"DHCP": "", "static": "network {\nethernet \"main\" {}\n}"} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, lines)
			p.succeed(p.create, "OWNER=yes")
			port := string(must.Get(os.ReadFile(filepath.Join(p.dir, "port-"+p.machine.Label))))
			if strings.Contains(port, "--mac-address "+p.machine.MAC) != (lines != "") {
				t.Errorf("the port was made by %s", port)
			}
		})
	}
}

func TestOpenStackScriptsContinueAfterAnInterruption(t *testing.T) {
	p := newProject(t, "")
	for _, step := range []struct{ script, verb, kinds, left string }{
		{p.create, " create", "port image volume server", "image port server volume"},
		{p.destroy, " delete", "server port volume image", ""},
	} {
		for kind := range strings.FieldsSeq(step.kinds) {
			if output, err := p.run(step.script, "OWNER=yes", "INTERRUPT="+kind+step.verb); err == nil {
				t.Fatalf("the script has not reached %s:\n%s", kind+step.verb, output)
			}
		}
		p.succeed(step.script, "OWNER=yes")
		p.requireResources(step.left)
	}
}

func TestOpenStackReplacesAFailedVolumeOnlyIfItHasNeverBooted(t *testing.T) {
	p := newProject(t, "")
	volume := "volume-" + p.machine.Label
	p.put(volume, "status error bootable true")
	if output, err := p.run(p.create, "OWNER=yes"); err == nil || !strings.Contains(output, "is not available") {
		t.Fatalf("with a volume that may have data: %v\n%s", err, output)
	}
	p.requireResources("port volume")
	p.put(volume, "status error bootable false")
	p.succeed(p.create, "OWNER=yes")
	p.requireResources("image port server volume")
}
