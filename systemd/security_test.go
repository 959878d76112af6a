package systemd_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// The highest overall exposure levels that `systemd-analyze security` may report, from 0 (best) to 10.
const (
	serverBar    = 1.5
	hostcheckBar = 2.8
	// systemd's programs that create and unlock partitions. They need CAP_SYS_ADMIN and devices.
	systemdBar = 2.9
)

// remaining are the settings of a unit that `systemd-analyze security` reports as exposed, each with the reason why it
// remains. everyService has the reasons that all services share. systemd/README.md is generated from them.
type remaining struct {
	unit       string
	memoryLock string
	bar        float64
	known      float64 // the measured overall level
	reasons    map[string]string
}

var everyService = map[string]string{
	"RootDirectory=/RootImage=":                "the root is read-only and verified by dm-verity; a second root file system would need updates of its own",
	"ProcSubset=":                              "reads /proc/sys: Go's listen backlog (net.core.somaxconn), and the parameters that hostcheck checks",
	"PrivateNetwork=":                          "uses the network, or checks and configures it",
	"DeviceAllow=":                             "ProtectClock=yes implicitly adds read access to the hardware clock; PrivateDevices=yes provides no such device",
	"RestrictAddressFamilies=~AF_NETLINK":      "Go lists network interfaces over netlink; nftables is read and changed over it",
	"RestrictAddressFamilies=~AF_UNIX":         "notification to systemd, the journal, systemd's private socket",
	"RestrictAddressFamilies=~AF_(INET|INET6)": "accepts or makes network connections; configure queries the routes",
}

// ofTheServer holds for Vault and OpenBao.
var ofTheServer = map[string]string{
	"IPAddressDeny=": "nftables restricts the allowed peers in both directions, and is verified rule by rule",
}

// ofLockedMemory applies with memory_lock=on.
var ofLockedMemory = map[string]string{
	"AmbientCapabilities=":                "mlockall requires CAP_IPC_LOCK if the process is not root",
	"CapabilityBoundingSet=~CAP_IPC_LOCK": "mlockall",
	"PrivateUsers=":                       "in a user namespace the capability has no effect on the host, which includes mlockall",
}

// ofHostcheck applies to all services of hostcheck.
var ofHostcheck = map[string]string{
	"User=/DynamicUser=":                   "only root can connect to systemd's private socket; the capability bounding set and the AppArmor profile restrict the service",
	"PrivateUsers=":                        "in a user namespace file owners appear as nobody, and capabilities have no effect on the host",
	"RestrictSUIDSGID=":                    "blocks openat2, which resolves paths inside the host's root; all file systems that the service can write to are mounted with nosuid",
	"CapabilityBoundingSet=~CAP_NET_ADMIN": "required to read the nftables ruleset and to change its sets",
}

// ofTheCheck applies to the gate and to the agent, which repeats the gate's checks.
var ofTheCheck = map[string]string{
	"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "CAP_DAC_READ_SEARCH only: reads files that belong to the server's account",
	"CapabilityBoundingSet=~CAP_SYS_PTRACE":               "reads /proc/1/mountinfo and the server's /proc/PID",
	"ProtectProc=":                                        "checks the processes of the host",
	"ProtectHome=":                                        "checks home directories, read-only",
	"UMask=":                                              "everybody can read the report; it contains no secrets",
}

// ofDiagnosis applies to the workers that read the journal and probe destinations.
var ofDiagnosis = map[string]string{
	"PrivateTmp=":   withoutTmp,
	"PrivateUsers=": "must not depend on user namespaces, because it is needed when other things fail",
}

