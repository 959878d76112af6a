// Package tpmtest runs a software TPM (swtpm) on a socket, for tests of systemd's programs.
package tpmtest

import (
	"crypto/sha256"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/tpmutil"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// TPM serves one connection at a time. Programs must take turns.
type TPM struct {
	// Directory contains its state and its [Socket].
	Directory string

	t       testing.TB
	process *proctest.Process
}

// Socket is the name of a TPM's socket.
const Socket = "tpm"

// inner is the socket of swtpm itself.
const inner = "swtpm"

// Start starts a new TPM, which runs until the test ends.
func Start(t testing.TB) *TPM {
	t.Helper()
	return StartFrom(t, nil)
}

// StartFrom is like [Start], but continues with the content of another TPM's state file unless that is nil.
func StartFrom(t testing.TB, state []byte) *TPM {
	t.Helper()
	directory := must.Get(os.MkdirTemp("", "tpm")) // The name of a test may be too long for a socket.
	t.Cleanup(func() { _ = os.RemoveAll(directory) })
	if state != nil {
		must.Do(os.WriteFile(filepath.Join(directory, "tpm2-00.permall"), state, 0o600))
	}
	m := &TPM{Directory: directory, t: t}
	m.start()
	listener := must.Get(net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: m.socket()}))
	t.Cleanup(func() { listener.Close() })
	go manage(listener, filepath.Join(directory, inner))
	return m
}

func (m *TPM) start() {
	command := exec.Command("swtpm", "socket", "--tpm2", "--tpmstate", "dir=.", "--flags", "not-need-init,startup-clear",
		"--log", "file=log", "--server", "type=unixio,path="+inner, "--ctrl", "type=unixio,path="+Socket+".ctrl")
	command.Dir = m.Directory
	m.process = proctest.Start(m.t, command)
	m.process.Await(m.t, "the TPM listens", func() error {
		conn, err := net.Dial("unix", filepath.Join(m.Directory, inner))
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

func (m *TPM) socket() string { return filepath.Join(m.Directory, Socket) }

// Device returns the value for systemd's option --tpm2-device.
func (m *TPM) Device() string { return "swtpm:path=" + m.socket() }

// Reboot shuts the TPM down in order, and resets the PCRs. The keys stay.
func (m *TPM) Reboot() {
	m.Use(func(tpm io.ReadWriter) { must.Do(tpm2.Shutdown(tpm, tpm2.StartupClear)) })
	m.process.Stop(syscall.SIGTERM)
	m.start()
}

// CutPower resets the PCRs without TPM2_Shutdown. The TPM counts a failure if it has used an object that is protected
// against dictionary attacks since its start.
func (m *TPM) CutPower() {
	m.process.Stop(syscall.SIGKILL)
	m.start()
}

// Use calls a function with a connection.
func (m *TPM) Use(use func(io.ReadWriter)) {
	conn := must.Get(net.Dial("unix", m.socket()))
	defer conn.Close()
	use(conn)
}

// Measure extends a PCR with the digest of a text, and returns its new value.
func (m *TPM) Measure(pcr int, text string) (value [sha256.Size]byte) {
	digest := sha256.Sum256([]byte(text))
	m.Use(func(tpm io.ReadWriter) {
		must.Do(tpm2.PCRExtend(tpm, tpmutil.Handle(pcr), tpm2.AlgSHA256, digest[:], ""))
		copy(value[:], must.Get(tpm2.ReadPCR(tpm, pcr, tpm2.AlgSHA256)))
	})
	return value
}
