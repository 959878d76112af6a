family: logs
parameters:
  - name: audit_rotate_size
    type: string
    default: 16M
    pattern: "[1-9][0-9]{0,3}[MG]"
    description: >
      The size at which the audit log file is rotated. It is checked once a minute, and sooner if the partition
      requires it, so files can be larger on a busy node.
  - name: audit_rotate_keep
    type: string
    default: "-1"
    pattern: "-1|[1-9][0-9]{0,2}|1000"
    description: >
      The highest number of rotated audit log files that are kept, up to 1000. -1: ten on a node that seals its entries,
      and otherwise as many as the audit partition holds. A node that seals deletes no file before it is sealed.
  - name: journal_size
    type: string
    default: ""
    pattern: "([1-9][0-9]{0,4}[MG])?"
    description: >
      The maximum size of the journal, such as 2G. Empty: a third of the /var partition, or on an installed machine a
      tenth of the file system and at most 4G. With log_shipping, the audit entries have a second journal of this size on
      the audit partition, so this determines how long the log receiver can be unavailable before it misses entries.
  - name: installed_audit_journal
    type: string
    default: "on"
    one_of: ["on", "off"]
    when: {layout: [installed]}
    otherwise: an immutable image has audit entries in a journal only with log_shipping
    description: >
      on: the journal of an installed machine is the second audit device, so that a log shipper of your own gets every
      entry. off: hostcheck-syslog.service is, as on an immutable node, which takes less processor time. Turn it off if
      the audit log is on an encrypted file system and the journal is not.
  - name: log_shipping
    type: string
    default: none
    one_of: [journal-upload, none]
    when: {layout: [immutable]}
    otherwise: only immutable images can include systemd-journal-upload
    description: >
      journal-upload: the image contains systemd-journal-upload, which sends the journal, audit log included, over
      mutual TLS to the receiver in node.hcl (logs). none: the journal stays on the node.
