// Package host is the read-only view of one machine: a root tree at bake time, a running
// node, or a recording of one. Nothing in it writes, and nothing in it forks.
//
// [Live] reads this machine and [Tree] a root tree. Package capture records the calls to either, and replays
// them. Package hosttest has an in-memory host for tests.
package host

import (
	"context"
	"io/fs"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// Host is everything that a check can read from a machine.
//
// Paths are absolute inside the host; symlinks are resolved inside the host's root too, so
// that checking a tree never reads the machine that checks it. The path API serves /proc and /sys
// of a running host as well.
//
// A Host is a snapshot for one run of the checks: a fact about the whole host may be cached.
// All methods are safe for concurrent use; results are shared and must not be modified. An error means
// that the fact is unknown; only fs.ErrNotExist of a path is a finding.
type Host interface {
	// ReadFile follows symlinks. A file that does not exist gives fs.ErrNotExist, one of more than
	// MaxFile bytes ErrTooLarge, and anything but a regular file an error.
	ReadFile(path string) ([]byte, error)
	// Lstat does not follow a symlink in the last element; Stat does.
	Lstat(path string) (FileInfo, error)
	Stat(path string) (FileInfo, error)
	// ReadDir lists the names in a directory, sorted.
	ReadDir(path string) ([]string, error)
	// Digest is the SHA-256 of a regular file of any size, in hex.
	Digest(path string) (string, error)
	// Secrets lists what in a regular file looks like a secret, without the secret. A file of more than MaxScan bytes gives
	// ErrTooLarge.
	Secrets(path string) (FileSecrets, error)
	// FileCapability is the extended attribute security.capability of a file in hex, or "" when it has
	// none. It does not follow a symlink in the last element.
	FileCapability(path string) (string, error)
	// Metadata gives the access control list and the age of a file. It follows symlinks.
	Metadata(path string) (Metadata, error)

	// The methods below return ErrNotRunning on a tree.

	// Swaps lists /proc/swaps.
	Swaps() ([]Swap, error)
	// Mounts lists the mounts of PID 1's namespace, which the caller's sandbox does not affect.
	Mounts() ([]Mount, error)
	// KernelArguments is /proc/cmdline, split as the kernel splits it: quotes removed, and without
	// what follows "--", which is for init.
	KernelArguments() ([]string, error)
	// Modules lists the names of /proc/modules, sorted. Built-in code is not in it.
	Modules() ([]string, error)
	// Listeners lists listening TCP and bound UDP sockets of PID 1's network namespace.
	Listeners() ([]Listener, error)
	// Process gives the credentials, limits and command line of a process.
	Process(pid int) (Process, error)
	// Processes lists the processes by id, without kernel threads and zombies.
	Processes() ([]ProcessSummary, error)
	// Executable gives the program that a process runs.
	Executable(pid int) (Executable, error)
	// ExecutableDigest is the SHA-256 of the program that a process runs, in hex. It reads the whole file,
	// which may be 100 MB and more, unless dm-verity proves the digest: see package packed.
	ExecutableDigest(pid int) (string, error)
	// OpenFiles lists the open files below a directory with their processes; for a mount point, the open files of
	// its file system.
	OpenFiles(dir string) ([]OpenFile, error)
	// ServerKeys searches files for unseal keys, recovery keys and root tokens. It is one call, so that a recording contains
	// neither the content nor the names of the other files.
	ServerKeys(ctx context.Context, scope keysearch.Scope) (keysearch.Result, error)
	// Links lists the network interfaces with their addresses and routes, over netlink.
	Links() ([]netconf.Link, error)
	// Clock gives the synchronisation state of the system clock.
	Clock() (Clock, error)
	// Virtualization is what systemd-detect-virt prints: "kvm", "qemu", "amazon", "docker", …, but "" on
	// bare metal.
	Virtualization(ctx context.Context) (string, error)
	// UnitStatus gives the state of a unit, at a fraction of the cost of Unit.
	UnitStatus(ctx context.Context, name string) (UnitStatus, error)
	// Unit gives a unit with its properties. One that does not exist has LoadState "not-found".
	Unit(ctx context.Context, name string) (Unit, error)
	// Units lists the loaded units by name.
	Units(ctx context.Context) ([]UnitStatus, error)
	// AppArmor lists the profiles that the kernel has loaded, by name. A kernel in which AppArmor is not
	// active gives fs.ErrNotExist.
	AppArmor() ([]AppArmorProfile, error)
	// SELinuxPermissive reports whether the loaded policy only logs the denials of a process with the given label.
	SELinuxPermissive(label string) (bool, error)
	// Ruleset reads nftables over netlink.
	Ruleset(ctx context.Context) (nft.Ruleset, error)
	// TLSListener probes a TLS server of this machine with real handshakes. address is where it listens
	// ("127.0.0.1:8200"), caFile the path of the CA certificates that its own has to chain to; with "" any
	// certificate will do.
	TLSListener(ctx context.Context, address, caFile string) (TLSListener, error)

	// The methods below query the server's API with the agent's token. Without one they return
	// ErrNoToken, and ErrSealed while the server is sealed.

	// AuditDevices lists the audit devices by path.
	AuditDevices(ctx context.Context) ([]AuditDevice, error)
	// Tokens summarises all valid tokens.
	Tokens(ctx context.Context) (Tokens, error)
	// AuthMethods lists the auth methods by path.
	AuthMethods(ctx context.Context) ([]AuthMethod, error)
	// Autopilot reads configuration and state of the cluster's autopilot.
	Autopilot(ctx context.Context) (Autopilot, error)
}

// FileInfo is the part of stat(2) that checks need.
type FileInfo struct {
	Mode   fs.FileMode `json:"mode"` // type and permission bits, setuid and setgid included
	UID    uint32      `json:"uid"`
	GID    uint32      `json:"gid"`
	Size   int64       `json:"size"`
	Target string      `json:"target,omitempty"` // of a symlink, verbatim
}

// Swap is one line of /proc/swaps. Sizes in KiB.
type Swap struct {
	Device string `json:"device"`
	Type   string `json:"type"`
	SizeKB int    `json:"size_kib"`
}

// Mount is one line of mountinfo.
type Mount struct {
	Point   string   `json:"point"`
	FSType  string   `json:"fstype"`
	Source  string   `json:"source"`  // "/dev/mapper/root"
	Device  string   `json:"device"`  // "254:0", key of /sys/dev/block
	Options []string `json:"options"` // of mount and superblock, sorted, each once; "ro" of either wins over "rw"
}

// Listener is a socket that accepts from outside: TCP in state LISTEN, or UDP without a peer.
type Listener struct {
	Protocol string `json:"protocol"` // "tcp", "udp"
	Address  string `json:"address"`  // "0.0.0.0", "::", "127.0.0.1"
	Port     uint16 `json:"port"`
	UID      uint32 `json:"uid"`
}

// Process is read from /proc/PID. Limits are by their name in /proc/PID/limits; NoLimit is unlimited.
type Process struct {
	PID            int              `json:"pid"`
	Name           string           `json:"name"`
	UIDs           [4]uint64        `json:"uids"` // real, effective, saved, filesystem
	GIDs           [4]uint64        `json:"gids"`
	Groups         []uint64         `json:"groups"`
	CapInheritable uint64           `json:"cap_inheritable"`
	CapPermitted   uint64           `json:"cap_permitted"`
	CapEffective   uint64           `json:"cap_effective"`
	CapBounding    uint64           `json:"cap_bounding"`
	CapAmbient     uint64           `json:"cap_ambient"`
	NoNewPrivs     bool             `json:"no_new_privs"`
	Seccomp        int              `json:"seccomp"` // 0 off, 1 strict, 2 filter
	VmSizeKB       uint64           `json:"vm_size_kib"`
	VmLckKB        uint64           `json:"vm_lck_kib"`
	VmSwapKB       uint64           `json:"vm_swap_kib"`
	Limits         map[string]Limit `json:"limits"` // "Max core file size"

	ControlGroup   string            `json:"control_group"` // "/system.slice/vault.service", of the unified hierarchy
	Namespaces     map[string]string `json:"namespaces"`    // "mnt" → "4026531841"; equal numbers are one namespace
	Dumpable       bool              `json:"dumpable"`      // PR_GET_DUMPABLE: its own account may trace and dump it; always true for processes of root
	CoredumpFilter uint64            `json:"coredump_filter"`
	OOMScoreAdjust int               `json:"oom_score_adjust"`
	Arguments      []string          `json:"arguments"`           // with secrets redacted
	Environment    []string          `json:"environment"`         // names only, sorted
	Variables      map[string]string `json:"variables,omitempty"` // the values of those that are settings and not secrets
	Started        time.Time         `json:"started,omitzero"`    // when it began to run its program
}

// Limit is one row of /proc/PID/limits.
type Limit struct {
	Soft uint64 `json:"soft"`
	Hard uint64 `json:"hard"`
}

// NoLimit stands for "unlimited".
const NoLimit = ^uint64(0)

// Unit is one systemd unit. Properties hold the D-Bus values of all its interfaces in their
// canonical text, which is what `systemctl show` prints wherever that is one word:
//
//   - booleans are "yes" and "no"; numbers decimal, with "infinity" for the largest of 64 bits;
//     durations (…USec) are microseconds; modes and umasks octal with four digits
//   - string lists are joined by a space, in systemd's order; bytes are hex
//   - lists that allow or deny (SystemCallFilter, RestrictAddressFamilies, RestrictFileSystems)
//     have "~" in front when they deny; groups like @swap are expanded by systemd
//   - CapabilityBoundingSet and AmbientCapabilities are names, sorted: "cap_ipc_lock cap_setgid"
//   - RestrictNamespaces is "yes", "no", or the names of the namespaces that are allowed
//   - SecureBits are names; SystemCallErrorNumber is "EPERM" or "kill"; IPAddressAllow and
//     IPAddressDeny are CIDRs, sorted
//   - anything else is JSON (ExecStart, LoadCredential, DeviceAllow): "[]" when empty
type Unit struct {
	Name          string            `json:"name"`
	LoadState     string            `json:"load_state"`      // loaded, not-found, masked, error
	ActiveState   string            `json:"active_state"`    // active, inactive, failed, …
	UnitFileState string            `json:"unit_file_state"` // enabled, static, masked, …
	Properties    map[string]string `json:"properties"`
}

// UnitStatus is one row of ListUnits.
type UnitStatus struct {
	Name        string `json:"name"`
	LoadState   string `json:"load_state"`
	ActiveState string `json:"active_state"`
}
