family: seed
parameters:
  - name: seed_keys
    type: public_keys
    default: ""
    when: {layout: [immutable]}
    otherwise: only an immutable node reads seeds
    description: >
      The public keys that may sign a seed, which is a volume or a guestinfo value with node.hcl and credentials. With
      a key, the node ignores every seed that is not signed. Without one, it ignores volumes if Secure Boot is on.
  - name: seed_wait
    type: number
    default: "0"
    least: 0
    most: 60
    when: {layout: [immutable]}
    otherwise: only an immutable node reads seeds
    description: >
      The seconds for which the boot waits for a seed with node.hcl before it sets up the network. A virtual medium of a
      BMC needs several seconds to appear.
  - name: usb_storage
    type: string
    one_of: [blocked, loaded]
    default: blocked
    when: {platform: [metal]}
    otherwise: only physical machines have virtual media on USB
    description: The state of the driver for USB drives. A seed on a virtual medium of a BMC usually needs it loaded.
controls:
  - id: seed-reader-confined
    title: The reader of seeds is confined, and its settings are those of the bake
    severity: must
    stage: boot
    guide: [E4]
    rationale: >
      Whoever can attach a volume chooses the bytes that hostcheck parses. The reader mounts nothing, has no network and
      no capabilities, and can write only its copies. The keys decide whose seeds the node accepts.
    fix: ${layout.rebuild}
    when: {layout: immutable}
    resources:
      - file:
          path: /usr/lib/strongroom/seed-keys.pem
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            # Public keys that may sign a seed (parameter seed_keys).
            ${seed_keys}
      - file:
          path: /usr/lib/strongroom/seed-wait
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            ${seed_wait}
      - apparmor_profile:
          name: hostcheck-seed
          source: |
            # hostcheck seed and seed-move, which alone read volumes. Their units ask for this profile by name.
            profile hostcheck-seed flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-seed,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /usr/lib/strongroom/seed-{keys.pem,wait} r,
              # The unit of seed may only read block devices, and the unit of seed-move may only open the seed's partition.
              /dev/* rw,
              audit deny /dev/dm-* rw,
              /sys/class/block/ r,
              /sys/devices/virtual/dmi/id/{product_name,sys_vendor} r,
              /sys/firmware/efi/ r,
              /sys/firmware/efi/efivars/ r,
              /sys/firmware/efi/efivars/SecureBoot-* r,

              # Its copies, and the temporary files that become them.
              /run/credstore/{,*} rw,
              /run/hostcheck/ r,
              /run/hostcheck/{,.partial-}seed.json* rw,

              # The seed's secrets in the node's store, which only the unit of seed-move may write.
              /run/strongroom-secrets/{,first-}key r,
              /var/lib/hostcheck/{,secrets/} r,
              /var/lib/hostcheck/secrets/{,.partial-}seed{,@*} rw,
              /var/lib/hostcheck/{,.partial-}seed-digests.json* rw,
              /run/hostcheck/seed-exposed rw,
              # Whether another image can still start.
              /var/lib/hostcheck/slots/state.json r,
              /efi/EFI/Linux/ r,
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