// ofDiskTools applies to systemd-repart, which creates the encrypted partitions, and to systemd-cryptsetup, which unlocks them.
var ofDiskTools = map[string]string{
	"RootDirectory=/RootImage=":                           everyService["RootDirectory=/RootImage="],
	"User=/DynamicUser=":                                  "only root can create and open block devices",
	"PrivateUsers=":                                       "in a user namespace capabilities do not apply to the device mapper",
	"ProcSubset=":                                         "reads /proc/devices, /proc/crypto and the kernel command line",
	"PrivateDevices=":                                     "disks and the TPM are devices",
	"DeviceAllow=":                                        "disks, device mapper and loop devices (char-misc), and the TPM; the disk is not known before run time",
	"PrivateNetwork=":                                     "receives udev events over netlink, which belongs to the network namespace; all IP addresses are denied, and AF_INET sockets are not allowed",
	"ProtectKernelTunables=":                              "triggers udev for a new partition by writing to its uevent file in /sys",
	"RestrictAddressFamilies=~AF_NETLINK":                 "udev",
	"RestrictAddressFamilies=~AF_UNIX":                    "the journal",
	"RestrictAddressFamilies=~…":                          "AF_ALG: the kernel's crypto API, which verifies the LUKS2 header",
	"CapabilityBoundingSet=~CAP_SYS_ADMIN":                "required for the device mapper and partition tables",
	"CapabilityBoundingSet=~CAP_SYS_RAWIO":                "writes to a disk whose partitions are in use",
	"CapabilityBoundingSet=~CAP_IPC_LOCK":                 "locks the volume key in memory",
	"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "CAP_DAC_OVERRIDE: disks belong to the group disk, and the TPM device may belong to the account tss",
	"SystemCallFilter=~@privileged":                       "part of @system-service: chown for the new file system, and calls such as quotactl that are not used",
	"SystemCallFilter=~@resources":                        "libcryptsetup raises its own priority while it derives a key",
}

// ofRemembering applies to the units that use the key shares which the TPM remembers.
var ofRemembering = map[string]string{
	"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
	"ProcSubset=":                      "reads the boot's id below /proc/sys",
	"User=/DynamicUser=":               "only root can open the TPM, and systemd-creds uses it only as root",
	"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
	"RestrictSUIDSGID=":                ofHostcheck["RestrictSUIDSGID="],
	"PrivateDevices=":                  "the TPM is a device",
	"DeviceAllow=":                     "the TPM",
	"RestrictAddressFamilies=~AF_UNIX": "its socket, and the journal",
	"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "the data directory and the sealed shares belong to the server's account",
	"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)":   "gives the sealed shares to that account, so that a reset can overwrite them",
	"SystemCallFilter=~@privileged":                       "chown",
}

// ofSlots applies to the units that conduct the trial of an upgrade.
var ofSlots = map[string]string{
	"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
	"User=/DynamicUser=":               "only root can change the EFI system partition; it has no capabilities",
	"PrivateDevices=":                  "must work if the boot fails before /tmp is writable; DevicePolicy=closed denies the devices",
	"PrivateTmp=":                      withoutTmp,
	"PrivateUsers=":                    ofDiagnosis["PrivateUsers="],
	"ProcSubset=":                      "reads the kernel command line",
	"DeviceAllow=":                     everyService["DeviceAllow="],
	"RestrictAddressFamilies=~AF_UNIX": "the journal",
	"UMask=":                           "everybody can read the record of upgrades; it contains no secrets",
}

// ofSeeds applies to the reader of seeds, and to the units that have the same sandbox.
var ofSeeds = map[string]string{
	"User=/DynamicUser=":               "disks belong to root; it has no capabilities",
	"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
	"ProcSubset=":                      everyService["ProcSubset="],
	"PrivateTmp=":                      withoutTmp,
	"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
	"PrivateDevices=":                  "volumes are devices",
	"DeviceAllow=":                     "volumes, read-only",
	"RestrictAddressFamilies=~AF_UNIX": "the journal",
}

// ofKeySlots applies to the units that bind the encrypted partitions anew.
var ofKeySlots = with(ofSeeds, map[string]string{
	"User=/DynamicUser=": "disks belong to root",
	"PrivateDevices=":    ofDiskTools["PrivateDevices="],
	"DeviceAllow=":       "the encrypted partitions and the TPM",
	"RestrictSUIDSGID=":  ofHostcheck["RestrictSUIDSGID="],

	"CapabilityBoundingSet=~CAP_IPC_LOCK":                 ofDiskTools["CapabilityBoundingSet=~CAP_IPC_LOCK"],
	"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "writes the announcement and the remembered shares to directories of the server's account",
	"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)":   "CAP_CHOWN: the remembered shares keep their owner",
	"SystemCallFilter=~@privileged":                       "chown and related system calls are in this group",
})

