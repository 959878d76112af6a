package qemu

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-tpm/legacy/tpm2"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// swtpm keeps its state over a restart, and exits when stopped.
func TestTPM(t *testing.T) {
	dir := t.TempDir()
	tpm, err := NewTPM(dir)
	if err != nil {
		t.Fatal(err)
	}
	if other, err := NewTPM(dir); err != nil || other.Dir == tpm.Dir {
		t.Fatalf("a second TPM is %+v, error %v; want one of its own", other, err)
	}
	var memory []byte
	for range 2 {
		end, stop, err := tpm.start(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		initialise(t, end)
		state, err := os.ReadFile(filepath.Join(tpm.Dir, "tpm2-00.permall"))
		if err != nil {
			t.Fatal(err)
		}
		if memory != nil && !bytes.Equal(state, memory) {
			t.Error("the second start is another TPM")
		}
		memory = state
		stop()
		if _, err := end.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("swtpm is still running: %v", err)
		}
		end.Close()
	}
}

func TestNewTPMHasOnlyTheSHA256Bank(t *testing.T) {
	requireOneBank(t, must.Get(NewTPM(t.TempDir())))
}

func TestEmptyDirectoryBecomesATPMWithOnlyTheSHA256Bank(t *testing.T) {
	tpm := &TPM{Dir: t.TempDir()}
	end, stop, err := tpm.start(t.Context())
	must.NoError(t, err)
	defer end.Close()
	initialise(t, end)
	stop()
	requireOneBank(t, tpm)
}

func requireOneBank(t *testing.T, tpm *TPM) {
	if _, err := exec.LookPath("swtpm_setup"); err != nil {
		t.Fatalf("%v; make deps installs it", err)
	}
	ours, theirs, err := socketPair()
	must.NoError(t, err)
	defer ours.Close()
	swtpm := exec.Command("swtpm", "chardev", "--tpm2", "--tpmstate", "dir=.", "--fd", "3", "--flags", "not-need-init,startup-clear")
	swtpm.Dir = tpm.Dir
	swtpm.ExtraFiles = []*os.File{theirs}
	proctest.Start(t, swtpm)
	theirs.Close()

	for _, bank := range []tpm2.Algorithm{tpm2.AlgSHA1, tpm2.AlgSHA256, tpm2.AlgSHA384, tpm2.AlgSHA512} {
		_, err := tpm2.ReadPCR(ours, 0, bank)
		if isActive := err == nil; isActive != (bank == tpm2.AlgSHA256) {
			t.Errorf("reading the bank %s returns the error %v", bank, err)
		}
	}
}

func TestFailedSetupLeavesTheTPMEmpty(t *testing.T) {
	programs := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(programs, "swtpm_setup"), []byte("#!/bin/sh\necho half >tpm2-00.permall; exit 1"), 0o755))
	t.Setenv("PATH", programs)
	if left := must.Get(os.ReadDir(must.Get(NewTPM(t.TempDir())).Dir)); len(left) > 0 {
		t.Errorf("the TPM's state contains %v", left)
	}
}

// initialise sends CMD_INIT (2, without flags), as QEMU does before the guest runs.
func initialise(t *testing.T, end *os.File) {
	t.Helper()
	if _, err := end.Write([]byte{0, 0, 0, 2, 0, 0, 0, 0}); err != nil {
		t.Fatal(err)
	}
	reply := make([]byte, 4)
	if _, err := end.Read(reply); err != nil || string(reply) != "\x00\x00\x00\x00" {
		t.Fatalf("CMD_INIT: reply %x, error %v", reply, err)
	}
}
