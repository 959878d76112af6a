package unmanaged

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// sockets returns the addresses on which the process of a server listens for TCP connections.
func (s *Server) sockets(h host.Host) ([]netip.AddrPort, error) {
	dir := fmt.Sprintf("/proc/%d/", s.PID)
	candidates := map[string]netip.AddrPort{}
	for _, name := range []string{"net/tcp", "net/tcp6"} {
		table, err := h.ReadFile(dir + name)
		switch {
		case errors.Is(err, host.ErrTooLarge) && s.foreignNetwork(h) == 0:
			return s.socketsOfAccount(h)
		case isAbsent(err) && name == "net/tcp6": // IPv6 is off.
		case err != nil:
			return nil, err
		}
		if err := listening(string(table), s.Process.UIDs[3], candidates); err != nil {
			return nil, fmt.Errorf("%s%s: %w", dir, name, err)
		}
	}
	descriptors, err := h.ReadDir(dir + "fd")
	if err != nil {
		return nil, err
	}
	// A busy server has thousands of connections, but it opened its listeners early, and they have low numbers.
	descriptors = slices.SortedFunc(slices.Values(descriptors), func(a, b string) int {
		return cmp.Or(len(a)-len(b), strings.Compare(a, b))
	})
	var out []netip.AddrPort
	for _, descriptor := range descriptors {
		if len(candidates) == 0 {
			break
		}
		link, err := h.Lstat(dir + "fd/" + descriptor)
		if err != nil && !isAbsent(err) {
			return nil, err
		}
		if address, ok := candidates[link.Target]; ok {
			out = append(out, address)
			delete(candidates, link.Target)
		}
	}
	return out, nil
}

// socketsOfAccount returns the listening sockets of the server's account. It serves a host with too many connections
// for its table of sockets to be read as a file.
func (s *Server) socketsOfAccount(h host.Host) ([]netip.AddrPort, error) {
	if s.Process.UIDs[3] == 0 {
		return nil, errors.New("the host has too many connections to tell the server's sockets from others of root")
	}
	all, err := h.Listeners()
	var out []netip.AddrPort
	for _, l := range all {
		ip, err := netip.ParseAddr(l.Address)
		if err == nil && l.Protocol == "tcp" && uint64(l.UID) == s.Process.UIDs[3] {
			out = append(out, netip.AddrPortFrom(ip, l.Port))
		}
	}
	return out, err
}

// listening adds the listening sockets of an account in /proc/net/tcp or tcp6 to a map. Its keys are what the links in
// /proc/PID/fd contain.
func listening(table string, uid uint64, sockets map[string]netip.AddrPort) error {
	const local, state, account, inode, listen = 1, 3, 7, 9, "0A"
	for line := range strings.Lines(table) {
		if !strings.Contains(line, " "+listen+" ") {
			continue
		}
		f := strings.Fields(line)
		if len(f) <= inode {
			return errors.New("a line has too few fields")
		}
		if f[state] != listen || f[account] != strconv.FormatUint(uid, 10) {
			continue
		}
		address, ok := socketAddress(f[local])
		if !ok {
			return fmt.Errorf("%q is not an address", f[local])
		}
		sockets["socket:["+f[inode]+"]"] = address
	}
	return nil
}

// socketAddress parses an address as the kernel prints it: 0100007F:2008 is 127.0.0.1:8200.
func socketAddress(text string) (netip.AddrPort, bool) {
	words, hexPort, _ := strings.Cut(text, ":")
	var raw []byte
	for ; len(words) >= 8; words = words[8:] {
		word, err := strconv.ParseUint(words[:8], 16, 32)
		if err != nil {
			return netip.AddrPort{}, false
		}
		raw = binary.NativeEndian.AppendUint32(raw, uint32(word))
	}
	ip, ok := netip.AddrFromSlice(raw)
	port, err := strconv.ParseUint(hexPort, 16, 16)
	return netip.AddrPortFrom(ip.Unmap(), uint16(port)), ok && err == nil && words == ""
}

// foreignNetwork returns the server's process id if it is in another network namespace than hostcheck, and 0 otherwise.
func (s *Server) foreignNetwork(h host.Host) int {
	own, err := h.Lstat("/proc/self/ns/net")
	if theirs := s.Process.Namespaces["net"]; err != nil || theirs == "" || own.Target == "net:["+theirs+"]" {
		return 0
	}
	return s.PID
}
