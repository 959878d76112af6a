family: operator
parameters:
  - name: operator_port
    type: port
    default: "9811"
    description: >
      The port of the operator's API, which is open only on nodes with an operator block in node.hcl.
controls:
  - id: operator-api-confined
    title: The listener of the operator's API has no privileges
    severity: must
    stage: boot
    guide: [E1, E2]
    rationale: >
      The operator's API replaces a remote login with a closed list of operations. The process that accepts its
      connections has an account of its own and no capabilities, and can neither start a program nor change the
      node's files. It passes each request to a separate unit, whose socket only this account can use.
    fix: ${layout.rebuild}; remove the drop-in that overrides the setting
    resources:
      - account: {name: hostcheck-operator, uid: 801, home: /, description: "Strongroom operator API"}
      - unit_property:
          unit: hostcheck-operator.service
          name: confined
          section: Service
          properties:
            User: hostcheck-operator
            Group: hostcheck-operator
            CapabilityBoundingSet: ""
            NoNewPrivileges: "yes"
            ProtectSystem: strict
            PrivateDevices: "yes"
            ProtectProc: invisible
            MemoryDenyWriteExecute: "yes"

  - id: operator-apparmor-enforced
    title: The AppArmor profiles of the operator's API are loaded in enforce mode
    severity: must
    stage: boot
    guide: [E1, E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      The listener can read only its own settings and key, and the worker that reports the status can read neither
      ${server.name}'s data nor any key. The listener does not start without its profile.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {family: debian}
    needs: kernel
    resources:
      - unit_property:
          unit: hostcheck-operator.service
          name: apparmor
          section: Service
          properties: {AppArmorProfile: hostcheck-operator}
      - apparmor_profile:
          name: hostcheck-operator
          source: |
            # hostcheck operator, which accepts the connections of operators. Its unit asks for this profile by name.
            profile hostcheck-operator flags=(attach_disconnected) {
              network inet stream,
              network inet6 stream,
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-operator,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/operator/{,*} r,
              /run/hostcheck/workers/* rw,
              /run/hostcheck-operator/{,*} rw,
              /var/lib/hostcheck/node-id r,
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
      - apparmor_profile:
          name: hostcheck-operator-status
          source: |
            # hostcheck operator-status. Its unit asks for this profile by name.
            profile hostcheck-operator-status flags=(attach_disconnected) {
              network inet stream,
              network inet6 stream,
              network unix stream,
              network unix dgram,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-operator-status,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/{binding,credentials}.json r,
              /run/hostcheck/workers/status rw,
              /run/hostcheck/agent rw,
              /run/hostcheck-audit/outbox.json r,
              /run/hostcheck-unseal/state.json r,
              /run/systemd/private rw,
              /run/hostcheck/{configure-error,node.hcl,node.json,operator/settings.json,report.json,server.sha256,tls/tls.crt} r,
              /var/lib/hostcheck/{members.json,node-id,recoveries.json,slots/state.json} r,
              # The addresses of the network ports.
              /sys/class/net/ r,
              /sys/devices/**/net/*/{address,bonding_slave/perm_hwaddr} r,
              /proc/cmdline r,
              # The baseline, which is opened from the root.
              / r,
              /usr/lib/strongroom/** r,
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
