//go:build slow

package vm

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/ova"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// interruptingGovc kills the script as soon as the real govc has run a command for the Nth time, as $INTERRUPT says.
const interruptingGovc = `#!/bin/sh
"$REAL_GOVC" "$@" || exit
echo "$1" >>"$HOME/calls"
[ "$1 $(grep -cxF "$1" "$HOME/calls")" != "$INTERRUPT" ] || kill -9 "$(cat "$HOME/script")"
`

// vCenter is govmomi's simulator, with the scripts of one machine.
type vCenter struct {
	t               *testing.T
	model           *model
	url, home, govc string
	create, destroy string
	machine         Machine
}

func newVCenter(t *testing.T) *vCenter {
	address := porttest.Address(t, "127.0.0.1")
	v := &vCenter{t: t, model: newModel(t, vsphere), url: "https://" + address + "/sdk", home: t.TempDir(), govc: tooltest.Build(t, "govc")}
	simulator := exec.Command(tooltest.Build(t, "vcsim"), "-l", address, "-vm", "0")
	simulator.Env = []string{"TMPDIR=" + t.TempDir()}
	proctest.Start(t, simulator).AwaitOutput(t, "GOVC_URL")
	must.NoError(t, os.WriteFile(filepath.Join(v.home, "govc"), []byte(interruptingGovc), 0o755))

	var archive bytes.Buffer
	hardware := ova.Machine{Name: "strongroom-vault", Version: "1", CPUs: 1, MemoryMiB: 1024, DiskSize: 1 << 30}
	must.NoError(t, ova.Write(t.Context(), &archive, hardware, io.NewSectionReader(strings.NewReader("disk"), 0, 4), time.Unix(0, 0)))
	must.NoError(t, v.model.WriteSecret(clusterdir.ImageDir+"/disk.ova", archive.Bytes()))
	v.create = v.model.scriptsOf(v.model.up(clusterdir.Options{}))[0]
	v.machine = must.Get(Recorded(v.model.dir.Path(recordsFile)))[0]
	v.destroy = v.model.destroyScript(v.machine)
	return v
}

func (v *vCenter) command(program string, arguments ...string) *exec.Cmd {
	command := exec.Command(program, arguments...)
	command.Env = []string{"PATH=" + v.home + ":" + os.Getenv("PATH"), "HOME=" + v.home, "REAL_GOVC=" + v.govc,
		"GOVC_URL=" + v.url, "GOVC_INSECURE=true", "GOVC_USERNAME=user", "GOVC_PASSWORD=password",
		"GOVC_DATASTORE=LocalDS_0", "GOVC_NETWORK=DC0_DVPG0", "GOVC_RESOURCE_POOL=/DC0/host/DC0_C0/Resources"}
	return command
}

// run returns the output of a script, and the commands of govc that it has run.
func (v *vCenter) run(script, interrupt string) (output string, calls []string, err error) {
	must.NoError(v.t, os.WriteFile(filepath.Join(v.home, "calls"), nil, 0o600))
	command := v.command("sh", "-c", `echo $$ >"$HOME/script"; exec sh "$0"`, script)
	command.Env = append(command.Env, "INTERRUPT="+interrupt)
	printed, err := command.CombinedOutput()
	return string(printed), strings.Fields(string(must.Get(os.ReadFile(filepath.Join(v.home, "calls"))))), err
}

func (v *vCenter) succeed(script string) (calls []string) {
	v.t.Helper()
	output, calls, err := v.run(script, "")
	if err != nil {
		v.t.Fatalf("%v\n%s", err, output)
	}
	return calls
}

func (v *vCenter) refuse(script, reason string) (calls []string) {
	v.t.Helper()
	output, calls, err := v.run(script, "")
	if err == nil || !strings.Contains(output, reason) || strings.Contains(output, "warning") {
		v.t.Fatalf("got %v, want %q:\n%s", err, reason, output)
	}
	return calls
}

func (v *vCenter) ask(arguments ...string) string {
	v.t.Helper()
	output, err := v.command(v.govc, arguments...).CombinedOutput()
	if err != nil {
		v.t.Fatalf("govc %s: %v\n%s", arguments, err, output)
	}
	return strings.TrimSpace(string(output))
}

// addTPM does what a person does in the vSphere Client.
func (v *vCenter) addTPM() {
	_, id, _ := strings.Cut(v.ask("find", "-i", "/", "-type", "m", "-name", v.machine.Label), ":")
	selfSigned := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	client := http.Client{Jar: must.Get(cookiejar.New(nil)), Transport: selfSigned}
	for _, call := range []string{
		`<Login xmlns="urn:vim25"><_this type="SessionManager">SessionManager</_this><userName>user</userName><password>password</password></Login>`,
		`<ReconfigVM_Task xmlns="urn:vim25"><_this type="VirtualMachine">` + id + `</_this><spec><deviceChange><operation>add</operation>` +
			`<device xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="VirtualTPM"><key>11000</key></device></deviceChange></spec></ReconfigVM_Task>`,
	} {
		envelope := `<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/"><Body>` + call + `</Body></Envelope>`
		response := must.Get(client.Post(v.url, "text/xml", strings.NewReader(envelope)))
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			v.t.Fatalf("%s: %s", call, response.Status)
		}
	}
}

