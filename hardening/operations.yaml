family: operations
controls:
  - id: node-not-held
    title: No recovery or reset keeps ${server.name} down
    severity: must
    stage: boot
    guide: [B15]
    rationale: >
      A server must not start while its Raft data is being replaced or destroyed. Nor may a member start that a
      recovery has left out: with others like it, it could form a second cluster and overwrite the recovered one.
    fix: >
      if the file "held" exists, run imagebuild node recover for all members; if the file "resetting" exists, run
      imagebuild node reset again
    resources:
      - absent: {path: /var/lib/hostcheck/held}
      - absent: {path: /var/lib/hostcheck/resetting}

  - id: generate-root-closed
    title: No admin has allowed generate-root without a token
    severity: should
    stage: boot
    guide: [B8]
    rationale: >
      imagebuild node recover generate-root lets the key holders make a root token when all logins are lost. While
      that lasts, every client can start and cancel an attempt, and the other controls ignore this one setting.
    fix: run imagebuild node restart --all as soon as the logins work again
    resources:
      - absent: {path: /run/hostcheck/generate-root}
      - file:
          path: /usr/lib/strongroom/one-start.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            # For systemd-tmpfiles, whenever the server has stopped.
            r /run/hostcheck/generate-root
            r /run/hostcheck/recovery-mode
            r /run/hostcheck-unseal/*
      # "+" runs the command outside the sandbox, which allows no other program.
      - unit_property:
          unit: ${server.unit}
          name: one-start
          section: Service
          properties:
            ExecStopPost: -+/usr/bin/systemd-tmpfiles --remove /usr/lib/strongroom/one-start.conf

  - id: recovery-mode-off
    title: ${server.name} does not run in recovery mode
    severity: should
    stage: boot
    guide: [B15]
    rationale: >
      In recovery mode the server answers no client, and the key holders can make a token that reads and changes the
      storage without policies and without an audit log.
    fix: run imagebuild node restart when the repair is done
    resources:
      - absent: {path: /run/hostcheck/recovery-mode}

  - id: operations-apparmor-enforced
    title: The AppArmor profiles of the operations that change a node are loaded in enforce mode
    severity: must
    stage: boot
    guide: [E1, E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      The unit that restarts, reloads and recovers a node uses the network, but cannot read ${server.name}'s data. The
      unit that copies and deletes that data has no network, and cannot reach systemd.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {family: debian}
    resources:
      - apparmor_profile:
          name: hostcheck-operator-control
          source: |
            # hostcheck operator-control. Its unit asks for this profile by name.
            profile hostcheck-operator-control flags=(attach_disconnected) {
              # The server's configuration keeps its group.
              capability chown,

              network inet stream,
              network inet dgram,
              network inet6 stream,
              network inet6 dgram,
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-operator-control,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/systemd/private rw,
              /run/hostcheck/{raft,workers/control} rw,

              # What configure and the snapshot service have written, and the agent's login.
              /run/hostcheck/ r,
              /run/hostcheck/{configure-error,node.hcl,node.json,seal.json,seal-health.json,server.sha256,snapshot.json,tls/*} r,
              /run/credentials/** r,

              # The marks of operations, the trial of a node.hcl, and the identity that a reset deletes.
              /run/hostcheck/{operation,recoveries}.lock rwk,
              /run/hostcheck/{.partial-*,clock-request.json,generate-root,own-init,recovery-mode,snapshot-requested,trial.json} rw,
              /var/lib/hostcheck/ r,
              /var/lib/hostcheck/{.partial-*,former,held,kept-config.json,machine,member,members.json,node-id,recoveries.json,resetting,retired,sealed-*} rw,
              /var/lib/hostcheck/bootstrap{,/,/**} rw,
              ${server.config} rw,
              ${server.run}/.partial-* rw,

              # Changed credentials, and their trial.
              /run/strongroom-credentials/agent/* r,
              /run/strongroom-credentials/trial/{,*} rw,
              /run/hostcheck/credentials.json r,
              /run/hostcheck/snapshot-check{,ed} rw,
              /var/lib/hostcheck/changed-credentials.json rw,

              # The node's own secrets.
              /var/lib/hostcheck/secrets/{,*} rw,
              /run/strongroom-secrets/{,first-}key r,

              # The node's signing request, and the order for another certificate.
              /run/hostcheck/enrolment.json r,
              /run/hostcheck/certificate-order.json rw,

              # Key holders: encrypted shares, the state of ceremonies, and attestations.
              /var/lib/hostcheck/shares{,/,/*} rw,
              /run/hostcheck/shares{,/,/*} rwk,
              /run/hostcheck/attest rw,
              /run/hostcheck-unseal/state.json r,

              # With two slots: the trial of an upgrade.
              /efi/EFI/Linux/ r,
              /efi/EFI/Linux/* rw,
              /var/lib/hostcheck/slots/{,*} rwk,
              /proc/cmdline r,

              # The baseline, which is opened from the root; names, certificates, time zones.
              / r,
              /usr/lib/strongroom/** r,
              /etc/{gai.conf,host.conf,hosts,localtime,nsswitch.conf,protocols,resolv.conf,services} r,
              /run/systemd/resolve/*.conf r,
              /etc/ssl/certs/{,**} r,
              /usr/{,local/}share/ca-certificates/** r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # Which boot and which cloud this is, and what Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,kernel/random/boot_id,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              /sys/devices/virtual/dmi/id/{,*} r,
              ${apparmor.go}
            }
      - apparmor_profile:
          name: hostcheck-raft
          source: |
            # hostcheck raft-data, which runs as the server's account. Its unit asks for this profile by name.
            profile hostcheck-raft flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-raft,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/raft rw,
              ${server.data}/ rwk,
              ${server.data}/** rwk,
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

  - id: upgrade-apparmor-enforced
    title: The AppArmor profile of the unit that writes the idle slot is loaded in enforce mode
    severity: must
    stage: boot
    guide: [E1, E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      The unit that stages an image can write to the disk. It has no network, cannot reach systemd, and can open neither
      ${server.name}'s files nor an unlocked data partition.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {slots: "2"}
    resources:
      - apparmor_profile:
          name: hostcheck-operator-stage
          source: |
            # hostcheck operator-stage. Its unit asks for this profile by name.
            profile hostcheck-operator-stage flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-operator-stage,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/workers/stage rw,
              /run/hostcheck/operation.lock rwk,
              /var/lib/hostcheck/node-id r,

              # Whole disks, the entries of the boot loader, and the record of upgrades.
              /dev/{sd,vd,xvd}[a-z]{,[a-z]} rw,
              /dev/nvme[0-9]{,[0-9]}n[0-9]{,[0-9]} rw,
              /dev/{mmcblk,pmem}[0-9]{,[0-9]} rw,
              /efi/EFI/Linux/ r,
              /efi/EFI/Linux/* rw,
              /var/lib/hostcheck/slots/{,*} rwk,

              # The running image and its keys, which are opened from the root; what the firmware and the TPM accept.
              / r,
              /usr/lib/strongroom/** r,
              /{etc,usr/lib}/os-release r,
              /proc/cmdline r,
              /run/systemd/tpm2-pcr-public-key.pem r,
              /sys/firmware/efi/efivars/{,SecureBoot-*,db-*,dbx-*} r,
              /run/hostcheck/binding.json r,

              /etc/localtime r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # Which boot this is, and what Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,kernel/random/boot_id,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
