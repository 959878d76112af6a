family: network
parameters:
  - name: api_port
    type: port
    default: "8200"
    https: true
    description: The port of the server's API. For port 443 the server gets the capability CAP_NET_BIND_SERVICE.
  - name: cluster_port
    type: port
    default: "8201"
    https: true
    description: >
      The port for traffic between the nodes of the cluster, as in cluster_addr of node.hcl. An existing cluster with
      its API on port 443 usually has 444.
  - name: member_port
    type: number
    default: "8220"
    least: 1024
    most: 65534
    description: >
      The port at which nodes join a member whose API requires client certificates or a proxy. Only such a member
      opens it, and it opens the next port on loopback.
  - name: network_timeout
    type: number
    default: "15"
    least: 1
    most: 30
    description: >
      The seconds for which hostcheck configure waits for all interfaces of the network block of node.hcl, after the
      boot has waited for the first one. It then reports what is missing, and continues.
  - name: agent_port
    type: port
    default: "9810"
    description: The port on which hostcheck serves metrics, its report and health checks.
  - name: exporter_ports
    type: port_list
    default: ""
    description: >
      The TCP ports on which additional services may listen, such as 9100 for a node exporter. Only firewall.monitoring of
      node.hcl can connect to them.
  - name: log_port
    type: number
    default: "19532"
    least: 1
    most: 65535
    description: >
      The port of the log receiver. Connections to firewall.log_receivers of node.hcl are allowed on this port
      only.
  - name: metadata_egress
    type: cidr_list
    default: 169.254.169.254
    within: [169.254.0.0/16, fe80::/10, fd00:ec2::254/128]
    description: >
      The addresses of the platform's metadata service, to which the node can connect on port 80 from the start of
      the boot; empty if there is none. On AWS with IPv6 add fd00:ec2::254.
