family: watchdog
parameters:
  - name: watchdog_timeout
    type: duration
    default: 2m
    description: >
      How long the kernel or systemd may hang before the machine's hardware watchdog resets it.
controls:
  - id: watchdog-configured
    title: The hardware watchdog is used if the machine has one
    severity: must
    stage: boot
    guide: [E3]
    rationale: >
      Nobody can log in to a node that hangs. After a reset it passes the gate again and returns to its cluster, and an
      image on trial falls back to the previous one. A machine without a watchdog ignores the setting.
    fix: replace the node with a newly baked image
    when: {layout: immutable}
    needs: firmware
    resources:
      - file:
          path: /usr/lib/systemd/system.conf.d/50-strongroom-watchdog.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            [Manager]
            RuntimeWatchdogSec=${watchdog_timeout}

  - id: watchdog-running
    title: The hardware watchdog is running
    severity: should
    stage: run
    guide: [E3]
    rationale: Without a watchdog, a physical machine that hangs stays down until somebody resets it.
    fix: enable the watchdog in the firmware, where it may be called TCO timer, WDAT or OS watchdog
    when: {layout: immutable, platform: metal}
    resources:
      - kernel_fact: {path: /sys/class/watchdog/watchdog0/state, is: active}
