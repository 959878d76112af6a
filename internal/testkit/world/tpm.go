package world

import (
	"io"
	"os"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/cluster/selfunseal"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
)

// selfUnsealFiles are what the parameter self_unseal adds. A container cannot have the encrypted data that it requires.
var selfUnsealFiles = regexp.MustCompile(`^/usr/lib/(systemd/system|tmpfiles\.d)/.*(unseal|remember)`)

// UseSelfUnseal lets the nodes of an image remember shares. Each needs [Node.AttachTPM].
func (w *World) UseSelfUnseal(i *Image) {
	machine := checktest.SelfUnsealProfile()
	machine.Server = servertest.Product().ID
	tree := must.Get(checktest.Compile(w.t, machine).Overlay())
	for _, f := range tree.Fragments() {
		if selfUnsealFiles.MatchString(f.Path) && !f.Mode.IsDir() {
			i.add(f)
		}
	}
	for _, driver := range must.Get(filepath.Glob("/usr/lib/*/libtss2-tcti-swtpm.so.0")) { // The image drives only devices.
		i.Add(driver, must.Get(os.ReadFile(driver)), 0o644)
	}
	for _, unit := range []string{"hostcheck-unseal@", "hostcheck-operator-remember@"} {
		i.Add(units+unit+".service.d/tpm.conf", []byte("[Service]\nEnvironment=SYSTEMD_TPM2_DEVICE=swtpm:path=/dev/tpmrm0\n"), 0o644)
	}
}

// AttachTPM gives the machine a TPM from its next start on, with the image's signed policies. The TPM loses its power
// with the machine, and keeps its PCRs when the machine reboots. firmware extends the PCRs, and returns its event log.
func (n *Node) AttachTPM(tpm *tpmtest.TPM, firmware func(io.ReadWriter) []byte, policies []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.w.Shell(`mkdir -p $2 && { umount --quiet $2; mount --bind $1 $2; }`, tpm.Directory, n.Path(hardwareDir+"/swtpm"))
	n.startTPM = func() {
		tpm.CutPower()
		tpm.Use(func(conn io.ReadWriter) { n.provideTPM(firmware(conn), policies) })
	}
}

func (n *Node) provideTPM(eventLog, policies []byte) {
	for _, f := range []overlay.Fragment{
		overlay.File("/sys/class/tpmrm/tpmrm0", ""),
		overlay.File("/sys/kernel/security/tpm0/binary_bios_measurements", string(eventLog)),
		overlay.File(selfunseal.PoliciesPath, string(policies)),
	} {
		put(n.Path(hardwareDir+"/tpm"), f)
	}
}
