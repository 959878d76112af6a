family: filesystem
parameters:
  - name: data_encryption
    type: string
    default: none
    one_of: [tpm, none]
    when: {layout: [immutable], distribution: [debian/trixie], platform: [cloud, vm, metal]}
    otherwise: only machines with immutable images of Debian 13 support encrypted partitions
    description: >
      tpm: the partitions for data and audit log are encrypted with LUKS2 on the first boot. The TPM unlocks them
      for images signed by the same maker, on this machine, with Secure Boot; node.hcl names who holds the
      recovery keys. It requires Secure Boot and an image with a signed PCR policy. none: the partitions are not
      encrypted, for machines without a TPM and for clouds whose provider encrypts volumes.
controls:
  - id: root-verity
    title: The root file system is read-only and verified by dm-verity
    severity: must
    stage: boot
    guide: [E3, B2]
    rationale: >
      dm-verity ensures that the node runs exactly what was baked. If a block was changed, the kernel panics
      instead of returning it. The root hash is part of the unified kernel image, where a boot loader cannot
      change it.
    fix: boot the unmodified image
    when: {layout: immutable}
    resources:
      - mount: {point: /, options: [ro], verity: true}
      - kernel_argument: {name: root, value: /dev/mapper/root}
      - kernel_argument: {name: systemd.verity_root_options, value: panic-on-corruption}

  - id: data-partitions-own
    title: ${server.name}'s data, its audit log and /var are on separate partitions
    severity: must
    stage: boot
    guide: [E8, B15]
    rationale: >
      A full audit log must not stop the database, and a full /var must not stop either of them. None of these
      partitions may contain executable programs or devices.
    fix: give the disk enough space for the partitions that systemd-repart creates on the first boot
    when: {layout: immutable}
    resources:
      - mount:
          point: /var
          what: /dev/disk/by-partlabel/strongroom-var
          fstype: ext4
          options: [rw, nosuid, nodev, noexec]
          after: [systemd-repart.service]
      - when: {data_encryption: none}
        mount:
          point: ${server.data}
          what: /dev/disk/by-partlabel/strongroom-${server.account}
          fstype: ext4
          options: [rw, nosuid, nodev, noexec]
          after: [systemd-repart.service]
      - when: {data_encryption: none}
        mount:
          point: ${server.audit}
          what: /dev/disk/by-partlabel/strongroom-audit
          fstype: ext4
          options: [rw, nosuid, nodev, noexec]
          after: [systemd-repart.service]
      - when: {data_encryption: tpm}
        mount:
          point: ${server.data}
          what: /dev/mapper/strongroom-${server.account}
          fstype: ext4
          options: [rw, nosuid, nodev, noexec]
          requires: ["strongroom-open@${server.account}.service"]
      - when: {data_encryption: tpm}
        mount:
          point: ${server.audit}
          what: /dev/mapper/strongroom-audit
          fstype: ext4
          options: [rw, nosuid, nodev, noexec]
          requires: ["strongroom-open@audit.service"]

  - id: root-mount-powerless
    title: The root file system is mounted with nosuid and nodev
    severity: must
    stage: boot
    guide: [B2, B6]
    refs: ["CIS 1.1.2"]
    rationale: >
      With nosuid the kernel ignores set-user-ID bits and file capabilities, whatever a package has installed;
      with nodev it ignores device nodes. Both apply to the verified root too.
    fix: ${layout.boot}
    when: {layout: immutable}
    resources:
      - kernel_argument: {name: rootflags, value: "nosuid,nodev"}
      - mounts: {name: root-powerless, points: [/], options: [nosuid, nodev]}

  - id: mounts-writable-known
    title: Only the listed file systems are writable
    severity: must
    stage: boot
    guide: [B2, E3]
    rationale: >
      The root is read-only. The other writable file systems are in memory and lost on reboot, the kernel's own,
      the three partitions, or volumes for key shares and backups. Any other writable mount is unexpected.
    fix: find the unit that mounts it (systemctl list-units --type=mount) and remove it from the image
    when: {layout: immutable}
    resources:
      - mounts:
          name: writable-known
          writable: true
          only:
            - /dev
            - /dev/mqueue
            - /dev/pts
            - /dev/shm
            - /proc
            - /run
            - /run/credentials/*
            - /run/lock
            - /sys
            - /sys/firmware/efi/efivars
            - /sys/fs/bpf
            - /sys/fs/cgroup
            - /sys/fs/pstore
            - /sys/kernel/security
            - /tmp
            - /var
            - ${server.data}
            - ${server.audit}
            - /var/lib/hostcheck/bootstrap
            - /var/lib/hostcheck/bootstrap/*
            - /var/lib/hostcheck/snapshots
            - /var/lib/hostcheck/snapshots/*
            - ${slots.mounts}
            - ${platform.mounts}

  - id: mounts-writable-without-privileges
    title: Writable file systems are mounted with nosuid
    severity: must
    stage: boot
    guide: [B2]
    refs: ["CIS 1.1.2"]
    rationale: >
      Set-user-ID programs are then ignored everywhere that one could be created. For this reason the services of
      hostcheck need no RestrictSUIDSGID=.
    fix: mount it with nosuid
    when: {layout: immutable}
    resources:
      - mounts: {name: writable-nosuid, writable: true, options: [nosuid]}

  - id: mounts-writable-without-programs
    title: Writable file systems are mounted with noexec
    severity: must
    stage: boot
    guide: [B2, E3]
    refs: ["CIS 1.1.2"]
    rationale: >
      Only programs of the verified root can run. systemd itself mounts /dev, /dev/shm and /run without noexec;
      with these lines in fstab, systemd-remount-fs adds it before any service starts.
    fix: mount it with noexec
    when: {layout: immutable}
    resources:
      - file:
          path: /etc/fstab
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            # Mount options for file systems that systemd has already mounted: see systemd-remount-fs.service(8).
            devtmpfs /dev devtmpfs nosuid,noexec 0 0
            tmpfs /dev/shm tmpfs nosuid,nodev,noexec 0 0
            tmpfs /run tmpfs nosuid,nodev,noexec 0 0
      - mounts: {name: writable-noexec, writable: true, options: [noexec]}

  - id: mounts-writable-without-devices
    title: Writable file systems except /dev are mounted with nodev
    severity: must
    stage: boot
    guide: [B2]
    refs: ["CIS 1.1.2"]
    rationale: >
      A device node that somebody creates gives access to the disk and bypasses the permissions of its file
      system.
    fix: mount it with nodev
    when: {layout: immutable}
    resources:
      - mounts: {name: writable-nodev, writable: true, options: [nodev], except: [/dev, /dev/pts]}

  - id: data-devices-apart
    title: The root, /var, the data and the audit log are on different devices
    severity: must
    stage: boot
    guide: [E8, B15]
    rationale: >
      Separate mounts can still be directories of one file system, so that all are full when one is. The device
      numbers show this.
    fix: give the disk enough space for the partitions that systemd-repart creates on the first boot
    when: {layout: immutable}
    resources:
      - mounts: {name: data-apart, points: [/, /var, "${server.data}", "${server.audit}"], apart: true}

  - id: data-directories-confined
    title: ${server.name}'s data and audit log are mounted with nosuid, nodev and noexec
    severity: must
    stage: boot
    guide: [B2, B15]
    refs: ["CIS 1.1.2"]
    rationale: >
      The installer of the machine chose its partitions, so both directories may be on the root file system. Bind
      mounts onto themselves give them their own mount options. Where a site mounts partitions there (fstab),
      those need the same options.
    fix: remove the unit or fstab line that mounts them with other options, or add nosuid,nodev,noexec to that line
    when: {layout: installed}
    resources:
      - mount: {point: "${server.data}", what: "${server.data}", bind: true, options: [rw, nosuid, nodev, noexec]}
      - mount: {point: "${server.audit}", what: "${server.audit}", bind: true, options: [rw, nosuid, nodev, noexec]}

  - id: data-encrypted
    title: ${server.name}'s data and audit log are on encrypted devices
    severity: should
    stage: boot
    guide: [B15]
    rationale: >
      ${server.name} encrypts what it stores, but names of mounts, sizes and times are visible in the database,
      and more in the audit log. Disks leave a data centre more easily than machines do.
    fix: bake the image with data_encryption = "tpm" among the parameters of the Packer template
    when: {data_encryption: none, platform: [vm, metal, container]}
    resources:
      - mounts: {name: data-encrypted, points: ["${server.data}", "${server.audit}"], encrypted: true}

  - id: data-encrypted-by-provider
    title: The cloud provider encrypts the volumes with ${server.name}'s data and audit log
    severity: should
    stage: image
    guide: [B15]
    rationale: >
      ${server.name} encrypts what it stores, but names of mounts, sizes and times are visible in the database,
      and more in the audit log. A provider encrypts a volume outside the machine, where a node cannot check it.
    fix: start the nodes from encrypted volumes, as the Terraform modules and the launch templates of Strongroom do
    when: {data_encryption: none, platform: cloud}
    resources:
      - procedure:
          name: provider-encryption
          reason: >-
            let the provider encrypt every volume of the nodes, and restrict who may copy or attach one; the evidence is
            the provider's description of each volume's encryption, and the access policy for volumes

  - id: data-sealed
    title: ${server.name}'s data and audit log are on LUKS2 devices unlocked by the TPM
    severity: must
    stage: boot
    guide: [B15]
    rationale: >
      Disks leave a data centre more easily than machines do. The encryption key is sealed to this machine's TPM,
      with the Secure Boot keys of its firmware (PCR 7), for images signed by the same maker (a policy for PCR
      11), with no additions to their kernel command line (PCR 12). There is no passphrase prompt, so a device
      that is open was unlocked by the TPM.
    fix: >
      read the console output of strongroom-recovery.service, strongroom-data.service and strongroom-open@; see
      imagebuild help encryption
    when: {data_encryption: tpm}
    resources:
      - unit_state: {name: "strongroom-open@${server.account}.service", state: active}
      - unit_state: {name: "strongroom-open@audit.service", state: active}
      - mounts: {name: data-sealed, points: ["${server.data}", "${server.audit}"], encrypted: true}

  - id: binding-changes-confined
    title: The program that changes the key slots of the encrypted partitions is confined
    severity: must
    stage: boot
    guide: [B15, E4]
    rationale: >
      It binds the partitions to changed firmware keys, so it can use the TPM, and may receive the recovery key. It has
      no network, and can open neither the files of ${server.name} nor an unlocked device.
    fix: ${layout.rebuild}
    when: {data_encryption: tpm}
    resources:
      - apparmor_profile:
          name: hostcheck-rebind
          source: |
            # hostcheck rebind and operator-binding, with the programs that they run. Their units ask for this profile by name.
            profile hostcheck-rebind flags=(attach_disconnected) {
              capability chown,
              capability dac_override,
              capability fowner,
              capability ipc_lock,

              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-rebind,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /usr/bin/systemd-{creds,cryptenroll} mrix,
              /usr/lib{,64}/** mr,
              /run/hostcheck/workers/binding rw,
              /run/hostcheck/binding.lock rwk,
              /run/hostcheck/{,.partial-}binding.json* rw,
              /var/lib/hostcheck/{node-id,recovery/,recovery/*,slots/state.json} r,

              # The announcement and the remembered shares.
              ${server.data}/ rwk,
              ${server.audit}/ r,
              ${server.data}/{,.partial-}{.strongroom-announcement,remembered-shares}* rw,
              ${server.audit}/{,.partial-}.strongroom-announcement* rw,

              # The partitions and the TPM.
              /dev/* rwk,
              audit deny /dev/dm-* rw,
              /{dev,run}/ r,
              /run/cryptsetup/{,*} rwk,
              /run/systemd/{container,tpm2-pcr-public-key.pem,tpm2-pcr-signature.json} r,
              deny /run/systemd/tpm-rng-credited w,
              # The firmware's event log. AppArmor shows that file system as if it began at /.
              /tpm[0-9]*/binary_bios_measurements r,

              # What Go, systemd and their libraries ask about the machine. Other processes stay closed.
              / r,
              /{proc,sys}/{,**} r,
              deny ptrace (read),
              /etc/{ld.so.cache,localtime,machine-id,ssl/openssl.cnf} r,
              /usr/share/{locale,zoneinfo}/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
            }

  - id: privileged-files-absent
    title: The image contains no set-user-ID or set-group-ID files
    severity: must
    stage: image
    guide: [B2, B6]
    refs: ["CIS 7.1"]
    rationale: >
      A set-user-ID root program runs as root for every user that starts it. Nobody logs in to a node, so su,
      mount and passwd do not need the bit.
    fix: a provisioner has set the bit after the tree was finalized; remove the bit (chmod ug-s) or the program
    resources:
      - root_tree: {forbid: set-id}

  - id: capable-files-absent
    title: The image contains no files with capabilities
    severity: must
    stage: image
    guide: [B2, B6]
    rationale: >
      A file capability grants privileges like a set-user-ID bit, but ls does not show it. The vendors' packages
      of ${server.name} set one; here the unit grants what is needed. The root file system does not store the
      attribute either.
    fix: remove the capability (setcap -r) in the provisioner that sets it
    when: {layout: immutable}
    resources:
      - root_tree: {forbid: capability}

  - id: world-writable-files-absent
    title: The image contains no world-writable files
    severity: must
    stage: image
    guide: [B2, B20]
    refs: ["CIS 7.1"]
    rationale: >
      On a read-only root nobody can write to them, but the mode is kept when the tree is copied to another
      layout.
    fix: correct the mode in the provisioner or package that installs the file
    resources:
      - root_tree: {forbid: writable-by-all}

  - id: files-owned-by-root
    title: All files of the image are owned by root and an existing group
    severity: must
    stage: image
    guide: [B2, B20]
    refs: ["CIS 7.1"]
    rationale: >
      The owner of a file can change its mode, so a service must not own what it runs or reads. A file whose owner
      has no account belongs to the next account that gets this ID.
    fix: change the owner to root (chown) in the provisioner or package that installs the file
    when: {layout: immutable}
    resources:
      - root_tree: {forbid: owned-by-service}
      - root_tree: {forbid: owned-by-nobody}

  - id: special-files-absent
    title: The image contains no device nodes, FIFOs or sockets
    severity: should
    stage: image
    guide: [B6]
    rationale: The running system creates these in file systems of its own.
    fix: remove the file in the provisioner that creates it
    when: {layout: immutable}
    resources:
      - root_tree: {forbid: special}

  - id: image-state-absent
    title: The image contains no state of the build machine or of a previous boot
    severity: must
    stage: image
    guide: [E3, B20]
    rationale: >
      Everything in the image is the same on every node. With state of cloud-init, later nodes would skip their
      setup; a database would be shared by all nodes, and logs would describe another machine.
    fix: remove the directory's contents at the end of the provisioner that writes them
    when: {layout: immutable}
    resources:
      - pristine: {path: /var}
      - pristine: {path: /home}
      - pristine: {path: /tmp}
      - pristine: {path: /etc/cloud}

  - id: temporary-directories-confined
    title: Temporary directories are mounted with nosuid, nodev and noexec
    severity: must
    stage: boot
    guide: [B2]
    refs: ["CIS 1.1.2"]
    rationale: An attacker can place a program in directories that everybody can write to.
    fix: remove the unit or fstab line that mounts them with other options
    resources:
      - mount:
          point: /tmp
          what: tmpfs
          fstype: tmpfs
          options: [rw, nosuid, nodev, noexec]
          settings: [mode=1777, size=64m]
      - mount: {point: /dev/shm, fstype: tmpfs, options: [nosuid, nodev]}
      - mount: {point: /run, fstype: tmpfs, options: [nosuid, nodev]}

  - id: system-file-modes
    title: Account databases and firewall rules have the correct owner and mode
    severity: must
    stage: boot
    guide: [B20]
    refs: ["CIS 7.1"]
    rationale: A shadow file that everybody can read, or a rule file that others can write to, defeats its purpose.
    fix: ${layout.rebuild}
    resources:
      - file: {path: /etc/passwd, mode: "0644", uid: 0, gid: 0}
      - file: {path: /etc/group, mode: "0644", uid: 0, gid: 0}
      - file: {path: /etc/shadow, mode: "${distribution.shadow_mode}", uid: 0, gid: "${distribution.shadow_group}"}
      - file: {path: /etc/gshadow, mode: "${distribution.shadow_mode}", uid: 0, gid: "${distribution.shadow_group}"}
      - file: {path: /etc/nftables.conf, mode: "0644", uid: 0, gid: 0}

  - id: boot-chain-protected
    title: Only root can change the kernel, the initrd and the boot loader's configuration
    severity: must
    stage: boot
    guide: [B2, E3]
    rationale: >
      The boot loader and the initrd come from the distribution, are created on the machine and are not measured.
      File permissions are the only protection of this boot chain.
    fix: set the reported file to owner root, mode 0644
    when: {layout: installed}
    resources:
      - write_protected: {path: /boot, below: true}
      - write_protected: {path: /etc/default, below: true}
      - write_protected: {path: /etc/grub.d, below: true, optional: true}
      - write_protected: {path: /etc/kernel, below: true, optional: true}
      - write_protected: {path: /etc/initramfs-tools, below: true, optional: true}
      - write_protected: {path: /etc/dracut.conf.d, below: true, optional: true}
      - write_protected: {path: /etc/fstab}

  - id: package-sources-protected
    title: Only root can change package sources and trusted signing keys
    severity: must
    stage: boot
    guide: [B2, E3]
    rationale: >
      The package manager remains installed and can write to any file. Nothing runs it automatically; if somebody
      does, only root may have decided which repositories and keys it trusts.
    fix: set the reported file to owner root, mode 0644
    when: {layout: installed}
    resources:
      - when: {family: debian}
        write_protected: {path: /etc/apt, below: true}
      - when: {family: debian}
        write_protected: {path: /etc/dpkg, below: true}
      - when: {family: debian}
        write_protected: {path: /var/lib/dpkg/info, below: true}
      - when: {family: rhel}
        write_protected: {path: /etc/yum.repos.d, below: true}
      - when: {family: rhel}
        write_protected: {path: /etc/dnf, below: true}
      - when: {family: rhel}
        write_protected: {path: /etc/pki/rpm-gpg, below: true}

  - id: links-protected
    title: Kernel protection for links, FIFOs and files in sticky directories is enabled
    severity: must
    stage: boot
    guide: [B2]
    refs: ["CIS 1.5", "KSPP sysctls"]
    rationale: >
      With a link planted in a directory such as /tmp, an attacker can redirect a privileged program's write to
      any file.
    fix: ${layout.sysctl}
    resources:
      - sysctl: {name: fs.protected_symlinks, value: "1"}
      - sysctl: {name: fs.protected_hardlinks, value: "1"}
      - sysctl: {name: fs.protected_fifos, value: "2"}
      - sysctl: {name: fs.protected_regular, value: "2"}

  - id: filesystems-unneeded-blocked
    title: Kernel modules for unused file systems cannot be loaded
    severity: should
    stage: boot
    guide: [B6]
    refs: ["CIS 1.1.1"]
    rationale: >
      File system drivers parse whatever device is attached. CIS also lists squashfs and overlayfs; the root is a
      squashfs here, so that module stays available.
    fix: find what loads the module, remove it, and reboot the node
    resources:
      - kernel_module: {name: cramfs, state: blocked}
      - kernel_module: {name: hfs, state: blocked}
      - kernel_module: {name: hfsplus, state: blocked}
      - kernel_module: {name: udf, state: blocked}
      - kernel_module: {name: usb_storage, state: "${usb_storage}"}
