family: unseal
parameters:
  - name: self_unseal
    type: string
    default: none
    one_of: [tpm, none]
    when: {layout: [immutable], distribution: [debian/trixie]}
    otherwise: only immutable images of Debian 13 can unseal themselves
    requires: [secure_boot, data_encryption, seed_keys]
    description: >
      With tpm, key holders can let a node's TPM remember their shares, and the node then unseals its server after each
      start. Whoever steals the whole machine has a server that unseals itself. This is experimental, and requires
      secure_boot, data_encryption and seed_keys. The node ignores credentials from SMBIOS and from the boot loader.
controls:
  - id: self-unseal-confined
    title: Only confined units of the signed image can use the remembered key shares
    severity: must
    stage: boot
    guide: [E3, E4]
    rationale: >
      No register of the TPM measures the credentials in the SMBIOS tables, and some of them make systemd run commands as
      root. The units that use the shares reach only the server of this node.
    fix: ${layout.rebuild}
    when: {self_unseal: tpm}
    resources:
      - kernel_argument: {name: systemd.import_credentials, value: "no"}
      - apparmor_profile:
          name: hostcheck-unseal
          source: |
            # hostcheck self-unseal and operator-remember. Their units ask for this profile by name.
            profile hostcheck-unseal flags=(attach_disconnected) {
              # The data directory and the sealed shares belong to the server's account.
              capability dac_override,
              capability chown,
              capability fowner,

              network inet stream,
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-unseal,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/workers/remember rw,
              /run/hostcheck/{node.json,tls/tls.crt} r,
              /run/hostcheck-unseal/{,*} rw,
              /var/lib/hostcheck/node-id r,

              # The sealed shares, and the encrypted root key that they are tested with. An exclusive lock requires w.
              ${server.data}/ rwk,
              ${server.data}/{,.partial-}remembered-shares* rw,
              ${server.data}/vault.db r,

              # systemd-creds and the TPM.
              /usr/bin/systemd-creds mrix,
              /usr/lib/*-linux-gnu/**.so{,.*} mr,
              /etc/{ld.so.cache,ssl/openssl.cnf} r,
              /run/systemd/tpm2-pcr-signature.json r,
              /dev/tpmrm0 rw,
              /sys/firmware/dmi/tables/DMI r,
              /proc/{filesystems,sys/kernel/random/poolsize} r,
              # It also mixes the TPM's random numbers into the kernel's.
              /dev/{random,urandom} rw,
              deny /run/systemd/tpm-rng-credited rw,

              # The baseline, which is opened from the root.
              / r,
              /usr/lib/strongroom/** r,
              /etc/localtime r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,

              # Which boot this is, and what Go and systemd ask about the machine.
              /proc/cmdline r,
              /proc/sys/{kernel/cap_last_cap,kernel/random/boot_id,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }

  - id: self-unseal-ready
    title: The node could unseal ${server.name} after a restart
    severity: should
    stage: member
    guide: [E3]
    rationale: >
      An unsealed server shows no sign that the remembered shares are outdated, or that the TPM no longer releases them.
      The node therefore tests them itself, so that nobody finds out after a power cut.
    fix: have enough key holders run imagebuild unseal --remember; see imagebuild help enrol-tpm
    when: {self_unseal: tpm}
    resources:
      - self_unseal: {}
