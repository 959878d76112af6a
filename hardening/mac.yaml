family: mac
controls:
  - id: apparmor-active
    title: AppArmor is enabled
    severity: must
    stage: boot
    guide: [E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      Mandatory access control still denies what a service's sandbox allows by mistake, and changing file
      permissions does not get around it.
    fix: ${layout.boot}
    when: {family: debian}
    resources:
      - kernel_argument:
          name: apparmor
          value: "1"
          proof: {path: /sys/kernel/security/lsm, contains: apparmor}

  - id: selinux-enforcing
    title: SELinux is enforcing, now and after a reboot
    severity: must
    stage: boot
    guide: [E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      RHEL has no AppArmor. The distribution's policy confines the services that it knows. ${server.name} is not
      one of them, so there it is confined only by its unit's sandbox.
    fix: >
      set SELINUX=enforcing in /etc/selinux/config, remove enforcing=0 and selinux=0 from the kernel command line,
      and reboot
    when: {family: rhel}
    resources:
      - selinux: {}
      - file:
          path: /etc/selinux/config
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            SELINUX=enforcing
            SELINUXTYPE=targeted

  - id: vault-apparmor-enforced
    title: The AppArmor profile of ${server.name} is loaded in enforce mode
    severity: must
    stage: boot
    guide: [E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      With the profile, an attacker who controls ${server.name}'s process cannot start programs, read system files
      other than those listed here, or access other processes. The unit does not start without the profile.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {family: debian}
    needs: kernel
    resources:
      - unit_property:
          unit: ${server.unit}
          name: apparmor
          section: Service
          properties: {AppArmorProfile: "${server.account}"}
      - apparmor_profile:
          name: ${server.account}
          source: |
            # ${server.name} reads its configuration, writes its data and its audit log, and speaks to the network. It
            # starts no program, opens no device, mounts nothing and reaches into no other process.
            profile ${server.account} ${server.binary} {
              network inet stream,
              network inet dgram,
              network inet6 stream,
              network inet6 dgram,
              network unix stream,
              network unix dgram,
              # Interfaces, for templates in addresses.
              network netlink raw,

              # mlockall of memory_lock=on; with off the unit's bounding set is empty.
              capability ipc_lock,
              # For api_port=443; with any other port the unit's bounding set lacks it.
              capability net_bind_service,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=${server.account},
              ptrace (readby) peer=hostcheck,

              ${server.binary} mr,
              # For server_linking=dynamic. With static the unit has these directories mounted noexec.
              /etc/ld.so.cache r,
              /usr/lib/{x86_64,aarch64}-linux-gnu/{ld-linux-,lib}*.so* mr,
              # Seals of OpenBao that are plugins, under this same profile.
              /usr/libexec/openbao/{awskms,azurekeyvault,gcpckms,ocikms} mrix,${plugins.rules}
              ${server.run}/ r,
              ${server.run}/** r,
              owner ${server.data}/ r,
              owner ${server.data}/** rwk,
              owner ${server.audit}/ r,
              owner ${server.audit}/** rwk,
              # The sealed entries, and the key that signs them.
              audit deny ${server.audit}/outbox/{,**} rwkl,
              # Private to the unit. Snapshots are unpacked below the data directory, where TMPDIR points.
              owner /tmp/ r,
              owner /tmp/** rwk,

              # Names, certificates, time zones.
              /etc/{debian_version,group,gai.conf,host.conf,hostname,hosts,localtime,machine-id,mime.types,nsswitch.conf,os-release,passwd,protocols,resolv.conf,services} r,
              /usr/lib/os-release r,
              /run/systemd/resolve/*.conf r,
              /etc/ssl/certs/ r,
              /etc/ssl/certs/** r,
              /usr/{,local/}share/ca-certificates/** r,
              /usr/share/zoneinfo/** r,
              /usr/share/mime/** r,

              # Messages to systemd and the journal, and the second audit device by both its paths.
              /run/systemd/notify w,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /run/strongroom-syslog/dev-log w,
              /dev/log w,
              /dev/null rw,
              /dev/{random,urandom,zero} r,

              # What Go and sys/host-info ask about the machine. It counts the processes that it sees, its own; what it
              # guesses the hypervisor by, and does without, is refused without a word in the log.
              /proc/ r,
              deny /proc/modules r,
              deny /proc/bus/pci/devices r,
              /proc/{cpuinfo,diskstats,filesystems,loadavg,meminfo,stat,uptime,version,vmstat} r,
              /proc/sys/kernel/{hostname,osrelease,ostype,random/boot_id} r,
              /proc/sys/net/core/somaxconn r,
              # Its own; not "owner", since the kernel gives the files of a process that may not be dumped to root.
              /proc/[0-9]*/{cgroup,cmdline,limits,mountinfo,mounts,net/netstat,stat,statm,status} r,
              /proc/[0-9]*/fd/ r,
              # In a dynamically linked server, the C library finds the bounds of the stack there. The maps of a
              # process under another profile stay closed, because no rule allows "ptrace (read)".
              /proc/[0-9]*/maps r,
              /sys/devices/system/{cpu,node}/ r,
              /sys/devices/system/{cpu,node}/** r,
              # Which cloud this is, for its seal.
              /sys/devices/virtual/dmi/id/{product_name,sys_vendor} r,
              ${apparmor.go}
            }

  - id: vault-apparmor-confined
    title: The running ${server.name} process is confined by its AppArmor profile
    severity: must
    stage: run
    guide: [E4]
    refs: ["CIS 1.3.1"]
    rationale: A profile does not apply to a process that started before it was loaded.
    fix: restart ${server.unit}
    when: {family: debian}
    resources:
      - apparmor_process: {unit: "${server.unit}", profile: "${server.account}"}

  - id: hostcheck-apparmor-enforced
    title: The services of hostcheck are confined by their AppArmor profiles
    severity: must
    stage: boot
    guide: [E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      hostcheck runs as root, because systemd and the kernel give the required information to root only. Its
      profile lets it inspect the host, but not read ${server.name}'s data, audit log or TLS key, and it can write
      only its own report.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {family: debian}
    resources:
      - apparmor_process: {unit: self, profile: hostcheck}
      - apparmor_profile:
          name: hostcheck
          source: |
            # The gate and the agent. They read what is judged, and write the report.
            # AppArmor shows its policy in a file system that is mounted nowhere: what lies there is seen as if it began at /.
            profile hostcheck /usr/bin/hostcheck flags=(attach_disconnected) {
              /{profiles,raw_data}/{,**} r,
              /tpm[0-9]*/binary_bios_measurements r,

              # nftables are shown to CAP_NET_ADMIN only, /proc of other accounts' processes to CAP_SYS_PTRACE, and files
              # of other accounts to CAP_DAC_READ_SEARCH. The units' bounding sets say the same.
              capability net_admin,
              capability sys_ptrace,
              capability dac_read_search,

              network inet stream,
              network inet dgram,
              network inet6 stream,
              network inet6 dgram,
              network unix stream,
              network unix dgram,
              network netlink raw,

              ptrace (read),
              # The gate looks at the agent and at the clock's service too, when it judges once more.
              ptrace (readby) peer=hostcheck,
              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck,

              /usr/bin/hostcheck mr,
              / r,
              /*/ r,
              /{boot,efi,etc,home,lib,lib64,media,mnt,opt,root,run,sbin,srv,sys,tmp,usr,var}/** r,
              /proc/** r,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What is judged by owner and mode alone, and what would be the memory of another process.
              audit deny ${server.data}/** r,
              audit deny ${server.audit}/** r,
              audit deny ${server.run}/tls/*.key r,
              audit deny ${server.run}/seal/** r,
              audit deny ${server.run}/settings/*.secret r,
              audit deny ${server.run}/{,.partial-}previous.json* r,
              audit deny /run/strongroom-recovery/** r,
              audit deny /run/credstore/** r,
              audit deny /run/strongroom-credentials/{configure,trial}/** r,
              audit deny /{run/strongroom-,var/lib/hostcheck/}secrets/** rw,
              audit deny /{run,var/lib}/hostcheck/operator/identity.pem r,
              audit deny /run/hostcheck/shares/{.partial-*,*.key} r,
              audit deny /run/hostcheck/shares{,/,/**} w,
              audit deny /etc/{shadow,gshadow}- r,
              audit deny /proc/{kcore,kmem} r,
              audit deny /proc/[0-9]*/{,task/[0-9]*/}{mem,syscall,stack} r,
              audit deny /proc/[0-9]*/task/[0-9]*/auxv r,
              ${apparmor.go}

              # Its report, and its own captures.
              /run/hostcheck/** rw,
              /run/hostcheck/{join,operation,recoveries}.lock k,
              /var/lib/hostcheck/** rw,

              /run/systemd/private rw,
              /run/systemd/notify w,
              /run/systemd/journal/{dev-log,socket,stdout} w,
            }
      - apparmor_profile:
          name: hostcheck-attest
          source: |
            # hostcheck attest-service, which alone asks the TPM. Its unit asks for this profile by name.
            profile hostcheck-attest flags=(attach_disconnected) {
              # Where tpm2-tss is installed, the TPM belongs to an account of its own.
              capability dac_override,

              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-attest,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/attest rw,
              # The TPM, and what the firmware says that it has measured.
              /dev/tpmrm0 rw,
              /sys/kernel/security/tpm[0-9]*/binary_bios_measurements r,
              # AppArmor shows that file system as if it began at /.
              /tpm[0-9]*/binary_bios_measurements r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
      - apparmor_profile:
          name: hostcheck-audit
          source: |
            # hostcheck audit-watch, which seals the audit log and reads nothing else of the server's. Its unit asks for this profile by name.
            profile hostcheck-audit flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-audit,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              # An exclusive lock on the directory counts as a write, and so does deleting a rotated file.
              ${server.audit}/ rwk,
              ${server.audit}/audit.log r,
              ${server.audit}/audit.log.[0-9]* rw,
              ${server.audit}/outbox/{,**} rw,
              /var/lib/hostcheck-syslog/{,**} rw,
              /var/lib/hostcheck/lineage r,
              /run/hostcheck/audit-trail.json r,
              /run/hostcheck/outbox rw,
              /usr/lib/strongroom/logrotate.conf r,
              /run/hostcheck-audit/ r,
              /run/hostcheck-audit/** rw,
              /etc/localtime r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
      - apparmor_profile:
          name: hostcheck-syslog
          source: |
            # hostcheck audit-syslog, which receives the second audit device. Its unit asks for this profile by name.
            profile hostcheck-syslog flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-syslog,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/strongroom-syslog/dev-log rw,
              ${server.audit}/ r,
              ${server.audit}/audit.log* r,
              ${server.audit}/journal/system.journal r,
              /run/hostcheck/missed-audit.json r,
              /var/lib/hostcheck/lineage r,
              /{run,var/lib}/hostcheck-syslog/{,**} rwl,
              /etc/localtime r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal{,.audit}/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
      - apparmor_profile:
          name: hostcheck-time
          source: |
            # hostcheck set-time, which corrects the clock. Its unit asks for this profile by name.
            profile hostcheck-time flags=(attach_disconnected) {
              capability sys_time,

              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-time,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/clock-{estimated,request.json} rw,
              /var/lib/hostcheck/clock rw,
              /etc/localtime r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
      - apparmor_profile:
          name: hostcheck-configure
          source: |
            # hostcheck configure, the only writer on a node. Its unit asks for this profile by name.
            profile hostcheck-configure {
              # Fills the sets of the firewall, gives files to the server's group, and listens on port 80 for an ACME authority.
              capability net_admin,
              capability chown,
              capability net_bind_service,

              network inet stream,
              network inet dgram,
              network inet6 stream,
              network inet6 dgram,
              network unix stream,
              network unix dgram,
              network netlink raw,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-configure,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              # The server's version, and the digest of a seal of OpenBao that is a plugin.
              ${server.binary} r,
              /usr/libexec/openbao/{awskms,azurekeyvault,gcpckms,ocikms} r,
              ${server.run}/ rw,
              ${server.run}/** rw,
              /run/hostcheck/ rw,
              /run/hostcheck/** rw,
              /run/hostcheck/keyring.lock rwk,
              /var/lib/hostcheck/ rw,
              # A link, because it makes the node's id for good and never over another.
              /var/lib/hostcheck/** rwl,
              # The credentials that an admin has changed, and the key of the node's own secrets.
              /run/strongroom-credentials/** rw,
              /run/strongroom-secrets/{,first-}key r,

              # The network block of node.hcl.
              /run/systemd/network/ r,
              /run/systemd/network/{,.partial-}75-strongroom-* rw,
              /run/systemd/network/80-strongroom.network.d/{,.partial-}75-strongroom-* rw,

              # The recovery key, for the seconds in which the data partitions are made; what the image brings for the TPM.
              /run/strongroom-recovery/{,**} rw,
              /run/systemd/tpm2-pcr-{public-key.pem,signature.json} r,

              # Node configuration and TLS material; what DHCP said, and whether Secure Boot is on.
              /run/systemd/netif/leases/ r,
              /run/systemd/netif/leases/* r,
              /sys/firmware/efi/ r,
              /sys/firmware/efi/efivars/ r,
              /sys/firmware/efi/efivars/SecureBoot-* r,
              /run/credentials/ r,
              /run/credentials/** r,
              /usr/lib/strongroom/** r,
              /etc/** r,
              audit deny /etc/{shadow,gshadow}{,-} r,
              /usr/lib/os-release r,
              /usr/{,local/}share/ca-certificates/** r,
              /usr/share/zoneinfo/** r,
              /run/systemd/resolve/*.conf r,
              # Has the server read renewed TLS material.
              /run/systemd/private rw,
              /run/systemd/notify w,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go asks about the machine, and which machine it is.
              /proc/{cmdline,filesystems,meminfo,stat} r,
              /proc/sys/** r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,net/**,stat,status} r,
              /sys/class/{dmi,net}/ r,
              /sys/class/{dmi,net}/** r,
              /sys/devices/** r,
              ${apparmor.go}
            }
