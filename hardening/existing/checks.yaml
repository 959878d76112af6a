# The checks that `hostcheck verify` runs on a host that Strongroom did not bake, in the order of the guide. Their code
# is in internal/catalogue/unmanaged. A check that means the same as a control of baked hosts has its id.
checks:
  - id: server-found
    title: This host runs one Vault or OpenBao server
    severity: must
    guide: [B6]
    rationale: >-
      Most recommendations can only be checked on a running server. A second server is another workload.

  - id: vault-service-account
    title: The server runs as a dedicated unprivileged account
    severity: must
    guide: [B1]
    rationale: >-
      An attacker who controls the server's process has the rights of its account.

  - id: vault-config-immutable
    title: Only root can change the server's program, scripts, unit and configuration
    severity: must
    guide: [B2]
    rationale: >-
      An attacker who controls the server, or another account that can change these files, could otherwise replace
      them and stay. The vendors' packages make the server's account the owner of the configuration. The server may
      own its certificates.

  - id: tls-plaintext-refused
    title: All listeners require TLS
    severity: must
    guide: [B3]
    rationale: >-
      Without TLS, tokens can be read on the network. This also applies between a load balancer and the server.

  - id: tls-certificate-valid
    title: The server's certificate is valid and names a host
    severity: must
    guide: [B3]
    rationale: >-
      With an expired certificate, or one without names as in the vendors' packages, clients can only connect if they
      skip verification.

  - id: vault-seal-authenticated
    title: Connections to the storage and the seal use TLS with verification
    severity: must
    guide: [B3, B15]
    rationale: >-
      An attacker on the network could otherwise read the credentials of these connections, or change the data.

  - id: tls-headers-strict
    title: The web interface sends Strict-Transport-Security
    severity: should
    guide: [B3]
    rationale: >-
      Browsers then never try an unencrypted connection first.

  - id: memory-swap-off
    title: The server's memory cannot be swapped to a readable disk
    severity: must
    guide: [B4]
    rationale: >-
      Swapped pages can be read from the disk even after the server is sealed. No swap, locked memory,
      MemorySwapMax=0, encrypted swap and zram all prevent this.

  - id: memory-core-dumps-off
    title: Core dumps of the server are disabled
    severity: must
    guide: [B5]
    rationale: >-
      A core dump contains the server's keys in plaintext. If core_pattern is a pipe, the kernel ignores the limit of
      the process. Debian's systemd-coredump ignores it too.

  - id: memory-crash-kernel-absent
    title: Kernel crash dumps are disabled
    severity: should
    guide: [B5]
    rationale: >-
      kdump saves the memory of all processes after a kernel panic.

  - id: tenancy-units-known
    title: The server is the only workload of this host
    severity: must
    guide: [B6]
    rationale: >-
      Every other program adds to the attack surface. Services of the system, and agents for monitoring and logs, are
      accepted.

  - id: network-default-deny
    title: Inbound connections are denied by default
    severity: must
    guide: [B7]
    rationale: >-
      A service that is started by mistake stays unreachable, also from the host's own networks and in a container.
      The loaded rules are evaluated, whichever program wrote them: nft, iptables, ufw or firewalld.

  - id: firewall-outbound
    title: Outbound connections are denied by default
    severity: should
    guide: [B7]
    rationale: >-
      This limits where a compromised server can send secrets.

  - id: api-root-tokens-none
    title: No root token exists
    severity: must
    guide: [B8]
    rationale: >-
      A root token has all rights and does not expire. It is meant for the initial setup and for emergencies.

  - id: api-user-lockout-effective
    title: User lockout is enabled
    severity: must
    guide: [B9]
    rationale: >-
      It limits password guessing, and is on by default.

  - id: api-audit-devices-two
    title: Two audit devices are enabled
    severity: must
    guide: [B10]
    rationale: >-
      Without audit devices, access to secrets cannot be traced. With a single one, the server stops responding when
      that device fails.

  - id: logs-shipped
    title: Logs are rotated and sent to another system
    severity: should
    guide: [B11]
    rationale: >-
      A full disk stops the server, and an attacker can change logs that are only on this host.

  - id: shell-history-absent
    title: Shell histories and home directories contain no secrets of the server
    severity: must
    guide: [B12, B21]
    rationale: >-
      Anyone who can read the file or its backup has the tokens and secrets that were typed. The CLI also stores the
      token of a login in ~/.vault-token.

  - id: server-supported
    title: The server's release line still receives fixes
    severity: must
    guide: [B13]
    rationale: >-
      Vulnerabilities that are found after the end of a release line are not fixed in it.

  - id: updates-active
    title: Installed updates and changes to the configuration are active
    severity: should
    guide: [B13]
    rationale: >-
      A process keeps running the old code, with its vulnerabilities, until it is restarted. The other checks read the
      files on disk, so they describe the running server only if it was started after the last change.

  - id: clock-synchronised
    title: The system clock is synchronised
    severity: must
    guide: [B14]
    rationale: >-
      Tokens, leases and certificates expire by the clock, and the clocks of a cluster must agree.

  - id: storage-closed
    title: Other accounts cannot read or replace the storage directory
    severity: must
    guide: [B15]
    rationale: >-
      The data are encrypted, but their structure and size are not.

  - id: vault-config-secretless
    title: The configuration contains no plaintext secrets
    severity: must
    guide: [B16]
    rationale: >-
      Anyone who can read the file, its backup or a bug report has the credentials of the seal or the storage.

  - id: unseal-keys-absent
    title: No file contains unseal keys, recovery keys or a root token
    severity: must
    guide: [B16]
    rationale: >-
      Keys that are stored beside the data undo its encryption, for anyone who gets the disk or a backup. A root token
      bypasses every policy.

  - id: tls-versions-new
    title: Old TLS versions and weak cipher suites are disabled
    severity: must
    guide: [B17]
    rationale: >-
      TLS 1.0 and 1.1 are broken. Without forward secrecy, recorded connections can be decrypted later with the
      server's key.

  - id: plugin-directory-protected
    title: Only root can install plugins
    severity: must
    guide: [B18]
    rationale: >-
      A plugin runs with all rights of the server.

  - id: vault-config-single
    title: Each setting is configured in one place
    severity: must
    guide: [B19]
    rationale: >-
      The server merges the files of a directory in an undefined order, so that a restart can change which value
      applies. Environment variables override settings that the file still shows. Several files are fine as long as
      they do not give one setting different values.

  - id: secret-files-closed
    title: Other accounts cannot read or replace the server's keys, credentials and audit logs
    severity: must
    guide: [B20]
    rationale: >-
      With the private key, another process can impersonate the server. Environment files often contain the
      credentials of the seal, and audit logs show who uses which secret. The account of a program that sends the logs
      may read them.

  - id: process-secrets-absent
    title: No token or unseal key is on a command line
    severity: must
    guide: [B21]
    rationale: >-
      Every account can read the command lines of all processes.

  - id: vault-leases-bounded
    title: The lease TTLs that mounts inherit are at most 768h
    severity: should
    guide: [B23]
    rationale: >-
      A leaked token can be used until it expires. Roles and mounts should set much shorter TTLs than the server's
      default of 768h. A mount can also be tuned to longer ones, which this check does not see.

  - id: ssh-absent
    title: The host has no SSH server or other remote shell
    severity: should
    guide: [E1]
    rationale: >-
      The guide recommends to operate the server through its API only. While SSH is available, its settings are
      checked too.

  - id: ssh-hardened
    title: SSH accepts only public keys, and not for root
    severity: must
    guide: [E1]
    rationale: >-
      Passwords can be guessed, and a login as root cannot be attributed to a person.

  - id: vault-privileges-confined
    title: The systemd unit sandboxes the server
    severity: should
    guide: [E2]
    rationale: >-
      This limits what a compromised server can do: write to system directories, read home directories, use devices,
      gain privileges.

  - id: vault-apparmor-confined
    title: AppArmor or SELinux confines the server
    severity: should
    guide: [E4]
    rationale: >-
      Mandatory access control applies whatever the permissions of a file are, and to root too.

  - id: server-files-limit
    title: The limit of open files is high enough, but not unlimited
    severity: should
    guide: [E5]
    rationale: >-
      Each connection needs a file descriptor: with a limit of 1024, a busy server rejects clients.

  - id: memory-lock-decided
    title: disable_mlock is set deliberately, and memory locking works if it is on
    severity: should
    guide: [E6, E7]
    rationale: >-
      For integrated storage the guide recommends disable_mlock = true and no swap, for other storage locked memory.

  - id: data-partitions-own
    title: The storage directory is on its own partition
    severity: should
    guide: [E8]
    rationale: >-
      Logs that fill the disk then do not stop the server, and its data cannot fill the system's partition.

  - id: vault-templates-strict
    title: Slashes are denied in templated policy paths
    severity: should
    guide: [E12]
    rationale: >-
      Otherwise an identity with a slash in its name can match another path than its own (CVE-2026-5006). Vault
      ignores the setting before 2.0.4 (Enterprise: 1.21.9, 1.20.14 and 1.19.20), and OpenBao allows slashes before
      2.6.

  # These recommendations concern people and other machines, so a host cannot show whether they are followed.
  - id: users-offboarded
    title: Off-boarded users lose their access
    severity: should
    guide: [B22]
    rationale: This cannot be verified on a host.
    procedure: >-
      when somebody leaves: remove the group memberships, revoke the leases, delete the entity; the evidence is in the
      audit log

  - id: policies-minimal
    title: Policies follow the principle of least privilege
    severity: should
    guide: [B24]
    rationale: This cannot be verified on a host.
    procedure: >-
      review the policies: few wildcards, and no more than each client needs

  - id: upgrades-immutable
    title: Nodes are replaced instead of changed
    severity: should
    guide: [E3]
    rationale: This cannot be verified on a host.
    procedure: >-
      replace a node by a new machine instead of changing it; imagebuild bakes images for that

  - id: administration-namespaced
    title: Daily administration uses a namespace below the root namespace
    severity: should
    guide: [E9]
    rationale: This cannot be verified on a host.
    procedure: >-
      with Vault Enterprise, or OpenBao 2.3 and later, work in a namespace below the root one

  - id: proxies-considered
    title: Reverse and outbound proxies are used where they are needed
    severity: should
    guide: [E10, E11]
    rationale: This cannot be verified on a host.
    procedure: >-
      a server that cannot be upgraded belongs behind an authenticating proxy, and outbound traffic through one that
      restricts and logs it