var exposures = []remaining{
	{"vault.service", "off", serverBar, 1.1, with(everyService, ofTheServer)},
	{"vault.service", "on", serverBar, 1.4, with(everyService, ofTheServer, ofLockedMemory)},
	{"openbao.service", "off", serverBar, 1.1, with(everyService, ofTheServer)},
	{"hostcheck-gate.service", "off", hostcheckBar, 2.3, without(with(everyService, ofHostcheck, ofTheCheck), "RestrictAddressFamilies=~AF_(INET|INET6)")},
	{"hostcheck.service", "off", hostcheckBar, 2.7, with(everyService, ofHostcheck, ofTheCheck, map[string]string{
		"IPAddressDeny=": "serves the report and connects to the nodes of the cluster; nftables restricts the peers",
	})},
	{"hostcheck-bootstrap.service", "off", hostcheckBar, 2.7, without(with(everyService, ofHostcheck, ofTheCheck, map[string]string{
		"IPAddressDeny=": "connects to the server, the other nodes and the stores for secrets; nftables restricts the destinations",
	}), "UMask=")},
	{"hostcheck-leave.service", "off", hostcheckBar, 2.0, without(with(everyService, ofHostcheck, map[string]string{
		"User=/DynamicUser=": "reads files of hostcheck configure that only root can read; it has no capabilities",
		"IPAddressDeny=":     "connects to the server on loopback only",
	}), "CapabilityBoundingSet=~CAP_NET_ADMIN")},
	{"hostcheck-snapshot.service", "off", hostcheckBar, 2.1, without(with(everyService, ofHostcheck, map[string]string{
		"User=/DynamicUser=": "reads files of hostcheck configure that only root can read; it has no capabilities",
		"IPAddressDeny=":     "connects to the local server and to the stores in node.hcl; nftables restricts the destinations",
	}), "CapabilityBoundingSet=~CAP_NET_ADMIN", "RestrictAddressFamilies=~AF_NETLINK")},
	{"hostcheck-upload.service", "off", hostcheckBar, 2.1, ofUpload},
	{"hostcheck-upload-last.service", "off", hostcheckBar, 2.1, ofUpload},
	{"hostcheck-audit.service", "off", hostcheckBar, 0.3, map[string]string{
		"ProtectHostname=":                 "sees the node's name, which is set after its start; it has no capability to change it",
		"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
		"DeviceAllow=":                     everyService["DeviceAllow="],
		"ProcSubset=":                      everyService["ProcSubset="],
		"RemoveIPC=":                       "runs as the server's account, whose IPC objects would be removed too",
		"RestrictAddressFamilies=~AF_UNIX": "the journal",
		"UMask=":                           "the agent reads its output, which contains no secrets",
	}},
	{"hostcheck-syslog.service", "off", hostcheckBar, 0.2, map[string]string{
		"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
		"DeviceAllow=":                     everyService["DeviceAllow="],
		"ProcSubset=":                      everyService["ProcSubset="],
		"RemoveIPC=":                       "runs as the server's account, whose IPC objects would be removed too",
		"RestrictAddressFamilies=~AF_UNIX": "its socket, and the journal",
		"UMask=":                           "the agent reads its output, which contains no secrets",
	}},
	{shipUnit, "off", hostcheckBar, 1.3, ofShippers},
	{"strongroom-ship-audit.service", "off", hostcheckBar, 1.3, ofShippers},
	{"strongroom-rotate.service", "off", hostcheckBar, 0.3, map[string]string{
		"RootDirectory=/RootImage=": everyService["RootDirectory=/RootImage="],
		"DeviceAllow=":              everyService["DeviceAllow="],
		"RemoveIPC=":                "runs as the server's account, whose IPC objects would be removed too",
	}},
	{"strongroom-kernel-lock.service", "off", hostcheckBar, 2.0, map[string]string{
		"RootDirectory=/RootImage=":            everyService["RootDirectory=/RootImage="],
		"PrivateUsers=":                        "in a user namespace root cannot set the host's kernel parameters",
		"DeviceAllow=":                         everyService["DeviceAllow="],
		"RestrictAddressFamilies=~AF_UNIX":     "the journal",
		"User=/DynamicUser=":                   "only root can set kernel parameters",
		"ProcSubset=":                          "writes to /proc/sys",
		"ProtectKernelTunables=":               "writes to /proc/sys",
		"PrivateNetwork=":                      "would set the parameters of another network namespace",
		"CapabilityBoundingSet=~CAP_SYS_ADMIN": "required to set net.core.bpf_jit_harden",
	}},
	{"hostcheck-network.service", "off", hostcheckBar, 1.4, without(with(everyService, ofHostcheck, map[string]string{
		"User=/DynamicUser=": "writes files of systemd-networkd that belong to root; it has no capabilities",
	}), "CapabilityBoundingSet=~CAP_NET_ADMIN", "RestrictAddressFamilies=~AF_(INET|INET6)")},
	{"strongroom-network-kernel.service", "off", hostcheckBar, 2.0, without(with(everyService, map[string]string{
		"User=/DynamicUser=":                    "only root can set the host name",
		"PrivateUsers=":                         "in a user namespace root cannot load modules",
		"ProcSubset=":                           "writes the host name to /proc/sys",
		"ProtectKernelTunables=":                "writes the host name to /proc/sys",
		"ProtectHostname=":                      "sets the host name",
		"ProtectKernelModules=":                 "loads the modules for bonds and VLANs",
		"CapabilityBoundingSet=~CAP_SYS_MODULE": "loads the modules for bonds and VLANs",
		"SystemCallFilter=~@module":             "loads the modules for bonds and VLANs",
		"SystemCallFilter=~@privileged":         "the system calls that load a module are in this group",
	}), "RestrictAddressFamilies=~AF_NETLINK", "RestrictAddressFamilies=~AF_(INET|INET6)")},
	{"hostcheck-configure.service", "off", hostcheckBar, 2.4, with(everyService, ofHostcheck, map[string]string{
		"IPAddressDeny=":                                              "connects to the metadata service, or to the server of a URL from DHCP; nftables restricts the destinations, and allows that server during the download",
		"SystemCallFilter=~@privileged":                               "chown and related system calls are in this group",
		"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)":           "CAP_CHOWN: changes the group of files in the server's runtime directory",
		"CapabilityBoundingSet=~CAP_NET_(BIND_SERVICE|BROADCAST|RAW)": "CAP_NET_BIND_SERVICE: an ACME authority connects to port 80",
	})},
	{"hostcheck-renew.service", "off", hostcheckBar, 2.2, without(with(everyService, ofHostcheck, map[string]string{
		"SystemCallFilter=~@privileged":                               "chown and related system calls are in this group",
		"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)":           "CAP_CHOWN: changes the group of files in the server's runtime directory",
		"CapabilityBoundingSet=~CAP_NET_(BIND_SERVICE|BROADCAST|RAW)": "CAP_NET_BIND_SERVICE: an ACME authority connects to port 80",
		"IPAddressDeny=": "connects to the servers in node.hcl; nftables restricts the destinations",
	}), "RestrictAddressFamilies=~AF_NETLINK", "CapabilityBoundingSet=~CAP_NET_ADMIN")},
	{"hostcheck-time.service", "off", hostcheckBar, 1.4, map[string]string{
		"RootDirectory=/RootImage=":           everyService["RootDirectory=/RootImage="],
		"ProcSubset=":                         everyService["ProcSubset="],
		"PrivateUsers=":                       ofHostcheck["PrivateUsers="],
		"PrivateTmp=":                         withoutTmp,
		"User=/DynamicUser=":                  "shares the saved time with the agent, whose files belong to root",
		"RestrictAddressFamilies=~AF_UNIX":    "the journal",
		"CapabilityBoundingSet=~CAP_SYS_TIME": "sets the clock",
		"ProtectClock=":                       "sets the clock",
		"SystemCallFilter=~@clock":            "sets the clock",
		"SystemCallFilter=~@privileged":       "sets the clock",
	}},
	{"hostcheck-attest.service", "off", hostcheckBar, 1.1, map[string]string{
		"RootDirectory=/RootImage=": everyService["RootDirectory=/RootImage="],
		"User=/DynamicUser=":        "only root can use the TPM and read its event log",
		"PrivateUsers=":             ofHostcheck["PrivateUsers="],
		"ProcSubset=":               everyService["ProcSubset="],
		"PrivateDevices=":           "the TPM is a device",
		"DeviceAllow=":              "the TPM; ProtectClock=yes adds read access to the hardware clock",
		"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "CAP_DAC_OVERRIDE: if tpm2-tss is installed, the TPM device belongs to the account tss",
		"RestrictAddressFamilies=~AF_UNIX":                    "its socket, and the journal",
	}},
	{"hostcheck-outbound.service", "off", hostcheckBar, 1.5, with(everyService, map[string]string{
		"AmbientCapabilities=":                 "changes the sets of the firewall without being root",
		"CapabilityBoundingSet=~CAP_NET_ADMIN": ofHostcheck["CapabilityBoundingSet=~CAP_NET_ADMIN"],
		"PrivateUsers=":                        ofHostcheck["PrivateUsers="],
		"IPAddressDeny=":                       "asks the DNS servers of resolv.conf, which DHCP can change",
	})},
	{"hostcheck-operator.service", "off", hostcheckBar, 1.4, without(with(everyService, map[string]string{
		"IPAddressDeny=": "accepts the connections of operators; nftables restricts their addresses",
		"PrivateTmp=":    withoutTmp,
		"PrivateUsers=":  "must not depend on user namespaces, because it is needed when other things fail",
	}), "RestrictAddressFamilies=~AF_NETLINK")},
	{"hostcheck-operator-status@1.service", "off", hostcheckBar, 2.0, without(with(everyService, ofHostcheck, map[string]string{
		"IPAddressDeny=": "connects to the server on loopback only",
		"PrivateTmp=":    withoutTmp,
	}), "RestrictAddressFamilies=~AF_NETLINK", "CapabilityBoundingSet=~CAP_NET_ADMIN")},
	{"hostcheck-operator-logs@1.service", "off", hostcheckBar, 1.4, without(with(everyService, ofDiagnosis, map[string]string{
		"PrivateNetwork=":      "must not depend on network namespaces; all IP addresses are denied, and AF_INET sockets are not allowed",
		"SupplementaryGroups=": "systemd-journal: reads the journal",
	}), "RestrictAddressFamilies=~AF_NETLINK", "RestrictAddressFamilies=~AF_(INET|INET6)")},
	{"hostcheck-operator-probe@1.service", "off", hostcheckBar, 1.4, without(with(everyService, ofDiagnosis, map[string]string{
		"IPAddressDeny=": "connects to the destinations in node.hcl; nftables restricts them",
	}), "RestrictAddressFamilies=~AF_NETLINK")},
	{"hostcheck-operator-support@1.service", "off", hostcheckBar, 2.7, without(with(everyService, ofHostcheck, ofTheCheck, map[string]string{
		"IPAddressDeny=": "checks the server's listeners on loopback only",
		"PrivateTmp=":    withoutTmp,
	}), "UMask=")},
	{"hostcheck-operator-control@1.service", "off", hostcheckBar, 2.3, without(with(everyService, ofHostcheck, map[string]string{
		"IPAddressDeny=":                "connects to the servers of the cluster; nftables restricts the destinations",
		"PrivateTmp=":                   withoutTmp,
		"SystemCallFilter=~@privileged": "chown and related system calls are in this group",
		"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)": "CAP_CHOWN: the server's configuration keeps its group when generate-root is allowed",
	}), "RestrictAddressFamilies=~AF_NETLINK", "CapabilityBoundingSet=~CAP_NET_ADMIN")},
	{"hostcheck-operator-archive@1.service", "off", hostcheckBar, 2.1, without(with(everyService, ofHostcheck, map[string]string{
		"User=/DynamicUser=": "reads files of hostcheck configure that only root can read; it has no capabilities",
		"IPAddressDeny=":     "connects to the stores in node.hcl; nftables restricts the destinations",
		"PrivateTmp=":        withoutTmp,
	}), "RestrictAddressFamilies=~AF_NETLINK", "CapabilityBoundingSet=~CAP_NET_ADMIN")},
	{"hostcheck-return.service", "off", hostcheckBar, 2.2, with(everyService, ofHostcheck, map[string]string{
		"IPAddressDeny=": "connects to the servers of the cluster; nftables restricts the destinations",
		"PrivateTmp=":    withoutTmp,
	})},
	{"hostcheck-raft@1.service", "off", hostcheckBar, 0.4, map[string]string{
		"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
		"DeviceAllow=":                     everyService["DeviceAllow="],
		"ProcSubset=":                      everyService["ProcSubset="],
		"PrivateTmp=":                      withoutTmp,
		"RemoveIPC=":                       "runs as the server's account, whose IPC objects would be removed too",
		"RestrictAddressFamilies=~AF_UNIX": "its socket, and the journal",
	}},
	{"vault-recovery.service", "off", serverBar, 1.1, with(everyService, ofTheServer)},
	{"strongroom-recovery.service", "off", hostcheckBar, 1.8, without(with(everyService, ofHostcheck, map[string]string{
		"User=/DynamicUser=": "reads files of hostcheck configure that only root can read; it has no capabilities",
		"PrivateNetwork=":    "node.hcl may name a server that stores the recovery key",
		"IPAddressDeny=":     "node.hcl may name a server that stores the recovery key; nftables restricts the destinations",
	}), "RestrictAddressFamilies=~AF_NETLINK", "CapabilityBoundingSet=~CAP_NET_ADMIN")},
	{"strongroom-data-disk.service", "off", hostcheckBar, 0.9, map[string]string{
		"User=/DynamicUser=":               "disks belong to root; it has no capabilities",
		"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
		"ProcSubset=":                      "reads the kernel command line",
		"PrivateDevices=":                  "disks are devices",
		"DeviceAllow=":                     "disks, read-only",
		"RestrictAddressFamilies=~AF_UNIX": "the journal",
	}},
	{"strongroom-seed.service", "off", hostcheckBar, 1.1, ofSeeds},
	{"strongroom-partitions.service", "off", hostcheckBar, 0.9, map[string]string{
		"User=/DynamicUser=":               "only root may define partitions; it has no capabilities",
		"PrivateDevices=":                  "starts before /tmp is writable, which it needs on Debian 12; DevicePolicy=closed denies the devices",
		"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
		"ProcSubset=":                      everyService["ProcSubset="],
		"DeviceAllow=":                     everyService["DeviceAllow="],
		"RestrictAddressFamilies=~AF_UNIX": "the journal",
	}},
	{"strongroom-journal-size.service", "off", hostcheckBar, 0.9, map[string]string{
		"User=/DynamicUser=":               "only root may configure journald; it has no capabilities",
		"PrivateDevices=":                  "starts before /tmp is writable, which it needs on Debian 12; DevicePolicy=closed denies the devices",
		"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
		"ProcSubset=":                      everyService["ProcSubset="],
		"DeviceAllow=":                     everyService["DeviceAllow="],
		"RestrictAddressFamilies=~AF_UNIX": "the journal",
	}},
	{"hostcheck-operator-stage@1.service", "off", hostcheckBar, 1.3, without(with(ofSlots, map[string]string{
		"User=/DynamicUser=": "disks belong to root; it has no capabilities",
		"PrivateDevices=":    "disks are devices",
		"DeviceAllow=":       "disks; the one to use is not known before run time",
		"RestrictSUIDSGID=":  ofHostcheck["RestrictSUIDSGID="],

		"RestrictAddressFamilies=~AF_UNIX": "its socket, and the journal",
	}), "UMask=")},
	{"hostcheck-operator-remember@1.service", "off", hostcheckBar, 1.5, ofRemembering},
	{"hostcheck-unseal@start.service", "off", hostcheckBar, 2.3, with(ofRemembering, map[string]string{
		"PrivateNetwork=":                          "connects to the local server",
		"RestrictAddressFamilies=~AF_(INET|INET6)": "connects to the local server",
		"IPAddressDeny=":                           "only loopback is allowed",
	})},
	{"hostcheck-slot-start.service", "off", hostcheckBar, 1.1, ofSlots},
	{"hostcheck-slot-accept.service", "off", hostcheckBar, 1.1, ofSlots},
	{"hostcheck-slot-give-up.service", "off", hostcheckBar, 1.0, without(with(ofSlots), "PrivateTmp=", "RootDirectory=/RootImage=")},
	{"strongroom-grow.service", "off", systemdBar, 1.2, map[string]string{
		"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
		"User=/DynamicUser=":               "only root can create and open block devices",
		"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
		"ProcSubset=":                      "reads the kernel command line",
		"PrivateDevices=":                  "disks are devices",
		"DeviceAllow=":                     "disks, read-only",
		"RestrictAddressFamilies=~AF_UNIX": "the journal",
		"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "CAP_DAC_READ_SEARCH only: opens the mount point, which belongs to the server's account",
		"CapabilityBoundingSet=~CAP_SYS_(NICE|RESOURCE)":      "CAP_SYS_RESOURCE: required to enlarge a mounted ext4",
	}},
	{"strongroom-install-network.service", "off", hostcheckBar, 1.4, map[string]string{
		"User=/DynamicUser=":                  "the configuration of systemd-networkd and the terminals belong to root; it has no capability",
		"PrivateUsers=":                       ofHostcheck["PrivateUsers="],
		"ProcSubset=":                         "reads the kernel command line",
		"PrivateDevices=":                     "the screen and the serial ports are devices",
		"DeviceAllow=":                        "the screen and the serial ports",
		"PrivateNetwork=":                     "lists the machine's ports",
		"RestrictAddressFamilies=~AF_NETLINK": "lists the machine's ports",
		"UMask=":                              "systemd-networkd reads the files under its own account",
	}},
	{"strongroom-install.service", "off", hostcheckBar, 2.5, map[string]string{
		"CapabilityBoundingSet=~CAP_SYS_ADMIN":     "required to tell an NVMe disk to erase itself",
		"CapabilityBoundingSet=~CAP_SYS_RAWIO":     "required to tell a SATA or SAS disk to erase itself",
		"User=/DynamicUser=":                       "disks and the firmware's variables belong to root",
		"PrivateUsers=":                            ofHostcheck["PrivateUsers="],
		"ProcSubset=":                              "reads the kernel command line",
		"PrivateDevices=":                          "disks are devices",
		"DeviceAllow=":                             "the screen, the serial ports, and disks; the one to use is not known before run time",
		"PrivateNetwork=":                          "downloads the image from a server",
		"IPAddressDeny=":                           "downloads the image from a server whose address is known only after its name was resolved; nftables allows it during the download",
		"RestrictAddressFamilies=~AF_NETLINK":      "nftables is changed over netlink",
		"RestrictAddressFamilies=~AF_UNIX":         "the journal",
		"RestrictAddressFamilies=~AF_(INET|INET6)": "connects to the image server",
		"CapabilityBoundingSet=~CAP_NET_ADMIN":     ofHostcheck["CapabilityBoundingSet=~CAP_NET_ADMIN"],
	}},
	{"strongroom-data.service", "off", systemdBar, 2.8, with(ofDiskTools, map[string]string{
		"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)": "CAP_CHOWN: mkfs.ext4 sets the owner of the root directory",
	})},
	{"strongroom-open@vault.service", "off", systemdBar, 2.8, with(ofDiskTools, map[string]string{
		"KeyringMode=": "dm-crypt reads the volume key from the keyring of the process",
	})},
	{"strongroom-open-early.service", "off", systemdBar, 2.8, with(ofDiskTools, map[string]string{
		"KeyringMode=": "dm-crypt reads the volume key from the keyring of the process",
	})},
	{"strongroom-secrets@early.service", "off", systemdBar, 1.8, with(ofSeeds, map[string]string{
		"User=/DynamicUser=":                                  "only root can mount a partition",
		"DeviceAllow=":                                        "the unlocked partition",
		"CapabilityBoundingSet=~CAP_SYS_ADMIN":                "mounts the partition with the key, in its own namespace",
		"SystemCallFilter=~@mount":                            "mounts the partition with the key, in its own namespace",
		"CapabilityBoundingSet=~CAP_LINUX_IMMUTABLE":          "keeps the server's account from deleting the key",
		"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "CAP_DAC_OVERRIDE: the partition belongs to the server's account",
	})},
	{"hostcheck-rebind.service", "off", systemdBar, 1.7, ofKeySlots},
	{"hostcheck-operator-binding@1.service", "off", systemdBar, 1.7, ofKeySlots},
	{"strongroom-seed-move.service", "off", systemdBar, 1.1, with(ofSeeds, map[string]string{"DeviceAllow=": "the seed's partition"})},
	{"strongroom-directories.service", "off", systemdBar, 1.3, map[string]string{
		"RootDirectory=/RootImage=":        everyService["RootDirectory=/RootImage="],
		"User=/DynamicUser=":               "changes the owner of directories to the server's account",
		"PrivateUsers=":                    ofHostcheck["PrivateUsers="],
		"ProcSubset=":                      "systemd-tmpfiles reads the kernel release and the boot ID",
		"DeviceAllow=":                     everyService["DeviceAllow="],
		"RestrictAddressFamilies=~AF_UNIX": "the journal",
		"CapabilityBoundingSet=~CAP_(CHOWN|FSETID|SETFCAP)":   "CAP_CHOWN: changes the owner of directories to the server's account",
		"CapabilityBoundingSet=~CAP_(DAC_*|FOWNER|IPC_OWNER)": "CAP_FOWNER and CAP_DAC_OVERRIDE: changes the mode of directories that the server's account owns",
		"SystemCallFilter=~@privileged":                       "chown and related system calls are in this group",
		"SystemCallFilter=~@resources":                        "part of @system-service; without capabilities these calls have no effect",
	}},
}

