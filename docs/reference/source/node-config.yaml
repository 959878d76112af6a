# The meanings of the keys in ../node-config.md. Types, ranges and defaults come from the code.
# The name of a table is a regular expression for the paths of the blocks that it describes.

node:
  api_addr: The URL of this node or its load balancer. Its host must not be a loopback address.
  cluster_addr: The URL for other members, with the image's `cluster_port` (8201).
  virtual_ips: Addresses of a load balancer that forwards packets unchanged.
  memory_lock: '`"on"` or `"off"`. It only asserts how the image was baked.'
  on_drift: '`stop` stops the server when a `must` control fails, if the quorum allows it.'
  moved_from: The machine that a [moved disk](#node-id) came from.
  cluster: "[The cluster's name](#cluster)"
  group: "[Defaults for a cloud's scaling group](#group)"
  firewall: "[Allowed connections](#firewall)"
  proxy: "[Outbound proxy](#proxy)"
  network: "[Interfaces, DNS and time](#network)"
  join: "[Finding the cluster](#join)"
  raft: "[Raft](#raft)"
  server: "[The server's settings](server-settings.md)"
  seal: "[Unsealing](#seal)"
  license: "[Vault Enterprise](#license)"
  tls: "[The node's certificate](#tls)"
  client_listener: "[Listener for clients](#client_listener)"
  auth: "[The agent's login](#auth)"
  telemetry: "[Metrics](#telemetry)"
  audit: "[Audit devices](#audit)"
  logs: "[Log shipping](#logs)"
  operator: "[The operator's API](#operator)"
  recovery: "[The disk's recovery key](#recovery)"
  snapshot: "[Backups](#snapshot)"
  retire: "[Leaving the cluster](#retire)"
  bootstrap: "[Initialising a cluster](#bootstrap)"

node cluster:
  name: Up to 64 letters, digits, dots, dashes and underscores, with a letter or digit at each end.

node group( .*)?:
  subnets: The networks of the nodes.
  region: For `aws`.
  project: For `gcp`.
  resource_group: For `azure`, as are the remaining keys. It contains the scale set.
  vault_name: The key vault.
  client_id: A managed identity.

node firewall:
  api_clients: Who may reach the server's listeners.
  cluster_peers: The other members.
  peer_networks: Networks in which further members may appear. They count as `cluster_peers` once the node is a member.
  monitoring: Who may reach the agent's port (9810).
  load_balancers: Who may reach the listeners and the agent's port.
  log_receivers: Where the journal may be sent.
  acme_servers: Who may reach port 80 during an ACME order.
  egress: >-
    Allowed destinations: addresses, or a name or address with a port. DHCP, DNS, NTP and the metadata service need no entry.
  public_api: Every address may reach the API.
  hide_uninitialised: Only the cluster's machines and its operators reach an uninitialised server. If you write `true`, it also refuses the operators, and requires `join`.
  strict_egress: Egress is strict even without a proxy or an entry with a port.

node proxy:
  url: The proxy's `http` URL.
  credentials: A reference to `USER:PASSWORD`.
  no_proxy: >-
    Networks and domains that bypass the proxy. `.example.net` matches only subdomains, and a network only URLs with an address.

node network( nameservers)?:
  hostname: The kernel's host name.
  ntp_servers: Time servers, which replace the image's `ntp_source`.
  nts_servers: Time servers with Network Time Security. The image must trust their certificates.
  ethernet: A physical port.
  bond: A bond of ports.
  vlan: A tagged interface.
  nameservers: Contains the next two keys.
  addresses: Up to three DNS servers, which replace the announced ones.
  search: Search domains.

node network (ethernet|bond|vlan):
  addresses: Static addresses with their prefix lengths.
  dhcp4: Use DHCP for IPv4.
  dhcp6: Use DHCPv6 and router advertisements.
  accept_ra: Accept router advertisements.
  mtu: A bond's ports and a VLAN inherit it.
  optional: The boot does not wait for the link, and its absence is not reported.
  route: A static route.

node network ethernet( match)?:
  match: Selects the port by the next two keys instead of the label.
  macaddress: The permanent MAC address.
  name: The name, without wildcards.

node network bond:
  interfaces: Labels of `ethernet` blocks, or names of ports.
  mode: '`802.3ad` (LACP) or `active-backup`.'
  primary: The preferred port for `active-backup`.
  lacp_rate: The default is `slow`.
  transmit_hash_policy: The default is `layer2`.
  macaddress: >-
    The default is the address in `match` of the primary or first port. Without one, a node that is known by its MAC addresses
    takes that port's, and others derive one.

node network vlan:
  id: The tag.
  link: The label of an `ethernet` or `bond`.
  macaddress: The default is the parent's.

node network .* route:
  to: A network, or `default`.
  via: The gateway, if any.
  metric: The lowest wins. Routes to one network need different metrics.
  on_link: The gateway is on the link, but outside its networks.

node join:
  leader: A known member.
  auto_join: A [go-discover](https://github.com/hashicorp/go-discover) string for `aws`, `gce` or `azure`, without credentials.
  srv: The name of the members' SRV records.
  port: The API port for `auto_join`. The default is 443 if that is the image's `api_port`.
  server_name: The name in the certificates of discovered members, instead of their address.
  scheme: As in `retry_join`.
  tolerate: The node joins and is ready despite these [obstacles to becoming active](../concepts/cluster.md#a-node-that-could-not-become-active).

node join leader:
  address: The member's API URL.
  server_name: The name in its certificate, instead of its host.
  ca: A reference to its CA, instead of the cluster's.

node raft:
  performance_multiplier: Stretches Raft's timeouts. The servers' own default is 5.
  standby_reads: >-
    Standbys of OpenBao 2.5 and later answer reads. They may miss the latest write, and accept revoked tokens while they are
    cut off. On Vault, the key is an error.

node seal .*:
  disabled: Marks the old seal while you [change the seal](../operate/seals.md#change-the-seal).

node seal transit:
  address: The other server's URL.
  key_name: The transit key.
  token: A reference to a periodic orphan token with `update` on `MOUNT/encrypt/KEY` and `MOUNT/decrypt/KEY`.
  disable_renewal: The token is not renewed.
  mount_path: The engine's path.
  namespace: Its namespace.
  key_id_prefix: A prefix for stored key ids.
  server_name: The name in the server's certificate.
  ca: A reference to its CA.
  client_cert: A reference to a client certificate.
  client_key: A reference to its key.

node seal awskms:
  kms_key_id: The key's id, ARN or alias.
  region: Its region.
  endpoint: Another API URL.
  role_arn: A role to assume.
  role_session_name: Its session name.
  access_key: A reference to an access key id.
  secret_key: A reference to its secret.
  session_token: A reference to a session token.

node seal gcpckms:
  project: The project.
  region: The location.
  key_ring: The key ring.
  crypto_key: The key.
  credentials: A reference to a service account's file.

node seal azurekeyvault:
  tenant_id: The tenant.
  vault_name: The key vault.
  key_name: The key.
  environment: The default is the public cloud.
  resource: A DNS suffix, such as `managedhsm.azure.net`.
  client_id: A managed identity or an application.
  client_secret: A reference to the application's secret.

node seal ocikms:
  key_id: The key's OCID.
  crypto_endpoint: The URL for encryption.
  management_endpoint: The URL for key management.

node seal pkcs11:
  pin: A reference to the PIN.
  slot: Decimal or hexadecimal. Set it or `token_label`.
  token_label: The token's label.
  key_label: Set it or `key_id`.
  key_id: Hexadecimal.
  lib: It must equal the image's `pkcs11_library`.
  mechanism: A number. OpenBao accepts only `AES_GCM` and `RSA_PKCS_OAEP`, also by name.
  rsa_oaep_hash: The default is `sha256`.
  disable_software_encryption: OpenBao only. The HSM performs RSA encryption.
  default_key_label: The key for unlabelled values.
  hmac_key_label: The HMAC key's label.
  hmac_key_id: Its hexadecimal id.
  default_hmac_key_label: The HMAC key for unlabelled values.
  hmac_mechanism: A number.
  generate_key: Creates missing keys, which cannot be exported.
  force_rw_session: Opens read-write sessions.
  rsa_encrypt_local: The server performs RSA encryption.
  max_parallel: Concurrent requests, 1 by default.

node seal kmip:
  endpoint: The key server's `HOST:PORT`.
  kms_key_id: An AES key, or a private RSA key.
  client_cert: A reference to the client certificate.
  client_key: A reference to its key.
  ca_cert: A reference to the server's CA, instead of the image's CAs.
  server_name: The name in its certificate, instead of its host.
  encrypt_alg: The default is `AES_GCM`.
  timeout: Seconds for each operation, 10 by default.
  tls12_ciphers: Comma-separated suites, instead of Go's defaults.

node seal static:
  current_key: A reference to 32 bytes, raw, hexadecimal or base64.
  current_key_id: A new name for each key.
  previous_key: A reference to the key before a rotation.
  previous_key_id: Its name.

node license:
  key: A reference to the licence, the same on all nodes.
  edition: The edition of a licence from IBM Passport Advantage, such as `"standard"`.
  add_ons: Its add-ons, such as `"kmip"`.

node tls( fallback)?:
  cert: A reference to the certificate and its intermediates.
  key: A reference to its key.
  ca: A reference to the cluster's CAs.
  client_cert: A reference to a client certificate, for members that refuse `cert`.
  client_key: A reference to its key.
  issuer: Replaces `cert` and `key`.
  fallback: Contains the `cert` and `key` to use while the issuer has supplied no valid certificate.

node tls issuer:
  names: Further names and addresses.

node tls issuer cluster:
  ttl: The lifetime after a renewal, instead of the role's.
  mount: The PKI engine.
  role: For another mount or role, add a policy that may sign there to the login role `strongroom-certificate`.

node tls issuer vault:
  address: The issuer's URL. This cluster's own requires `fallback`.
  role: The PKI role.
  mount: The PKI engine.
  namespace: The namespace of engine and login.
  ttl: The lifetime, instead of the role's.
  auth: The login.

node tls issuer vault auth aws:
  role: A role of type `iam`.
  mount: The auth method.
  region: As in its `sts_endpoint`.
  header_value: Its `iam_server_id_header_value`.

node tls issuer vault auth gcp:
  role: A role of type `gce`.
  mount: The auth method. For `jwt`, the audience is `ADDRESS/vault/ROLE`.

node tls issuer vault auth azure:
  role: The login role.
  mount: The auth method. For `jwt`, the audience is `resource`.
  resource: As in its configuration.
  client_id: A managed identity.

node (tls issuer|client_listener) acme:
  directory: An https URL, such as `https://HOST:8200/v1/pki/acme/directory`.
  contact: E-mail addresses.
  eab_key_id: A reference to the id of an external account binding.
  eab_key: A reference to its key, in base64url.
  account_key: A reference to an ECDSA or RSA key in PEM for one shared account. `client_listener` requires it.

node client_listener:
  names: The names and addresses that the certificate must cover.
  port: The listener's port.
  ca: A reference to the root CA, and to the CA of the ACME API.
  cert: A reference to the certificate and its intermediates.
  key: A reference to its key.
  acme: Replaces `cert` and `key` with [ACME](#a-certificate-by-acme).

node auth:
  mount: The auth method.
  role: The login role.

node telemetry:
  statsd_address: A StatsD server's `HOST:PORT` (UDP).
  dogstatsd_addr: The same for DogStatsD.
  dogstatsd_tags: Tags, such as `"env:prod"`.
  metrics_prefix: Replaces the server's prefix, and precedes `hostcheck` in StatsD.
  disable_hostname: Omits the host name from the agent's StatsD metrics. They [name the node](metrics.md#pushed-metrics) in any case.
  basic_auth: >-
    `{ USER = "HASH" }` lets these users read the metrics, report and attestation. Use a hash from `htpasswd -nB USER`, or a reference to it.
  client_ca: A reference to a CA whose clients may read those endpoints. With `basic_auth`, they need a password too.
  otlp_endpoint: An OpenTelemetry collector's https URL, without a path, for metrics and journal.
  otlp_ca: A reference to its CA, instead of the cluster's.

node audit( .*)?:
  name: The device's path, by default its type. It may contain lower-case letters, digits, dashes and underscores.
  format: OpenBao 2.5 and later support only `json`.
  hmac_accessor: Hashes token accessors. It is on by default.
  elide_list_responses: Logs only the number of listed keys.
  facility: For `syslog`, the facility.
  address: For `socket`, the receiver's `HOST:PORT`.
  socket_type: With `udp`, entries can be lost unnoticed.
  write_timeout: For `socket`, two seconds by default.

node logs:
  receiver: The https URL of systemd-journal-remote, with the image's `log_port` (19532).
  ca: A reference to its CA, instead of the cluster's.

node operator:
  clients: Who may reach the image's `operator_port` (9811).
  ca: A reference to the operators' CAs. The cluster's CA and its issuer are refused.
  revoked: Hexadecimal serial numbers of refused certificates and intermediate CAs.

node recovery:
  recipients: Public [age](https://age-encryption.org) keys. Each can decrypt alone.
  deliver_to: >-
    `"node"` is the unencrypted `/var/lib/hostcheck/recovery`. `"https://HOST/PATH/"` must accept PUT and GET of
    `NODE-ID.KEY-ID.age`.

node snapshot:
  recipients: Public age keys. Each can decrypt alone.
  every: The interval between backups.
  keep_for: The age at which backups are deleted.
  keep_audit_for: How long the pieces of the [audit log](../operate/logs.md#retention) are kept.
  keep_least: This many verified backups are always kept.
  keep_most: The maximum number, unlimited by default.
  role: The login role, with an `auth` block.
  token: A reference to the token, without an `auth` block.
  sink: A backup store.

node snapshot sink file:
  directory: This directory or one below it. Mount a volume there, at most one level down.
  make_room: Deletes backups early when the disk is nearly full. It is on by default.

node .* (s3|gcs|azblob):
  prefix: A prefix for object names, ending with a slash.
  endpoint: Another https URL.
  ca_pem: The store's private CA, in PEM.
  bucket: For `s3` and `gcs`.
  region: For `s3`, as are the next five keys.
  path_style: Puts the bucket in the URL's path. It is on by default if `endpoint` is set.
  storage_class: The backups' storage class.
  access_key: A reference to an access key id.
  secret_key: A reference to its secret.
  session_token: A reference to a session token.
  account: For `azblob`, as are the remaining keys.
  container: The container.
  endpoint_suffix: The alternatives are `blob.core.usgovcloudapi.net` and `blob.core.chinacloudapi.cn`.
  client_id: A managed identity.

node retire aws:
  group: The Auto Scaling group. By default, the node finds its own group with `ec2:DescribeInstances`.
  hook: Its termination lifecycle hook.
  launch_hook: Its launch lifecycle hook, which the node completes once it is a verified voter. The group may have none.
  endpoint: Another https URL.

node retire gcp:
  endpoint: Another https URL.

node bootstrap:
  here: This node initialises the cluster. Set it on one node only.
  host: The node with this host in its `cluster_addr` initialises the cluster. It must be one of the leaders in `join`.
  lock: A directory below `/var/lib/hostcheck/bootstrap` on a shared volume.
  lock_store: An object store for the lock, with the keys of a [backup store](#snapshot).
  threshold: >-
    The number of shares required, at least 2 if there are several. The default is the majority. With fewer than three shares you
    must state it, because one lost key then loses all data.
  nodes: The DNS names in the nodes' certificates, each with at most one `*`.
  keep_on_node: Secrets that have a sink also wait on the node. It has no effect without `operator`, or with `pgp`.
  replaces: >-
    Ids of earlier clusters of this name, or `"unknown"`. Their backups, or this node's past membership, then do not prevent a
    new cluster.
  share: A key holder, up to 20.
  login: A certificate login. One for `admin` and one for `break-glass` are required.
  provisioner: A token for setting up the cluster.
  autopilot: Raft's autopilot.

node bootstrap share:
  age: The holder's public age, SSH or hardware key. All shares use either `age` or `pgp`.
  pgp: The output of `gpg --export FINGERPRINT | base64 -w0`. It requires a `sink`.
  sink: The share's destination.

node bootstrap login:
  policy: The role's [policy](policies.md).
  names: The certificates' DNS names.
  ca: A reference to their CA, instead of the cluster's.

node bootstrap provisioner:
  age: The public key that encrypts the token.
  wrap: The time to unwrap it.
  ttl: Its lifetime afterwards.
  sink: Its destination.

node bootstrap autopilot:
  cleanup_dead_servers: Removes dead members.
  min_quorum: The fewest voters that it leaves.
  dead_server_last_contact_threshold: When an unreachable member counts as dead.

node bootstrap .* sink (file|vault|transit):
  path: >-
    For `vault`, the secret's path. Otherwise a file in an existing directory below `/var/lib/hostcheck/bootstrap`. `file` takes
    no other key.
  address: The other server's URL.
  token: A reference to its token.
  namespace: The engine's namespace.
  server_name: The name in the server's certificate.
  ca: A reference to its CA.

node bootstrap .* sink vault:
  mount: The KV engine.

node bootstrap .* sink transit:
  mount: The transit engine.
  key: The transit key.

node bootstrap .* sink (aws|gcp|azure)_.*:
  name: The secret's name.
  region: For AWS.
  project: For Google Cloud.
  endpoint: For AWS and Google Cloud, another https URL.
  vault_name: For Azure, the key vault.
  client_id: For Azure, a managed identity.
