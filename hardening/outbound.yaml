family: outbound
parameters:
  - name: resolver_port
    type: port
    default: "9853"
    description: >
      The port on loopback to which the firewall redirects DNS queries, on nodes that allow outbound connections by name
      or port.
controls:
  - id: outbound-limited
    title: No outbound rule allows every address
    severity: should
    stage: boot
    guide: [B7, E11]
    rationale: >
      With 0.0.0.0/0 or ::/0 in firewall.egress, a compromised server can send its secrets anywhere. Rules with names
      work for cloud services, whose addresses change.
    fix: replace the network in firewall.egress of node.hcl with names and ports, or add a proxy block
    resources:
      - outbound: {require: limited}

  - id: outbound-resolver-running
    title: The resolver of the outbound filter runs if node.hcl needs it
    severity: should
    stage: run
    guide: [B7, E11]
    rationale: >
      Without the resolver, the addresses of allowed names expire, and every process can use DNS, NTP and the metadata
      service. The members still reach each other, so this control does not close the gate.
    fix: read the journal of hostcheck-outbound.service
    resources:
      - outbound: {require: resolver}

  - id: outbound-apparmor-enforced
    title: The AppArmor profile of the outbound filter's resolver is loaded in enforce mode
    severity: must
    stage: boot
    guide: [E4]
    refs: ["CIS 1.3.1"]
    rationale: >
      The resolver parses the answers of DNS servers and can change the firewall. It can read only the allowed names and
      the lists of DNS and time servers, and can neither write a file nor start a program.
    fix: ${layout.rebuild}; strongroom-apparmor@ loads the profiles at boot that were compiled when the image was baked
    when: {family: debian}
    resources:
      - apparmor_profile:
          name: hostcheck-outbound
          source: |
            # hostcheck outbound, which opens the firewall for allowed names. Its unit asks for this profile by name.
            profile hostcheck-outbound flags=(attach_disconnected) {
              capability net_admin,

              network inet stream,
              network inet dgram,
              network inet6 stream,
              network inet6 dgram,
              network unix stream,
              network unix dgram,
              network netlink raw,

              signal (receive) peer=unconfined,
              signal (send, receive) peer=hostcheck-outbound,
              ptrace (readby) peer=hostcheck,

              /usr/bin/hostcheck mr,
              /run/hostcheck/{chrony.conf,outbound.json} r,
              /etc/{chrony.conf,localtime,resolv.conf} r,
              /etc/chrony/{,**} r,
              /run/chrony-dhcp/{,*} r,
              /run/{NetworkManager,resolvconf,systemd/resolve}/*.conf r,
              /usr/share/zoneinfo/** r,
              /run/systemd/journal/{dev-log,socket,stdout} w,
              /dev/null rw,
              /dev/{random,urandom} r,

              # What Go asks about the machine.
              /proc/sys/{kernel/cap_last_cap,net/core/somaxconn} r,
              /proc/[0-9]*/{cgroup,limits,mountinfo,mounts,stat,status} r,
              ${apparmor.go}
            }
