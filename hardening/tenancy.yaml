family: tenancy
parameters:
  - name: allowed_units
    type: unit_list
    default: ""
    description: Additional units that may run on a node; a template (name@.service) allows all its instances.
controls:
  - id: tenancy-units-known
    title: Only the expected systemd units are running
    severity: must
    stage: boot
    guide: [B6]
    rationale: >
      A vulnerability in any other service on the machine could give access to ${server.name}'s memory. The list
      contains the units that run on a booted node of each distribution, and units of systemd that run only on
      some hardware or at certain times (a file system check, a TPM, a shutdown).
    fix: remove the unit; if the node needs it, add it to the parameter allowed_units and bake again
    resources:
      - units:
          # An operator block in node.hcl fills the set.
          allow_for: {hostcheck-operator.service: operators}
          allow:
            - ${allowed_units}
            # The server and its services.
            - ${server.unit}
            - ${server.account}-recovery.service
            - hostcheck.service
            - hostcheck-attest.service
            - hostcheck-attest.socket
            - hostcheck-audit.service
            - hostcheck-audit.socket
            - hostcheck-bootstrap.service
            - hostcheck-clock.service
            - hostcheck-clock.socket
            - hostcheck-configure.service
            - hostcheck-gate.service
            - hostcheck-leave.service
            - hostcheck-network.service
            - hostcheck-operator.path
            - hostcheck-operator-logs.socket
            - hostcheck-operator-logs@.service
            - hostcheck-operator-probe.socket
            - hostcheck-operator-probe@.service
            - hostcheck-operator-remember.socket
            - hostcheck-operator-remember@.service
            - hostcheck-operator-support.socket
            - hostcheck-operator-support@.service
            - hostcheck-operator-stage.socket
            - hostcheck-operator-stage@.service
            - hostcheck-operator-status.socket
            - hostcheck-operator-status@.service
            - hostcheck-operator-archive.socket
            - hostcheck-operator-archive@.service
            - hostcheck-operator-binding.socket
            - hostcheck-operator-binding@.service
            - hostcheck-operator-control.socket
            - hostcheck-operator-control@.service
            - hostcheck-outbound.path
            - hostcheck-outbound.service
            - hostcheck-raft.socket
            - hostcheck-raft@.service
            - hostcheck-rebind.service
            - hostcheck-rebind.timer
            - hostcheck-renew.service
            - hostcheck-renew.timer
            - hostcheck-return.service
            - hostcheck-slot-accept.service
            - hostcheck-slot-deadline.timer
            - hostcheck-slot-give-up.service
            - hostcheck-slot-grace.timer
            - hostcheck-slot-start.service
            - hostcheck-snapshot.service
            - hostcheck-snapshot.timer
            - hostcheck-syslog.service
            - hostcheck-syslog.socket
            - hostcheck-time.service
            - hostcheck-unseal@.service
            - hostcheck-upload-last.service
            - hostcheck-upload.path
            - hostcheck-upload.service
            - strongroom-apparmor@.service
            - strongroom-data.service
            - strongroom-directories.service
            - strongroom-grow.service
            - strongroom-journal-size.service
            - strongroom-kernel-lock.service
            - strongroom-network-kernel.service
            - strongroom-open-early.service
            - strongroom-open@.service
            - strongroom-partitions.service
            - strongroom-recovery.service
            - strongroom-rotate.path
            - strongroom-rotate.service
            - strongroom-rotate.timer
            - strongroom-secrets@.service
            - strongroom-seed-move.service
            - strongroom-ship.service
            - strongroom-ship-audit.service
            # Base services.
            - acpid.path
            - acpid.service
            - acpid.socket
            - apparmor.service
            - ${distribution.chrony_unit}
            - nftables.service
            - systemd-networkd.service
            - systemd-networkd.socket
            - systemd-networkd-persistent-storage.service
            - systemd-networkd-wait-online.service
            - systemd-resolved.service
            # Core units of systemd.
            - init.scope
            - systemd-journald.service
            - systemd-journald.socket
            - systemd-journald-audit.socket
            - systemd-journald-dev-log.socket
            - systemd-journald@audit.service
            - systemd-journald@audit.socket
            - systemd-journald-sync@audit.service
            - systemd-journald-varlink@audit.socket
            - systemd-journal-flush.service
            - systemd-udevd.service
            - systemd-udevd-control.socket
            - systemd-udevd-kernel.socket
            - systemd-udev-load-credentials.service
            - systemd-udev-settle.service
            - systemd-udev-trigger.service
            # Run once at boot.
            - kmod-static-nodes.service
            - ldconfig.service
            - modprobe@.service
            - systemd-battery-check.service
            - systemd-boot-random-seed.service
            - systemd-cryptsetup@.service
            - systemd-firstboot.service
            - systemd-fsck-root.service
            - systemd-fsck@.service
            - systemd-fsckd.service
            - systemd-fsckd.socket
            - systemd-growfs-root.service
            - systemd-growfs@.service
            - systemd-hwdb-update.service
            - systemd-machine-id-commit.service
            - systemd-makefs@.service
            - systemd-modules-load.service
            - systemd-network-generator.service
            - systemd-random-seed.service
            - systemd-remount-fs.service
            - systemd-repart.service
            - strongroom-data-disk.service
            - strongroom-seed.service
            - systemd-sysctl.service
            - systemd-sysusers.service
            - systemd-tmpfiles-setup.service
            - systemd-tmpfiles-setup-dev.service
            - systemd-tmpfiles-setup-dev-early.service
            - systemd-update-done.service
            - systemd-update-utmp.service
            - systemd-update-utmp-runlevel.service
            - systemd-user-sessions.service
            - systemd-veritysetup@.service
            # With a TPM.
            - systemd-pcrextend@.service
            - systemd-pcrextend.socket
            - systemd-pcrfs-root.service
            - systemd-pcrfs@.service
            - systemd-pcrlock.socket
            - systemd-pcrlock@.service
            - systemd-pcrmachine.service
            - systemd-pcrphase.service
            - systemd-pcrphase-initrd.service
            - systemd-pcrphase-sysinit.service
            - systemd-tpm2-setup.service
            - systemd-tpm2-setup-early.service
            # With a radio kill switch, on real hardware.
            - systemd-rfkill.service
            - systemd-rfkill.socket
            # Maintenance.
            - fstrim.service
            - fstrim.timer
            - systemd-tmpfiles-clean.service
            - systemd-tmpfiles-clean.timer
            # Units of the distribution on an installed machine.
            - ${distribution.units}
            # Shutdown.
            - systemd-halt.service
            - systemd-poweroff.service
            - systemd-reboot.service

  - id: tenancy-processes-owned
    title: Every process belongs to a systemd service
    severity: must
    stage: boot
    guide: [B6]
    rationale: >
      A process outside of all services was started by a user, or has escaped from its service; the service's
      sandbox and resource limits do not apply to it. Kernel threads are ignored.
    fix: find out who started the process that the report names, then replace the node
    resources:
      - processes: {}

  - id: tenancy-sessions-none
    title: No user is logged in
    severity: must
    stage: boot
    guide: [B6, E1]
    rationale: All ways to log in are disabled, so a session shows that somebody has bypassed them.
    fix: end the session, find out how it was opened, then replace the node
    resources:
      - sessions: {}

  - id: tenancy-kernel-own
    title: The node is a machine with its own kernel and not a container
    severity: should
    stage: boot
    guide: [B6]
    rationale: >
      Bare metal isolates best, then a virtual machine. Containers share their host's kernel, so a single kernel
      vulnerability exposes them to each other. The report always shows which of these it is.
    fix: run the image on bare metal or as a virtual machine
    needs: kernel
    resources:
      - virtualization: {tier: machine}

  - id: tenancy-metal-real
    title: The node runs on bare metal
    severity: should
    stage: boot
    guide: [B6]
    rationale: >
      In a virtual machine the operator of the hypervisor can read all memory. The platform metal was chosen to
      exclude this.
    fix: run the image on bare metal, or bake it for the platform that it runs on
    when: {platform: metal}
    resources:
      - virtualization: {tier: metal}

  - id: tenancy-lab-only
    title: The lab's image runs in a container, which is no place for real secrets
    severity: must
    stage: boot
    guide: [B6]
    rationale: >
      An image of the platform container leaves the kernel unhardened, and has no AppArmor profiles. It must never
      serve on a machine, where it could be taken for a hardened node.
    fix: bake the image for the platform that it runs on
    when: {platform: container}
    resources:
      - virtualization: {tier: container}
