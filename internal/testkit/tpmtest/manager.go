package tpmtest

import (
	"io"
	"net"

	"github.com/google/go-tpm/legacy/tpm2"
	"github.com/google/go-tpm/tpmutil"
	"golang.org/x/sys/unix"
)

// manage passes one connection after the other to swtpm. Like the kernel's resource manager, it frees what programs have
// left in the TPM when they have ended. systemd 252 leaves a session each time, and the TPM has room for three.
func manage(listener *net.UnixListener, swtpm string) {
	users := map[int]bool{}
	for {
		client, err := listener.AcceptUnix()
		if err != nil {
			return
		}
		tpm, err := net.Dial("unix", swtpm)
		if err != nil { // It is rebooting.
			client.Close()
			continue
		}
		if forgetEnded(users) {
			flush(tpm)
		}
		users[processOf(client)] = true
		go func() { _, _ = io.Copy(client, tpm) }()
		_, _ = io.Copy(tpm, client)
		tpm.Close()
		client.Close()
	}
}

// forgetEnded reports whether one of the processes has ended.
func forgetEnded(processes map[int]bool) (found bool) {
	for id := range processes {
		if unix.Kill(id, 0) != nil {
			delete(processes, id)
			found = true
		}
	}
	return found
}

func processOf(conn *net.UnixConn) (id int) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Control(func(fd uintptr) {
		if peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
			id = int(peer.Pid)
		}
	})
	return id
}

func flush(tpm io.ReadWriter) {
	for _, kind := range []tpm2.HandleType{tpm2.HandleTypeLoadedSession, tpm2.HandleTypeTransient} {
		handles, _, _ := tpm2.GetCapability(tpm, tpm2.CapabilityHandles, 16, uint32(kind)<<24)
		for _, handle := range handles {
			_ = tpm2.FlushContext(tpm, handle.(tpmutil.Handle))
		}
	}
}
