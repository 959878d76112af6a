family: process
parameters:
  - name: server_sha256
    type: string
    default: ""
    pattern: "([0-9a-f]{64})?"
    description: >
      The SHA-256 digest of the server's binary in the image. The builder sets it; if it is empty, the digest is
      not checked.
  - name: server_linking
    type: string
    default: static
    one_of: [static, dynamic]
    description: >
      dynamic: the server's binary or one of its plugins needs the dynamic loader, and the sandbox lets them load the
      distribution's shared libraries. The builder sets it.
  - name: hostcheck_sha256
    type: string
    default: ""
    pattern: "([0-9a-f]{64})?"
    description: >
      The SHA-256 digest of hostcheck in the image. The builder sets it; if it is empty, the digest is not
      checked.
controls:
  - id: vault-executable-baked
    title: The running ${server.name} process uses the binary that was baked into the image
    severity: must
    stage: run
    guide: [B2, B13, E3]
    rationale: >
      A binary that was replaced or deleted on disk keeps running in memory. The digest is therefore computed from
      the file that the process runs (/proc/PID/exe), and not from the file at its path. If that file is on the root
      that dm-verity protects, the bake has checked its digest, and the node does not read it.
    fix: replace the node; never upgrade the binary in place
    resources:
      - executable: {unit: "${server.unit}", path: "${server.binary}", sha256: "${server_sha256}"}

  - id: hostcheck-executable-baked
    title: The running hostcheck agent uses the binary that was baked into the image
    severity: must
    stage: run
    guide: [B2, B20]
    rationale: >
      A forged agent can report anything, about itself too. Checks that do not rely on it detect it: hostcheck
      started by somebody else, the verification at the end of a bake, and imagebuild inspect.
    fix: replace the node; never upgrade the binary in place
    resources:
      - executable: {unit: hostcheck.service, path: /usr/bin/hostcheck, sha256: "${hostcheck_sha256}"}

  - id: vault-process-powerless
    title: The running ${server.name} process has no capabilities and no locked memory
    severity: must
    stage: run
    guide: [B1, E2, E7]
    rationale: >
      All five capability sets are empty. Since the bounding set is empty too, no execve can regain a capability.
      Memory is not locked because there is no swap.
    fix: restart ${server.unit}; check its drop-ins with systemctl cat
    when: {memory_lock: "off", privileged_port: "off"}
    resources:
      - process: {unit: "${server.unit}", name: power, capabilities: none, locked: none}

  - id: vault-process-memory-locked
    title: The running ${server.name} process has locked all its memory and has only the capability CAP_IPC_LOCK
    severity: must
    stage: run
    guide: [B1, E2, E7]
    rationale: >
      disable_mlock=false requests memory locking; only the process shows whether mlockall succeeded. VmLck counts
      address space like VmSize, so the two are equal except for pages that the kernel itself maps into every
      process.
    fix: restart ${server.unit}; check its drop-ins with systemctl cat
    when: {memory_lock: "on", privileged_port: "off"}
    resources:
      - process: {unit: "${server.unit}", name: power, capabilities: CAP_IPC_LOCK, locked: all}

  - id: vault-process-port-privileged
    title: The running ${server.name} process has only the capabilities for port 443 and for memory_lock
    severity: must
    stage: run
    guide: [B1, E2, E7]
    rationale: >
      With api_port=443 the server needs CAP_NET_BIND_SERVICE. Ports below 1024 stay privileged for all other
      processes, and network-listeners-exact fails if the server opens another one. The server has CAP_IPC_LOCK and
      locked memory only with memory_lock=on.
    fix: restart ${server.unit}; check its drop-ins with systemctl cat
    when: {privileged_port: "on"}
    resources:
      - when: {memory_lock: "off"}
        process: {unit: "${server.unit}", name: power, capabilities: CAP_NET_BIND_SERVICE, locked: none}
      - when: {memory_lock: "on"}
        process: {unit: "${server.unit}", name: power, capabilities: CAP_NET_BIND_SERVICE CAP_IPC_LOCK, locked: all}

  - id: vault-process-unswapped
    title: No memory of the running ${server.name} process is or can be swapped
    severity: must
    stage: run
    guide: [B4]
    rationale: >
      The unit's property shows only what systemd was told to do. The files of the control group show which limit
      the kernel applies, and whether a page was swapped before.
    fix: restart ${server.unit}
    needs: kernel
    resources:
      - process: {unit: "${server.unit}", name: swap, no_swap: true}

  - id: vault-environment-clean
    title: No environment variable overrides ${server.name}'s configuration
    severity: must
    stage: run
    guide: [B5, B8, B9, B16]
    rationale: >
      Environment variables take precedence over the configuration: VAULT_SEAL_TYPE, BAO_UI and many others,
      more with each release. They can disable user lockout, make the Go runtime dump core, and provide a token or
      the key of a seal. So only the harmless ones are allowed, and those that another control of the baseline sets.
      The most dangerous ones are refused even then.
    fix: remove the variable from the drop-ins of ${server.unit}, or set it in a site control
    resources:
      - process:
          unit: ${server.unit}
          name: environment
          only_environment:
            # set by systemd
            - CREDENTIALS_DIRECTORY
            - HOME
            - INVOCATION_ID
            - JOURNAL_STREAM
            - LANG
            - LOGNAME
            - MEMORY_PRESSURE_WATCH
            - MEMORY_PRESSURE_WRITE
            - NOTIFY_SOCKET
            - PATH
            - RUNTIME_DIRECTORY
            - SHELL
            - SYSTEMD_EXEC_PID
            - USER
            # set by systemd for settings of the unit, such as StateDirectory=, and from locale.conf
            - CACHE_DIRECTORY
            - CONFIGURATION_DIRECTORY
            - FDSTORE
            - LOGS_DIRECTORY
            - LOG_NAMESPACE
            - PIDFILE
            - STATE_DIRECTORY
            - TERM
            - WATCHDOG_PID
            - WATCHDOG_USEC
            - LANGUAGE
            - LC_ADDRESS
            - LC_COLLATE
            - LC_CTYPE
            - LC_IDENTIFICATION
            - LC_MEASUREMENT
            - LC_MESSAGES
            - LC_MONETARY
            - LC_NAME
            - LC_NUMERIC
            - LC_PAPER
            - LC_TELEPHONE
            - LC_TIME
            # limits of the Go runtime, and the proxy block of node.hcl
            - GOGC
            - GOMAXPROCS
            - GOMEMLIMIT
            - HTTP_PROXY
            - HTTPS_PROXY
            - NO_PROXY
          no_environment:
            - VAULT_TOKEN
            - VAULT_DISABLE_USER_LOCKOUT
            - VAULT_DISABLE_MLOCK
            - VAULT_SKIP_VERIFY
            - VAULT_LOG_LEVEL
            - VAULT_HSM_PIN
            - VAULT_ALLOW_PENDING_REMOVAL_MOUNTS
            - BAO_TOKEN
            - BAO_DISABLE_USER_LOCKOUT
            - BAO_SKIP_VERIFY
            - BAO_LOG_LEVEL
            - BAO_HSM_PIN
            - AWS_SECRET_ACCESS_KEY
            - AZURE_CLIENT_SECRET
            - GOOGLE_APPLICATION_CREDENTIALS
            - GOTRACEBACK
            - GODEBUG
            - SSLKEYLOGFILE
            - LD_PRELOAD
            - LD_LIBRARY_PATH

  - id: vault-config-sole
    title: The running ${server.name} process uses only the configuration file that was checked
    severity: must
    stage: run
    guide: [B19]
    rationale: >
      Several configuration files are merged in an order that is easy to get wrong, and the gate has not checked a
      second one.
    fix: remove the drop-in that overrides ExecStart= of ${server.unit}
    resources:
      - process: {unit: "${server.unit}", name: config, config: "${server.config}"}

  - id: vault-storage-exclusive
    title: Only ${server.name} has files of its storage open
    severity: must
    stage: run
    guide: [B15]
    rationale: >
      A process that has the database open can read it regardless of any policy, even after the file's mode was
      corrected.
    fix: stop the process that the report names, and find out who started it
    resources:
      - open_files:
          directory: ${server.data}
          unit: ${server.unit}
          # They read how far the log reaches, and which key shares the data requires, or seal the remembered ones anew.
          helpers: [hostcheck-raft@.service, hostcheck-unseal@.service, hostcheck-operator-remember@.service,
            hostcheck-rebind.service, hostcheck-operator-binding@.service]

  - id: vault-killed-last
    title: The kernel's OOM killer is told to prefer other processes to ${server.name}
    severity: should
    stage: run
    guide: [E7]
    rationale: Other services restart within a second, but ${server.name} is sealed after a restart.
    fix: restart ${server.unit}
    needs: kernel
    resources:
      - unit_property: {unit: "${server.unit}", name: out-of-memory, section: Service, properties: {OOMScoreAdjust: "-900"}}
      - process: {unit: "${server.unit}", name: out-of-memory, oom_score_adjust: "-900"}