controls:
  - id: audit-log-rotated
    title: The audit log is rotated by size, and ${server.name} reopens it
    severity: should
    stage: run
    guide: [B11]
    rationale: >
      A full partition makes the file audit device fail. Files are rotated by size and not compressed: renaming
      and deleting need no free space, so a full partition recovers. logrotate deletes nothing, because only hostcheck
      knows which files are sealed. ${server.name} reopens its file on SIGHUP; until then it writes to the rotated one,
      so that no entry is lost.
    fix: read the journal of strongroom-rotate.service
    resources:
      - file:
          path: /usr/lib/strongroom/logrotate.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            ${server.audit}/audit.log {
                size ${audit_rotate_size}
                rotate -1
                missingok
                nocreate
                nocompress
                postrotate
                    # The server is the only process of its unit. If it is not running, it opens the new file when it starts.
                    if read -r pid < /sys/fs/cgroup/system.slice/${server.unit}/cgroup.procs; then kill -HUP "$pid"; fi
                endscript
            }
      - unit_state: {name: strongroom-rotate.timer, state: active, wanted_by: timers.target}
      - unit_state: {name: strongroom-rotate.path, state: active, wanted_by: paths.target}
      - unit_property:
          unit: hostcheck-audit.service
          name: rotation
          section: Service
          properties: {Environment: "AUDIT_ROTATE_KEEP=${audit_rotate_keep}"}
      - unit_property:
          unit: strongroom-rotate.service
          name: rotation
          section: Service
          properties: {Environment: "AUDIT_ROTATE_KEEP=${audit_rotate_keep}"}
      # The package's own timer rotates all logs of the distribution, daily and as root.
      - unit_state: {name: logrotate.timer, state: masked}
      - unit_state: {name: logrotate.service, state: masked}

  - id: audit-second-device-received
    title: A service receives the second audit device, and keeps the entries that the file lacks
    severity: should
    stage: run
    guide: [B10]
    rationale: >
      ${server.name} answers a request if either device accepts its entry. The syslog device writes to
      hostcheck-syslog.service, which compares its entries with the file. It encrypts the missing ones to /var, and
      refuses further entries while it cannot.
    fix: read the journal of hostcheck-syslog.service
    when: {layout: immutable}
    resources:
      - unit_property:
          unit: ${server.unit}
          name: syslog-receiver
          section: Unit
          properties: {Wants: hostcheck-syslog.service, After: hostcheck-syslog.service}
      # /dev/log is a link into this directory. The server's standard output is connected to journald before the mount.
      - unit_property:
          unit: ${server.unit}
          name: syslog
          section: Service
          properties: {BindReadOnlyPaths: "/run/strongroom-syslog:/run/systemd/journal"}
      - unit_state: {name: hostcheck-syslog.service, state: active}

  - id: audit-journal-bypassed
    title: The second audit device of an installed machine bypasses the journal
    severity: should
    stage: run
    guide: [B10]
    rationale: >
      The machine ships no audit entries, so hostcheck-syslog.service receives the syslog device, as it does on an
      immutable node.
    fix: read the journal of hostcheck-syslog.service
    when: {layout: installed, installed_audit_journal: "off"}
    resources:
      - unit_property:
          unit: ${server.unit}
          name: syslog-receiver
          section: Unit
          properties: {Wants: hostcheck-syslog.service, After: hostcheck-syslog.service}
      - unit_property:
          unit: ${server.unit}
          name: syslog
          section: Service
          properties: {BindReadOnlyPaths: "/run/strongroom-syslog:/run/systemd/journal"}
      - unit_state: {name: hostcheck-syslog.service, state: active}

  - id: audit-journal-unlimited
    title: The second audit device and the journal do not drop entries
    severity: should
    stage: boot
    guide: [B10, B11]
    rationale: >
      By default journald drops messages of a unit beyond 10000 in 30 seconds; a busy ${server.name} can write as
      many audit entries in one second. The limit is a very high number because systemd replaces 0 with the default.
      The server also gives an entry up if the queue of its syslog device stays full for 40 ms, so the queue must
      outlast a slow write to the disk. Its length is fixed before sysctl.d is read, which is why it is an argument
      of the kernel.
    fix: >
      remove the drop-in that overrides LogRateLimitBurst=; for the kernel's argument, ${layout.boot}
    resources:
      - unit_property: {unit: "${server.unit}", name: journal, section: Service, properties: {LogRateLimitBurst: "100000000"}}
      - unit_property: {unit: hostcheck-syslog.service, name: journal, section: Service, properties: {LogRateLimitBurst: "100000000"}}
      - kernel_argument: {name: sysctl.net.unix.max_dgram_qlen, value: "8192"}

  - id: logs-shipped
    title: The journal is sent to a remote log receiver
    severity: should
    stage: run
    guide: [B11]
    rationale: >
      An attacker who controls a node can change its logs, but not the copy that was sent within a second. The
      shipper runs as a dynamic user, connects only to the receivers in node.hcl, and resumes where it stopped if
      the receiver was unavailable. The audit entries have a journal and a shipper of their own, on the audit partition.
    fix: name a receiver in node.hcl (logs); if there is one, read the journal of strongroom-ship.service and strongroom-ship-audit.service
    when: {log_shipping: journal-upload}
    resources:
      - unit_state: {name: strongroom-ship.service, state: active, wanted_by: multi-user.target}
      - unit_state: {name: strongroom-ship-audit.service, state: active}
      - when: {journal_size: "*"}
        file:
          path: /etc/systemd/journald@audit.conf.d/99-strongroom-size.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            [Journal]
            SystemMaxUse=${journal_size}
            SystemKeepFree=64M
      # The package's own units: the same program with another configuration, and receivers that open ports.
      - unit_state: {name: systemd-journal-upload.service, state: masked}
      - unit_state: {name: systemd-journal-remote.service, state: masked}
      - unit_state: {name: systemd-journal-remote.socket, state: masked}
      - unit_state: {name: systemd-journal-gatewayd.service, state: masked}
      - unit_state: {name: systemd-journal-gatewayd.socket, state: masked}
