package hypervisor

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
)

// errNoLab means that the supervisor does not run.
var errNoLab = errors.New("no lab is up")

// listen creates the control socket. The path of a socket is limited to 107 bytes, so it is bound relative to the directory's descriptor.
func listen(stateDir string) (net.Listener, error) {
	dir, err := os.Open(stateDir)
	if err != nil {
		return nil, fmt.Errorf("open the lab's state directory: %w", err)
	}
	defer dir.Close()
	if err := dir.Chmod(0o700); err != nil { // Nothing else keeps other users from the socket.
		return nil, err
	}
	if err := os.RemoveAll(filepath.Join(stateDir, socketFile)); err != nil {
		return nil, err
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: socketPath(dir)})
	if err != nil {
		return nil, fmt.Errorf("listen on the lab's socket: %w", err)
	}
	listener.SetUnlinkOnClose(false) // its path is invalid after dir.Close
	return listener, nil
}

func socketPath(dir *os.File) string {
	return fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), socketFile)
}

// dial connects to the supervisor of a state directory.
func dial(dir string) (net.Conn, error) {
	folder, err := os.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errNoLab
	}
	if err != nil {
		return nil, fmt.Errorf("open the lab's state directory: %w", err)
	}
	defer folder.Close()
	conn, err := net.Dial("unix", socketPath(folder))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return nil, errNoLab
	}
	if err != nil {
		return nil, fmt.Errorf("connect to the lab: %w", err)
	}
	return conn, nil
}
