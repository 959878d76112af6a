package world

import (
	"io"
	"os"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/cluster/remembered"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
)

// selfUnsealFiles are what the parameter self_unseal adds. A container cannot have the encrypted data that it requires.
var selfUnsealFiles = regexp.MustCompile(`^/usr/lib/(systemd/system|tmpfiles\.d)/.*(unseal|remember)`)

// UseSelfUnseal lets the nodes of an image remember shares. Each needs [Node.AttachTPM].
func (w *World) UseSelfUnseal(i *Image) {
	tree := must.Get(checktest.Compile(w.t, Profile(checktest.SelfUnsealParameters())).Overlay())
	for _, f := range tree.Fragments() {
		if selfUnsealFiles.MatchString(f.Path) && !f.Mode.IsDir() {
			put(i.directory, f)
		}
	}
	i.Add(units+"service.d/tpm.conf", []byte("[Service]\nEnvironment=SYSTEMD_TPM2_DEVICE=swtpm:path=/dev/tpmrm0\n"), 0o644)
}

// AttachTPM gives the machine a TPM from its next start on, with the image's signed policies. The TPM loses its power
// with the machine, and keeps its PCRs when the machine reboots. firmware extends the PCRs, and returns its event log.
func (n *Node) AttachTPM(tpm *tpmtest.TPM, firmware func(io.ReadWriter) []byte, policies []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.startTPM = func() {
		tpm.CutPower()
		tpm.Use(func(conn io.ReadWriter) { n.provideTPM(tpm, firmware(conn), policies) })
	}
}

func (n *Node) provideTPM(tpm *tpmtest.TPM, eventLog, policies []byte) {
	directory := filepath.Join(n.directory, "tpm")
	socket := filepath.Join(tpm.Directory, tpmtest.Socket)
	must.Do(os.RemoveAll(directory))
	for _, f := range []overlay.Fragment{
		overlay.Symlink("/tpmrm0", socket),
		overlay.Symlink("/tpmrm0.ctrl", socket+".ctrl"),
		overlay.File("/sys/class/tpmrm/tpmrm0", ""),
		overlay.File("/sys/kernel/security/tpm0/binary_bios_measurements", string(eventLog)),
		overlay.File(remembered.PoliciesPath, string(policies)),
	} {
		put(directory, f)
	}
}