controls:
  - id: network-default-deny
    title: The firewall drops all traffic that is not explicitly allowed
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 4.1"]
    rationale: >
      The default policy is drop, inbound and outbound, for IPv4 and IPv6. The check compares the nftables ruleset
      in the kernel, and not a file. The allowed peers are elements of nftables sets, filled from node.hcl;
      without node.hcl the sets are empty. The set left_out closes the Raft port to the members that a recovery has left out.
      The set api_peers equals cluster_peers, except that an uninitialised server admits only the cluster's own machines.
    fix: restart nftables.service and hostcheck-configure.service; no other program may change the nftables ruleset
    resources:
      - firewall:
          sets: [api_clients, public_api, cluster_peers, api_peers, monitoring, load_balancers, log_receivers, acme_servers, operators, egress, resolver, left_out]
          port_sets: [listener_ports]
          filter: {resolver_port: "${resolver_port}", metadata: ["${metadata_egress}"], record_refused: true}
          inbound:
            - {protocol: udp, source: 67, port: 68}
            - {protocol: udp, source: 547, port: 546}
            - {protocol: tcp, port: "${api_port}", peer: api_clients}
            - {protocol: tcp, port: "${api_port}", peer: public_api}
            - {protocol: tcp, port: "${api_port}", peer: load_balancers}
            - {protocol: tcp, port: "${api_port}", peer: api_peers}
            - {protocol: tcp, port: "${cluster_port}", peer: cluster_peers, except: left_out}
            - {protocol: tcp, port: "${member_port}", peer: api_peers}
            - {protocol: tcp, ports: listener_ports, peer: api_clients}
            - {protocol: tcp, ports: listener_ports, peer: load_balancers}
            - {protocol: tcp, port: "${agent_port}", peer: monitoring}
            - {protocol: tcp, port: "${agent_port}", peer: load_balancers}
            - {protocol: tcp, port: "${agent_port}", peer: cluster_peers}
            - {protocol: tcp, each_port: ["${exporter_ports}"], peer: monitoring}
            - {protocol: tcp, port: 80, peer: acme_servers}
            - {protocol: tcp, port: "${operator_port}", peer: operators}
          outbound:
            - {protocol: udp, source: 68, port: 67}
            - {protocol: udp, source: 546, port: 547}
            - {protocol: udp, port: 53, unrestricted: true}
            - {protocol: tcp, port: 53, unrestricted: true}
            - {protocol: udp, port: 123, unrestricted: true}
            - {protocol: tcp, port: 4460, unrestricted: true}
            - {protocol: tcp, port: 80, peers: ["${metadata_egress}"]}
            - {protocol: tcp, port: "${api_port}", peer: cluster_peers}
            - {protocol: tcp, port: "${cluster_port}", peer: cluster_peers}
            - {protocol: tcp, port: "${member_port}", peer: cluster_peers}
            - {protocol: tcp, port: "${agent_port}", peer: cluster_peers}
            - {protocol: tcp, port: "${log_port}", peer: log_receivers}
            - {peer: egress}
            # A redirected query still has its first interface, so the rule for loopback does not match it.
            - {protocol: udp, port: "${resolver_port}", peers: [127.0.0.1, "::1"]}
            - {protocol: tcp, port: "${resolver_port}", peers: [127.0.0.1, "::1"]}

  - id: network-listeners-exact
    title: Only the expected ports are open
    severity: must
    stage: boot
    guide: [B6, B7]
    rationale: >
      A single-tenant machine offers no other services. The list includes loopback addresses, because a helper
      process that listens there is another tenant too. A node with firewall.acme_servers in node.hcl may also
      listen on port 80: hostcheck does so while it orders a certificate. A node with an operator block may also
      listen on the port of the operator's API, and a node with strict egress on the port of its resolver. Each further
      listener in the server's configuration may be open at its own address, and so may its cluster port. The
      agent may receive UDP on 127.0.0.1 at the number of its own port, to relay the server's metrics to DogStatsD.
    fix: >
      find the service by the user ID in the report and remove it from the image; if your monitoring needs it, add
      exporter_ports = "PORT" to the template's parameters and bake again
    resources:
      - listener:
          allow: ["tcp/${api_port}", "tcp/${cluster_port}", "tcp/${agent_port}", udp/68, udp/546]
          allow_tcp: ["${exporter_ports}"]
          require: ["tcp/${api_port}", "tcp/${agent_port}"]
          config: ${server.config}
          allow_for:
            tcp/80: acme_servers
            "tcp/${operator_port}": operators
            "tcp/${resolver_port}": resolver
            "udp/${resolver_port}": resolver

  - id: ssh-absent
    title: No SSH server is installed
    severity: must
    stage: boot
    guide: [E1]
    rationale: >
      Operators use ${server.name}'s API and nothing else. The SSH server is not part of the image, and its unit
      names are masked so that a package cannot enable one unnoticed.
    fix: remove openssh-server from the packages
    resources:
      - absent: {path: /usr/sbin/sshd}
      - absent: {path: /etc/ssh/sshd_config}
      - absent: {path: /root/.ssh}
      - unit_state: {name: ssh.service, state: masked}
      - unit_state: {name: ssh.socket, state: masked}
      - unit_state: {name: sshd.service, state: masked}
      - when: {layout: installed}
        unit_state: {name: ssh@.service, state: masked}
      - when: {layout: installed}
        unit_state: {name: sshd@.service, state: masked}
      - when: {layout: installed}
        unit_state: {name: sshd.socket, state: masked}
      - when: {layout: installed}
        unit_state: {name: sshd-keygen@.service, state: masked}
      - when: {layout: installed}
        absent: {path: /etc/ssh/sshd_config.d}
      - when: {layout: installed}
        absent: {path: /etc/ssh/ssh_host_rsa_key}
      - when: {layout: installed}
        absent: {path: /etc/ssh/ssh_host_ecdsa_key}
      - when: {layout: installed}
        absent: {path: /etc/ssh/ssh_host_ed25519_key}

  - id: network-as-described
    title: The interfaces, addresses and routes are those that node.hcl or the platform describes
    severity: should
    stage: run
    guide: [B7]
    rationale: >
      An address or a route that is missing sends traffic through another network than the intended one, or nowhere.
      This control does not close the gate, because the node may still serve through its other interfaces.
    fix: >
      compare the network block with the ports that hostcheck-configure.service lists in its journal, and read the
      journal of systemd-networkd.service
    when: {layout: sealed}
    resources:
      - network_links: {state: configured}

  - id: network-links-up
    title: Every interface has a link, and no bond is degraded
    severity: should
    stage: run
    guide: [B7]
    rationale: >
      A bond hides the failure of one port, so without a report nobody repairs it before the other port fails too. A
      link that is down never stops the server.
    fix: check the cable and the switch port of the interface that the report names
    when: {layout: sealed}
    resources:
      - network_links: {state: connected}

  - id: network-forwarding-off
    title: IP forwarding is disabled
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: A node that forwards packets is a router, through which traffic can bypass the firewalls of its network.
    fix: ${layout.sysctl}
    resources:
      - sysctl: {name: net.ipv4.ip_forward, value: "0"}
      - interface_sysctl: {family: ipv4, name: forwarding, value: "0"}
      - interface_sysctl: {family: ipv6, name: forwarding, value: "0"}

  - id: network-redirects-refused
    title: ICMP redirects are not accepted
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: >
      By accepting a redirect, the node would send its traffic through a host that an attacker chooses. For IPv4
      it is enough that either "all" or the interface accepts redirects, so both must be 0.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv4, name: accept_redirects, value: "0"}
      - interface_sysctl: {family: ipv4, name: secure_redirects, value: "0"}
      - interface_sysctl: {family: ipv6, name: accept_redirects, value: "0"}

  - id: network-redirects-not-sent
    title: ICMP redirects are not sent
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: Only routers need to send redirects.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv4, name: send_redirects, value: "0"}

  - id: network-source-routes-refused
    title: Source-routed packets are not accepted
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: >
      With source routing a sender can choose the path of its packets and of the responses, and bypass the
      addresses in the firewall's sets.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv4, name: accept_source_route, value: "0"}
      - interface_sysctl: {family: ipv6, name: accept_source_route, value: "0"}

  - id: network-source-addresses-verified
    title: Reverse path filtering is enabled in strict mode
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: >
      The firewall allows traffic by source address, so packets with a forged one must be dropped. Strict mode (1)
      is used instead of loose mode (2), because a node has one route to each network. The higher value of "all"
      and the interface applies, so neither may be 2.
    fix: >
      ${layout.sysctl}; a node with two interfaces in one network needs routes that
      distinguish them
    resources:
      - interface_sysctl: {family: ipv4, name: rp_filter, value: "1"}

  - id: network-martians-logged
    title: Packets with impossible source addresses (martians) are logged
    severity: should
    stage: boot
    guide: [B7, B11]
    refs: ["CIS 3.3"]
    rationale: They indicate a misconfigured network or an attack. The kernel limits the rate of these messages.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv4, name: log_martians, value: "1"}

  - id: network-loopback-closed
    title: Loopback addresses cannot be reached from the network
    severity: must
    stage: boot
    guide: [B7]
    rationale: Services that listen on 127.0.0.1 rely on being reachable from the node only.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv4, name: route_localnet, value: "0"}
      - interface_sysctl: {family: ipv4, name: accept_local, value: "0"}

  - id: network-neighbours-answered-strictly
    title: ARP replies are restricted to the interface that has the address
    severity: should
    stage: boot
    guide: [B7]
    rationale: >
      By default Linux replies on every interface for all of its addresses. This reveals its addresses in other
      networks, and traffic for one interface can arrive on another.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv4, name: arp_ignore, value: "1"}
      - interface_sysctl: {family: ipv4, name: arp_announce, value: "2"}
      - interface_sysctl: {family: ipv4, name: proxy_arp, value: "0"}
      - interface_sysctl: {family: ipv6, name: proxy_ndp, value: "0"}

  - id: network-kernel-hears-no-routers
    title: IPv6 router advertisements are not accepted by the kernel
    severity: should
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: >
      systemd-networkd handles router advertisements for the interfaces that it manages, in a sandbox and as
      configured in the .network file. Other interfaces must ignore them.
    fix: ${layout.sysctl}
    resources:
      - interface_sysctl: {family: ipv6, name: accept_ra, value: "0"}

  - id: network-ports-privileged
    title: Ports below 1024 are privileged
    severity: should
    stage: boot
    guide: [B6]
    rationale: A compromised service account cannot impersonate a system service of the node.
    fix: ${layout.sysctl}
    resources:
      - sysctl: {name: net.ipv4.ip_unprivileged_port_start, value: "1024"}

  - id: network-syn-floods-survived
    title: TCP SYN cookies are enabled
    severity: must
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: >
      With SYN cookies the kernel keeps no state for unanswered connection requests, so that a SYN flood does not
      make the API unavailable.
    fix: ${layout.sysctl}
    resources:
      - sysctl: {name: net.ipv4.tcp_syncookies, value: "1"}

  - id: network-stack-hardened
    title: ICMP broadcasts and bogus ICMP errors are ignored, and TIME-WAIT is protected (RFC 1337)
    severity: should
    stage: boot
    guide: [B7]
    refs: ["CIS 3.3"]
    rationale: >
      Replies to a broadcast ping flood the forged sender; routers that respond to broadcasts with invalid errors
      fill the log; and a reset that ends TIME-WAIT early lets old segments into a new connection.
    fix: ${layout.sysctl}
    resources:
      - sysctl: {name: net.ipv4.icmp_echo_ignore_broadcasts, value: "1"}
      - sysctl: {name: net.ipv4.icmp_ignore_bogus_error_responses, value: "1"}
      - sysctl: {name: net.ipv4.tcp_rfc1337, value: "1"}

  - id: network-legacy-firewall-empty
    title: The legacy packet filters (iptables, arptables, ebtables) have no rules
    severity: must
    stage: boot
    guide: [B7]
    rationale: >
      iptables-legacy, ip6tables, arptables and ebtables use tables of their own. These also filter packets, but
      do not appear in the nftables ruleset.
    fix: remove iptables from the packages and find what has loaded the table
    resources:
      - kernel_fact: {path: /proc/net/ip_tables_names, empty: true, optional: true}
      - kernel_fact: {path: /proc/net/ip6_tables_names, empty: true, optional: true}
      - kernel_fact: {path: /proc/net/arp_tables_names, empty: true, optional: true}
      - kernel_module: {name: ebtables, state: blocked}
      - kernel_module: {name: arp_tables, state: blocked}
      - kernel_module: {name: ip6_tables, state: blocked}

  - id: network-protocols-blocked
    title: Kernel modules for unused network protocols cannot be loaded
    severity: should
    stage: boot
    guide: [B6]
    refs: ["CIS 3.2"]
    rationale: >
      Vulnerabilities that can be exploited over the network are often found in the code of rarely used protocols.
    fix: find what loads the module, remove it, and reboot the node
    resources:
      - kernel_module: {name: dccp, state: blocked}
      - kernel_module: {name: sctp, state: blocked}
      - kernel_module: {name: rds, state: blocked}
      - kernel_module: {name: tipc, state: blocked}

  - id: name-resolution-quiet
    title: LLMNR, multicast DNS and the local DNS stub are disabled
    severity: must
    stage: boot
    guide: [B6]
    rationale: >
      With LLMNR and multicast DNS any host on the local network can answer queries. The stub listener of
      systemd-resolved is not needed on a single-tenant machine.
    fix: remove other files in resolved.conf.d
    when: {distribution: [debian/trixie, debian/bookworm, ubuntu/resolute, ubuntu/noble, amazon/2023]}
    resources:
      - file:
          path: /usr/lib/systemd/resolved.conf.d/99-strongroom.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            [Resolve]
            DNSStubListener=no
            LLMNR=no
            MulticastDNS=no
      - file: {path: /etc/resolv.conf, target: ../run/systemd/resolve/resolv.conf}

  - id: name-resolution-plain
    title: NetworkManager uses only the configured DNS servers
    severity: must
    stage: boot
    guide: [B6]
    rationale: >
      RHEL has no systemd-networkd, so NetworkManager configures the network and writes resolv.conf. LLMNR and
      multicast DNS, with which any host on the local network can answer queries, are off, and so is its
      connectivity check, which would contact a server on the Internet.
    fix: remove other files in NetworkManager's conf.d that override these settings
    when: {distribution: [rhel/10, rhel/9]}
    resources:
      - file:
          path: /etc/NetworkManager/conf.d/99-strongroom.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            [main]
            dns=default
            [connection]
            connection.llmnr=0
            connection.mdns=0
            [connectivity]
            enabled=false
      - unit_state: {name: systemd-resolved.service, state: masked}
      - unit_state: {name: avahi-daemon.service, state: masked}
      - unit_state: {name: avahi-daemon.socket, state: masked}

  - id: loopback-names-local
    title: The name localhost is resolved by /etc/hosts
    severity: should
    stage: boot
    guide: [B7]
    rationale: >
      Without the file, queries for localhost go to the DNS servers of the network, which could return any
      address.
    fix: ${layout.rebuild}
    resources:
      - file:
          path: /etc/hosts
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            127.0.0.1 localhost
            ::1 localhost ip6-localhost ip6-loopback

  - id: services-without-network
    title: Services that need no network have no network access
    severity: should
    stage: boot
    guide: [B7, E2]
    rationale: >
      IPAddressDeny=any is a second layer in addition to the firewall. The kernel drops all IP traffic of these
      control groups, whatever the nftables ruleset allows.
    fix: remove the drop-in that overrides IPAddressDeny=
    resources:
      - unit_property: {unit: acpid.service, name: network, section: Service, properties: {IPAddressDeny: any}}
      - unit_property: {unit: systemd-journald.service, name: network, section: Service, properties: {IPAddressDeny: any}}
      - unit_property: {unit: systemd-udevd.service, name: network, section: Service, properties: {IPAddressDeny: any}}
      - unit_property: {unit: strongroom-kernel-lock.service, name: network, section: Service, properties: {IPAddressDeny: any}}