func (v *vCenter) requireRunningNode() {
	v.t.Helper()
	name := v.machine.Label
	described := v.ask("vm.info", "-e", name) + "\n" + v.ask("device.info", "-vm", name) + "\n" +
		"secure " + v.ask("object.collect", "-s", "/DC0/vm/"+name, "config.bootOptions.efiSecureBootEnabled") + "\n" +
		v.ask("device.info", "-json", "-vm", name, "disk-*", "cdrom-*", "serialport-*", "ethernet-*")
	for _, want := range []string{`Power state: +poweredOn`, `Memory: +8192MB`, `CPU: +2 `, `dbDefault.file0: +db.der`, `secure true`,
		`MAC Address: +` + v.machine.MAC, `"portgroupKey": "dvportgroup-`, `"capacityInBytes": ` + strconv.Itoa(64<<30),
		name + `/seed.iso"`, name + `/console.log"`, `answer.msg.serial.file.open: +Append`} {
		if !regexp.MustCompile(want).MatchString(described) {
			v.t.Fatalf("the machine lacks %s:\n%s", want, described)
		}
	}
	devices := v.ask("device.ls", "-vm", name)
	for _, kind := range []string{"VirtualCdrom", "VirtualSerialPort", "VirtualDisk", "VirtualVmxnet3", "VirtualTPM"} {
		if strings.Count(devices, kind) != 1 {
			v.t.Errorf("the machine has not exactly one %s:\n%s", kind, devices)
		}
	}
	for uploaded, local := range map[string]string{"seed.iso": name + ".iso", "db.der": "db.cer"} {
		got := must.Get(v.command(v.govc, "datastore.download", name+"/"+uploaded, "-").Output())
		if !bytes.Equal(got, must.Get(v.model.ReadSecret(scriptsDir+"/"+local))) {
			v.t.Errorf("%s differs from %s", uploaded, local)
		}
	}
}

func (v *vCenter) requireNothingLeft() {
	v.t.Helper()
	if left := v.ask("find", "/", "-type", "m") + v.ask("datastore.ls"); left != "" {
		v.t.Fatalf("vCenter still has %s", left)
	}
}

const needsTPM = "govc cannot add a TPM"

func TestVSphereScriptsContinueAfterEachCommand(t *testing.T) {
	v := newVCenter(t)
	calls := v.refuse(v.create, needsTPM)
	v.succeed(v.destroy)
	v.requireNothingLeft()

	counts := map[string]int{}
	for _, call := range calls {
		counts[call]++
		if call == "find" || call == "device.ls" {
			continue
		}
		interrupt := fmt.Sprint(call, " ", counts[call])
		if output, _, err := v.run(v.create, interrupt); err == nil || strings.Contains(output, needsTPM) {
			t.Fatalf("the script was not interrupted after %s:\n%s", interrupt, output)
		}
		v.refuse(v.create, needsTPM)
		v.addTPM()
		v.succeed(v.create)
		v.requireRunningNode()

		if output, _, err := v.run(v.destroy, "vm.destroy 1"); err == nil {
			t.Fatalf("the destruction was not interrupted:\n%s", output)
		}
		v.succeed(v.destroy)
		v.requireNothingLeft()
	}
}

func TestVSphereScriptNeverChangesAFinishedOrForeignMachine(t *testing.T) {
	v := newVCenter(t)
	for _, name := range []string{"prod-1-000000", v.machine.Label} {
		v.ask("vm.create", "-on=false", name)
		if calls := v.refuse(v.create, name+" exists already"); strings.Contains(fmt.Sprint(calls), "vm.") {
			t.Errorf("the script has run %s", calls)
		}
		v.ask("vm.destroy", name)
	}

	v.refuse(v.create, needsTPM)
	v.addTPM()
	v.succeed(v.create)
	if calls := v.succeed(v.create); strings.Contains(fmt.Sprint(calls), "vm.") {
		t.Errorf("the script has run %s on a running machine", calls)
	}
	v.ask("vm.power", "-off", v.machine.Label)
	if calls := fmt.Sprint(v.succeed(v.create)); strings.Count(calls, "vm.") != 1 {
		t.Errorf("the script has run %s on a machine that was only off", calls)
	}
	v.requireRunningNode()
}
