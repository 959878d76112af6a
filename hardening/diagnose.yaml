family: diagnose
controls:
  - id: operator-diagnosis-confined
    title: The workers that read the journal and probe destinations have no privileges
    severity: must
    stage: boot
    guide: [E1, E2]
    rationale: >
      These workers of the operator's API parse what other programs have logged and what other machines answer. Their
      account cannot use the sockets of the workers that change the node, and the worker that reads the journal has
      no network.
    fix: ${layout.rebuild}; remove the drop-in that overrides the setting
    resources:
      - account: {name: hostcheck-diagnose, uid: 802, home: /, description: "Strongroom logs and probes"}

  - id: operator-diagnosis-apparmor-enforced
    title: The AppArmor profiles of the workers that read the journal and probe destinations are enforced
    severity: must
    stage: boot
    guide: [E1, E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      The worker that reads the journal can start journalctl and no other program. The worker that probes can read
      only the list of destinations, the proxy's settings and the CA certificates. Neither can write a file.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {family: debian}
    resources:
      - apparmor_profile:
          name: hostcheck-operator-logs
          source: |
            # hostcheck operator-logs, and the journalctl that it starts. Its unit asks for this profile by name.
            profile hostcheck-operator-logs flags=(attach_disconnected) {
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-operator-logs,
              ptrace (readby) peer=hostcheck,
              ptrace (read, readby) peer=hostcheck-operator-logs,

              /usr/bin/hostcheck mr,
              /usr/bin/journalctl mrix,
              /etc/ld.so.cache r,
              /usr/lib/{x86_64,aarch64}-linux-gnu/{,**/}{ld-linux-,lib}*.so* mr,
              /run/hostcheck/workers/logs rw,
              /var/lib/hostcheck/node-id r,

              # journalctl opens each directory on the way to the journal.
              / r,
              /{run,var}/{,log/} r,
              /{run,var}/log/journal/{,**} r,
              /etc/{localtime,machine-id,nsswitch.conf,passwd} r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go and the libraries of systemd ask about the machine. What they do without is refused silently.
              /proc/{cmdline,filesystems} r,
              /proc/sys/{fs/nr_open,kernel/cap_last_cap,kernel/osrelease,kernel/random/boot_id,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,comm,fd/,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
              deny /proc/[0-9]*/{environ,sched} r,
              deny /sys/firmware/** r,
              deny /usr/{lib,share}/locale/** r,
              deny /usr/lib/*/gconv/** r,
              deny /var/lib/systemd/catalog/** r,
            }
      - apparmor_profile:
          name: hostcheck-operator-probe
          source: |
            # hostcheck operator-probe. Its unit asks for this profile by name.
            profile hostcheck-operator-probe flags=(attach_disconnected) {
              network inet stream,
              network inet dgram,
              network inet6 stream,
              network inet6 dgram,
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-operator-probe,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/workers/probe rw,
              /run/hostcheck/{destinations,proxy}.json r,
              /var/lib/hostcheck/node-id r,

              # Names, certificates, time zones.
              /etc/{hosts,localtime,mdns.allow,nsswitch.conf,resolv.conf,services} r,
              /run/systemd/resolve/*.conf r,
              /etc/ssl/certs/{,**} r,
              /usr/{,local/}share/ca-certificates/** r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # Which boot this is, and what Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,kernel/hostname,kernel/random/boot_id,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
