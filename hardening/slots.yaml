family: slots
parameters:
  - name: slots
    type: string
    default: "1"
    one_of: ["1", "2"]
    when: {layout: [immutable]}
    otherwise: only an immutable node can be upgraded in place
    description: >
      The number of roots that the disk has room for. The builder's block slots sets it to 2, which allows upgrades in
      place.
  - name: trial_timeout
    type: duration
    default: 10m
    when: {layout: [immutable]}
    otherwise: only an immutable node can be upgraded in place
    description: >
      With two slots, the time from the start of the kernel in which this image has to pass the gate and be reached
      by an operator when it is on trial. Otherwise the node returns to its previous image.
  - name: upgrade_keys
    type: public_keys
    default: ""
    when: {layout: [immutable]}
    otherwise: only an immutable node can be upgraded in place
    description: >
      With two slots, the public keys that may sign the next image, beside the key that signs this one.
controls:
  - id: slot-trial-guarded
    title: An upgrade becomes permanent only after the gate, and falls back otherwise
    severity: must
    stage: boot
    guide: [E3, E4]
    rationale: >
      A new image starts once. It becomes permanent between the gate and the start of ${server.name}, when an operator
      has reached the node. If that does not happen in time, the node reboots, and the boot loader starts the previous
      image. The keys decide whose images the node installs.
    fix: ${layout.rebuild}; remove the drop-in, unit file or mask that the report names
    when: {slots: "2"}
    resources:
      - unit_definition: {unit: hostcheck-slot-start.service, command: /usr/bin/hostcheck slot start}
      - unit_definition: {unit: hostcheck-slot-accept.service, command: /usr/bin/hostcheck slot accept}
      - unit_definition: {unit: hostcheck-slot-give-up.service, command: /usr/bin/hostcheck slot give-up}
      - unit_state: {name: hostcheck-slot-deadline.timer, state: active, wanted_by: sysinit.target}
      # With it, the kernel reads the backup of the partition table if a power cut has damaged the primary one.
      - kernel_argument: {name: gpt}
      - file:
          path: /usr/lib/systemd/system/hostcheck-slot-deadline.timer
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            [Unit]
            Description=Strongroom: deadline of an upgrade's trial
            Documentation=https://github.com/strongroom/strongroom/blob/main/docs/README.md
            # It runs even if the boot gets no further.
            DefaultDependencies=no
            IgnoreOnIsolate=yes
            Before=shutdown.target
            Conflicts=shutdown.target

            [Timer]
            OnBootSec=${trial_timeout}
            AccuracySec=1s
            Unit=hostcheck-slot-give-up.service
      - file:
          path: /usr/lib/strongroom/upgrade-keys.pem
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            # Further public keys that may sign an upgrade (parameter upgrade_keys).
            ${upgrade_keys}
      - apparmor_profile:
          name: hostcheck-slot
          source: |
            # hostcheck slot, which renames and removes entries of the boot loader. Its units ask for this profile by name.
            profile hostcheck-slot flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-slot,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /efi/EFI/Linux/ r,
              /efi/EFI/Linux/* rw,
              /var/lib/hostcheck/slots/{,*} rwk,
              /run/hostcheck/slot-{accepted,on-trial,reached} w,
              /run/hostcheck-operator/counters.json r,
              /run/hostcheck/{configure-error,report.json} r,
              /usr/lib/strongroom/server-release r,
              /proc/cmdline r,

              /etc/localtime r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,

              # What Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }

  - id: slot-server-not-older
    title: No newer version of ${server.name} has opened the data
    severity: must
    stage: boot
    guide: [E3]
    rationale: >
      A newer server may change its storage in ways that an older one misreads. The node therefore records the version
      of each server before it starts.
    fix: upgrade the node to an image with the version that the report names or a newer one, or replace the node
    when: {slots: "2"}
    resources:
      - slots: {require: server-not-older}

  - id: slot-entries-mounted
    title: The EFI system partition is mounted for root alone
    severity: should
    stage: boot
    guide: [B2, E3]
    rationale: >
      An upgrade adds and renames entries of the boot loader there. The sandboxes of all other services make the
      partition read-only. Without it the server still starts, but the node cannot be upgraded.
    fix: read the messages of efi.mount; replace the node if the file system is damaged
    when: {slots: "2"}
    resources:
      - mount:
          point: /efi
          what: /dev/disk/by-partlabel/strongroom-esp
          fstype: vfat
          options: [rw, nosuid, nodev, noexec, fmask=0177, dmask=0077]
          # The boot goes on if it cannot be mounted.
          requires: [local-fs.target]

  - id: upgrade-not-fallen-back
    title: The latest upgrade has not fallen back
    severity: should
    stage: boot
    guide: [E3]
    rationale: >
      A node that has returned to its previous image works, but lacks the updates that somebody meant to install.
    fix: correct the cause that the report names, bake a new image, and upgrade the node again
    when: {slots: "2"}
    resources:
      - slots: {require: no-fallback}