const withoutTmp = "needs no temporary files, and /tmp is read-only for it"

const shipUnit = "strongroom-ship.service"

var ofShippers = map[string]string{
	"RootDirectory=/RootImage=":                everyService["RootDirectory=/RootImage="],
	"DeviceAllow=":                             everyService["DeviceAllow="],
	"ProcSubset=":                              "OpenSSL and the resolver read /proc/sys",
	"PrivateNetwork=":                          "sends the journal to the receiver in node.hcl",
	"IPAddressDeny=":                           "sends the journal to the receiver in node.hcl; nftables restricts the destinations and the port",
	"RestrictAddressFamilies=~AF_UNIX":         "the journal, and systemd's watchdog",
	"RestrictAddressFamilies=~AF_(INET|INET6)": "connects to the receiver",
	"PrivateUsers=":                            "reads the journal through its group, which does not exist in a user namespace",
	"SupplementaryGroups=":                     "systemd-journal: reads the journal",
	"UMask=":                                   "the agent reads the shipping position, which is not secret",
}

// ships is a profile with log shipping.
func ships() control.Profile {
	p := checktest.Profile()
	p.Parameters = map[string]string{"log_shipping": "journal-upload"}
	return p
}

// encrypted is a profile with encrypted data partitions.
func encrypted() control.Profile {
	p := checktest.Profile()
	p.Parameters = map[string]string{"data_encryption": "tpm"}
	return p
}

