package distribution

import "slices"

// The packages of a Debian machine. Nodes need nftables, chrony, acpid, logrotate and systemd-resolved; ca-certificates contains the CA certificates for
// cloud APIs. apparmor remains installed, because it compiles the policies during hardening.
var (
	debianNeeded    = []string{"acpid", "ca-certificates", "chrony", "kmod", "logrotate", "nftables", "systemd-resolved", "udev"}
	debianCompilers = []string{"apparmor"}
	debianSession   = []string{"openssh-client", "openssh-server", "openssh-sftp-server", "sudo"}

	// Packages with programs or services that a control forbids.
	debianForbidden = []string{
		// Remote access and provisioning agents.
		"amazon-ssm-agent", "cloud-guest-utils", "cloud-init", "cockpit-ws", "dropbear-bin", "google-compute-engine", "google-guest-agent", "google-osconfig-agent",
		"inetutils-telnetd", "mosh", "open-vm-tools", "puppet-agent", "qemu-guest-agent", "salt-minion", "sssd-common", "telnetd", "tigervnc-standalone-server", "waagent",
		"walinuxagent", "xrdp",
		// Schedulers and automatic updates.
		"anacron", "at", "cron", "cron-daemon-common", "needrestart", "packagekit", "unattended-upgrades",
		// Core dumps and crash kernels.
		"apport", "apport-core-dump-handler", "kdump-tools", "kexec-tools", "systemd-coredump",
		// Debuggers, compilers, downloads, mail.
		"binutils", "bpfcc-tools", "bpftrace", "build-essential", "curl", "exim4-base", "gcc", "gdb", "lftp", "ltrace", "make", "mailutils", "bsd-mailx", "nmap", "ncat",
		"netcat-openbsd", "netcat-traditional", "nullmailer", "postfix", "rsync", "sendmail-bin", "socat", "ssmtp", "msmtp", "strace", "tcpdump", "telnet",
		"inetutils-telnet", "ftp", "tnftp", "wget",
		// Other firewalls, time and network services, polkit, zram swap and other server software.
		"avahi-daemon", "bluez", "containerd", "cups-daemon", "docker.io", "firewalld", "ifupdown", "iptables", "irqbalance", "lxd-installer", "modemmanager",
		"multipath-tools", "network-manager", "ntp", "ntpsec", "ntpsec-ntpdate", "open-iscsi", "policykit-1", "polkitd", "rpcbind", "rsyslog", "samba", "snapd",
		"systemd-timesyncd", "systemd-zram-generator", "zram-tools", "ufw", "udisks2", "upower", "vsftpd",
	}
)

// debianSystem applies to Debian and Ubuntu.
var debianSystem = System{
	ChronyUnit: "chrony.service", ChronyConfig: "/etc/chrony/chrony.conf", ChronyDrift: "/var/lib/chrony/chrony.drift",
	ShadowMode: "0640", ShadowGroup: "42", Network: "systemd-networkd",
}

// grub is the boot loader of Debian and Ubuntu. update-grub reads this drop-in last, because of its name; it adds the arguments that the controls render.
var grub = Boot{DropIn: "/etc/default/grub.d/zz-strongroom.cfg", Command: []string{"update-grub"}}

func trixie() Distribution {
	return Distribution{
		ID: "debian/trixie", Name: "Debian 13", Family: Debian, Layouts: []string{Immutable, Installed},
		ReleaseIDs: []string{"debian"}, Version: "13",
		Packages: Packages{Needed: append(slices.Clone(debianNeeded), "systemd-cryptsetup"), Compilers: debianCompilers, Forbidden: debianForbidden, Session: debianSession},
		Boot:     grub, System: debianSystem,
		Tenants: Tenants{Units: debianUnits, Accounts: debianAccounts},
	}
}

func bookworm() Distribution {
	return Distribution{
		ID: "debian/bookworm", Name: "Debian 12", Family: Debian, Layouts: []string{Immutable, Installed},
		ReleaseIDs: []string{"debian"}, Version: "12",
		Packages: Packages{Needed: append(slices.Clone(debianNeeded), "cryptsetup-bin"), Compilers: debianCompilers, Forbidden: debianForbidden, Session: debianSession},
		Boot:     grub, System: debianSystem,
		Tenants: Tenants{Units: debianUnits, Accounts: debianAccounts},
	}
}

// debianUnits are units of an installed Debian that immutable images do not have.
var debianUnits = []string{
	// Keyboard layout and console font; run once at boot.
	"console-setup.service", "keyboard-setup.service",
	// Units of the distribution's initrd.
	"initrd-cleanup.service", "initrd-parse-etc.service", "initrd-switch-root.service", "initrd-udevadm-cleanup-db.service",
	"lvm2-monitor.service", "blk-availability.service", "lvm2-lvmpolld.socket", "dm-event.socket", "dm-event.service", "mdmonitor.service",
	"systemd-quotacheck.service", "systemd-quotacheck-root.service",
	// Record a successful boot for the boot loader.
	"grub-common.service", "grub-initrd-fallback.service", "systemd-bless-boot.service",
	// Records the boot for last(1).
	"wtmpdb-update-boot.service",
	// Generates configuration for systemd-networkd.
	"netplan-configure.service",
}

// debianAccounts are accounts of Debian packages that immutable images do not have.
var debianAccounts = []string{"sshd", "_ssh", "tss", "uuidd", "systemd-coredump", "polkitd", "_dhcpcd", "dhcpcd", "tcpdump"}
