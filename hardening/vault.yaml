family: vault
controls:
  - id: vault-gated
    title: ${server.name} starts only after the host check has passed (hostcheck-gate.service)
    severity: must
    stage: boot
    guide: [B20, E3]
    rationale: >
      A drop-in of ${server.name}'s own unit contains Requires= and After=, so ${server.name} does not start
      either if the gate's unit is missing or masked.
    fix: remove what masks hostcheck-gate.service or overrides the drop-in
    resources:
      - unit_property:
          unit: ${server.unit}
          name: gate
          section: Unit
          properties: {Requires: hostcheck-gate.service, After: hostcheck-gate.service}

  - id: unit-definitions-baked
    title: The gate, the agent and ${server.name} start with the commands and settings of the baseline
    severity: must
    stage: boot
    guide: [B20, E3]
    rationale: >
      A drop-in can replace the gate's command, or add a condition that skips it. systemd then starts ${server.name}
      as if the host had been checked. Controls of single settings do not notice it.
    fix: >
      remove the drop-in, unit file or mask that the report names; state settings that the node needs in a control of
      your own (unit_property, or file for a whole drop-in), which makes them part of the baseline
    resources:
      - unit_definition: {unit: hostcheck-gate.service, command: /usr/bin/hostcheck verify --stage boot --publish}
      - unit_definition: {unit: hostcheck.service, command: /usr/bin/hostcheck run}
      - unit_definition: {unit: "${server.unit}", command: "${server.binary} server -config=${server.config}"}

  - id: vault-filesystem-confined
    title: The file system is read-only for ${server.name} except for its data and audit log
    severity: must
    stage: boot
    guide: [E2, B2]
    rationale: The vendor's unit uses ProtectSystem=full, which leaves /var and /opt writable.
    fix: remove the drop-in that overrides the setting
    resources:
      - unit_property:
          unit: ${server.unit}
          name: filesystem
          section: Service
          properties:
            ProtectSystem: strict
            ReadWritePaths: ${server.data} ${server.audit}
            ProtectHome: "yes"
            PrivateTmp: "yes"
            PrivateDevices: "yes"
            PrivateMounts: "yes"
            PrivateIPC: "yes"
            ProtectProc: invisible
            UMask: "0077"
            NoExecPaths: /
      - when: {server: vault, server_linking: static}
        unit_property: {unit: "${server.unit}", name: executables, section: Service, properties: {ExecPaths: "${server.binary}${plugins.exec}"}}
      # The second has OpenBao's seals, where they are plugins.
      - when: {server: openbao, server_linking: static}
        unit_property: {unit: "${server.unit}", name: executables, section: Service, properties: {ExecPaths: "${server.binary} -/usr/libexec/openbao${plugins.exec}"}}
      # The loader and the libraries: Debian's directories, and RHEL's. Not /usr/lib, which has the programs of systemd.
      - when: {server: vault, server_linking: dynamic}
        unit_property:
          unit: ${server.unit}
          name: executables
          section: Service
          properties:
            ExecPaths: ${server.binary} -/usr/lib/x86_64-linux-gnu -/usr/lib/aarch64-linux-gnu -/usr/lib64${plugins.exec}
      - when: {server: openbao, server_linking: dynamic}
        unit_property:
          unit: ${server.unit}
          name: executables
          section: Service
          properties:
            ExecPaths: ${server.binary} -/usr/libexec/openbao -/usr/lib/x86_64-linux-gnu -/usr/lib/aarch64-linux-gnu -/usr/lib64${plugins.exec}

  - id: vault-privileges-confined
    title: The systemd sandbox of ${server.name} prevents privilege escalation and kernel access
    severity: must
    stage: boot
    guide: [E2, B1]
    rationale: Each setting removes something that ${server.name} does not need and an attacker could use.
    fix: remove the drop-in that overrides the setting
    resources:
      - unit_property:
          unit: ${server.unit}
          name: privileges
          section: Service
          properties:
            NoNewPrivileges: "yes"
            ProtectKernelTunables: "yes"
            ProtectKernelModules: "yes"
            ProtectKernelLogs: "yes"
            ProtectControlGroups: "yes"
            ProtectClock: "yes"
            ProtectHostname: "yes"
            RestrictNamespaces: "yes"
            RestrictRealtime: "yes"
            RestrictSUIDSGID: "yes"
            LockPersonality: "yes"
            MemoryDenyWriteExecute: "yes"
            RemoveIPC: "yes"
            KeyringMode: private
            SystemCallArchitectures: native
            SystemCallFilter: "@system-service"
            SystemCallErrorNumber: EPERM
            RestrictAddressFamilies: AF_INET AF_INET6 AF_NETLINK AF_UNIX
      # A separate drop-in, read after the one above: systemd removes these system calls from the allowed ones.
      - unit_property:
          unit: ${server.unit}
          name: system-calls
          section: Service
          properties: {SystemCallFilter: "~@privileged @resources"}

  - id: vault-users-private
    title: ${server.name} runs in its own user namespace
    severity: must
    stage: boot
    guide: [E2, B1]
    rationale: >
      In the namespace only its own account, root and nobody exist, and a capability that it might gain has no
      effect outside. This is not possible with memory_lock=on or api_port=443, because the capability for
      locking memory or for that port would have no effect either.
    fix: remove the drop-in that overrides PrivateUsers=
    when: {memory_lock: "off", privileged_port: "off"}
    resources:
      - unit_property:
          unit: ${server.unit}
          name: users
          section: Service
          properties: {PrivateUsers: "yes"}

  - id: vault-process-confined
    title: The running ${server.name} process is unprivileged and sandboxed
    severity: must
    stage: run
    guide: [B1, E2, E5]
    rationale: >
      The unit's properties show only what systemd was told to do. The process itself shows that all four of its
      user IDs are the account's own, that it is in no other group, that it has its own mount and UTS namespaces,
      and that it can open 65536 files, one for each connection of a busy node.
    fix: restart ${server.unit}
    resources:
      - when: {platform: [cloud, vm, metal]}
        process_limits: {unit: "${server.unit}", name: confinement, confined: true, limits: {nofile: "65536"}}
      # A container cannot raise the limit of the user who has started it.
      - when: {platform: container}
        process_limits: {unit: "${server.unit}", name: confinement, confined: true}
      - process: {unit: "${server.unit}", name: identity, account: "${server.account}", namespaces: [mnt, uts]}

  - id: vault-listener-encrypted
    title: All listeners of ${server.name} require TLS 1.2 or later
    severity: must
    stage: boot
    guide: [B3, B17]
    rationale: >
      Tokens and secrets are sent over these connections. By default no cipher suites are configured, because
      Go's are updated with each release. A list in the server block of node.hcl may only narrow them.
    fix: let hostcheck configure write the configuration
    resources:
      - vault_config:
          path: ${server.config}
          name: tls
          require:
            listener.tcp.tls_cert_file: ${server.run}/tls/tls.crt
            listener.tcp.tls_key_file: ${server.run}/tls/tls.key
          match: {listener.tcp.tls_min_version: "${tls_min_version}|tls13"}
      - server_settings: {path: "${server.config}", topic: tls, parameters: {tls_min_version: "${tls_min_version}"}}

  - id: vault-config-strict
    title: ${server.name}'s configuration enables no raw storage access, Unix socket or automatic join
    severity: must
    stage: boot
    guide: [B15, B19]
    rationale: >
      The raw storage and introspection endpoints bypass policies. A Unix socket bypasses the firewall, and a
      second storage the data partition. With retry_join, ${server.name} would join a cluster before the node has
      been checked.
    fix: let hostcheck configure write the configuration
    resources:
      - vault_config:
          path: ${server.config}
          name: strict
          require: {storage.raft.path: "${server.data}"}
          forbid: [storage.raft.retry_join]
      - server_settings: {path: "${server.config}", topic: access}