func with(all ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, m := range all {
		maps.Copy(out, m)
	}
	return out
}

func without(m map[string]string, names ...string) map[string]string {
	for _, n := range names {
		delete(m, n)
	}
	return m
}

func TestEveryRemainingExposureHasItsReason(t *testing.T) {
	for _, want := range exposures {
		t.Run(fmt.Sprintf("%s memory_lock=%s", want.unit, want.memoryLock), func(t *testing.T) {
			r := newRoot(t, want.memoryLock)
			switch {
			case want.unit == "openbao.service":
				r = newRootOf(t, checktest.OpenBaoProfile())
			case strings.HasPrefix(want.unit, "strongroom-ship"):
				r = newRootOf(t, ships())
			case strings.HasPrefix(want.unit, "hostcheck-slot-"), want.unit == "hostcheck-operator-stage@1.service":
				r = newRootOf(t, checktest.SlotsProfile())
			case want.unit == "hostcheck-operator-remember@1.service", want.unit == "hostcheck-unseal@start.service":
				r = newRootOf(t, checktest.SelfUnsealProfile())
			case want.bar == systemdBar, want.unit == "strongroom-recovery.service":
				r = newRootOf(t, encrypted())
			}
			overall, points := r.exposure(t, want.unit)
			if overall > want.bar {
				t.Errorf("overall exposure %.1f, the bar is %.1f", overall, want.bar)
			}
			if overall > want.known {
				t.Errorf("overall exposure %.1f, and systemd/README.md says %.1f", overall, want.known)
			}
			for _, name := range slices.Sorted(maps.Keys(points)) {
				if want.reasons[name] == "" {
					t.Errorf("%s has no reason: %s", name, points[name])
				}
			}
			for _, name := range slices.Sorted(maps.Keys(want.reasons)) {
				if points[name] == "" {
					t.Errorf("%s is not reported any more: remove its reason", name)
				}
			}
		})
	}
}

// exposure reviews a unit offline: the overall level, and each point with its description.
func (r root) exposure(t *testing.T, unit string) (float64, map[string]string) {
	t.Helper()
	args := []string{"security", "--offline=true", "--root=" + r.dir, "--no-pager"}
	stdout, stderr, err := run(t, "systemd-analyze", append(args, "--json=short", unit)...)
	if err != nil || stderr != "" {
		t.Fatalf("systemd-analyze security: %v\n%s", err, stderr)
	}
	var rows []struct {
		Name        string
		Description string
		Exposure    *string
	}
	if err := json.Unmarshal([]byte(stdout), &rows); err != nil {
		t.Fatalf("systemd-analyze security: %v\n%s", err, stdout)
	}
	if len(rows) < 60 {
		t.Fatalf("only %d settings were reviewed", len(rows))
	}
	points := map[string]string{}
	for _, row := range rows {
		if row.Exposure != nil && *row.Exposure != "" {
			points[row.Name] = row.Description + " (" + *row.Exposure + ")"
		}
	}
	// The overall level is in the text only.
	stdout, _, err = run(t, "systemd-analyze", append(args, unit)...)
	_, level, found := strings.Cut(stdout, "Overall exposure level for "+unit+": ")
	if err != nil || !found {
		t.Fatalf("no overall exposure level: %v\n%s", err, stdout)
	}
	overall, err := strconv.ParseFloat(strings.Fields(level)[0], 64)
	if err != nil {
		t.Fatal(err)
	}
	return overall, points
}

var ofUpload = without(with(everyService, ofHostcheck, map[string]string{
	"User=/DynamicUser=": "reads files of hostcheck configure that only root can read; it has no capabilities",
	"IPAddressDeny=":     "connects to the stores in node.hcl; nftables restricts the destinations",
}), "CapabilityBoundingSet=~CAP_NET_ADMIN", "RestrictAddressFamilies=~AF_NETLINK")
