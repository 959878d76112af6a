# The meanings of the keys in ../node-config.md. Types, ranges and defaults come from the code.
# The name of a table is a regular expression for the paths of the blocks that it describes.

node:
  api_addr: >-
    The URL at which clients reach this node or its load balancer. The node's certificate must name its host, which must
    not be a loopback address.
  cluster_addr: >-
    The URL at which the other members reach this node. Its port must be the image's `cluster_port`, 8201 by default.
  virtual_ips: >-
    The addresses of a [load balancer](modules.md#health-checks) that forwards packets unchanged. The node accepts
    packets to them as its own.
  memory_lock: >-
    `"on"` or `"off"`. The key changes nothing, but makes it an error if the image was baked with the other value.
  on_drift: >-
    With `"stop"`, the agent stops the running server when a `must` control fails, provided that the cluster keeps its
    quorum. See [monitoring](../guides/monitoring.md).
  moved_from: The machine that a [moved disk](../guides/members.md#move-a-disk-to-another-machine) came from.
  cluster: The [cluster](#cluster) that the node belongs to.
  firewall: The [connections](#firewall) that the node allows.
  proxy: A [proxy](#proxy) for outbound connections.
  network: The node's [interfaces, DNS servers and time servers](#network).
  join: How the node [finds its cluster](#join).
  raft: The settings of [Raft](#raft).
  server: Further settings of the [server](#server).
  seal: How the server is [unsealed](#seal).
  license: The [licence](#license) of Vault Enterprise.
  tls: The node's [certificate](#tls).
  client_listener: A [listener with a certificate from your own CA](#client_listener).
  auth: The [agent's login](#auth).
  telemetry: Who gets the [metrics](#telemetry).
  audit: The [audit devices](#audit).
  logs: The [receiver of the journal](#logs).
  operator: The [operator's API](#operator).
  recovery: The [recovery key](#recovery) of encrypted partitions.
  snapshot: The [backups](#snapshot).
  retire: When the node [leaves its cluster](#retire).
  bootstrap: How a new cluster is [initialised](#bootstrap).

node cluster:
  name: >-
    The name of the cluster. It consists of 1 to 64 letters, digits, dots, dashes and underscores, and it begins and
    ends with a letter or a digit.

node firewall:
  api_clients: These addresses may reach the server's API.
  cluster_peers: These are the other members. The API, Raft and the agent's `/recoveries` are open in both directions.
  monitoring: These addresses may reach the agent's port, 9810 by default.
  load_balancers: These addresses may reach the API and the agent's port.
  log_receivers: The node may send its journal to these addresses, at the image's `log_port`.
  acme_servers: >-
    These addresses may reach port 80, where the node listens while it orders a certificate [by
    ACME](#a-certificate-by-acme).
  egress: >-
    The node may connect to these addresses on any port, or to [a name or an address with a
    port](../guides/outbound.md#allow-a-service). DHCP, DNS, NTP and the metadata service need no entry.
  public_api: Every address can reach [the API](../guides/listeners.md#a-public-api).
  hide_uninitialised: Clients cannot reach the server until it is initialised.
  strict_egress: Egress is strict even without a proxy or an entry with a port.

node proxy:
  url: The `http` URL of the proxy. TLS connections pass through it with `CONNECT`, and stay encrypted.
  credentials: A [reference](#references) to one line of the form `USER:PASSWORD`, for basic authentication.
  no_proxy: >-
    What the node reaches directly. `example.net` is that name and every name below it, and `.example.net` only the
    names below it. A network matches only a URL that contains an address.

node network:
  hostname: The kernel's host name, which the journal shows. It does not affect the node id or the certificate.
  ntp_servers: Names or addresses of time servers. They replace the image's `ntp_source`.
  nts_servers: >-
    Time servers that use Network Time Security. The image must trust their certificates, and the machine's clock must
    be right enough to verify them.
  nameservers: The settings of DNS.
  ethernet: A physical port.
  bond: Several ports that act as one interface.
  vlan: A tagged interface on a port or a bond.

node network nameservers:
  addresses: Up to three DNS servers. They replace the servers that DHCP and routers announce.
  search: Search domains.

node network (ethernet|bond|vlan):
  addresses: Static IPv4 and IPv6 addresses, each with its prefix length.
  dhcp4: Use DHCP for IPv4.
  dhcp6: Use DHCP for IPv6, and accept router advertisements.
  accept_ra: Accept IPv6 router advertisements. The default differs from netplan's.
  mtu: A bond passes its MTU on to its ports. A VLAN inherits the MTU of its parent.
  optional: The boot does not wait for the interface, and a missing link is not reported.
  route: A static [route](#routes).

node network ethernet:
  match: Selects the port, in place of the label.

node network ethernet match:
  macaddress: The port's permanent MAC address.
  name: The port's name, without wildcards.

node network bond:
  interfaces: The labels of `ethernet` blocks, or the names of ports.
  mode: >-
    `802.3ad` (LACP) or `active-backup`. The bond checks its links every 100 ms.
  primary: The preferred port of an `active-backup` bond.
  lacp_rate: How often the switch is asked to send LACP packets. The default is `slow`.
  transmit_hash_policy: How an LACP bond chooses the port for a packet. The default is `layer2`.
  macaddress: >-
    The default is the address that `match` states for the primary or first port. Without one, a node that is [known by
    its MAC addresses](network-block.md#dhcp) takes that port's address, and other nodes derive one from the machine id.

node network vlan:
  id: The tag.
  link: The label of an `ethernet` or a `bond`.
  macaddress: The default is the parent's address.

node network .* route:
  to: A network, or `default`.
  via: The gateway. Without it, the network is directly on the link.
  metric: Of two routes to the same network, the node uses the one with the lower metric. The metrics must differ.
  on_link: The gateway is on the link although it lies outside the interface's networks.

node join:
  leader: A known member.
  auto_join: >-
    A [go-discover](https://github.com/hashicorp/go-discover) string with `provider=aws`, `gce` or `azure`. The node
    searches with the identity of its instance.
  srv: The DNS name of SRV records that list the members with their ports.
  port: The API port of the members that `auto_join` finds. The default is 443 if that is the image's `api_port`.
  server_name: >-
    The name to expect in the certificates of the members that `auto_join` or `srv` finds. The default is the address
    found.
  scheme: No other value is allowed. The key exists so that you can copy it from `retry_join`.
  tolerate: >-
    The kinds of [obstacles](../concepts/membership.md#a-node-that-could-not-become-active) in spite of which the node
    joins and is ready. The node does not report them either. Write `tolerate = ["leases"]` if the node is meant to have
    shorter lease times than the cluster.

node join leader:
  address: The URL of the member's API.
  server_name: The name to expect in the member's certificate. The default is the host of `address`.
  ca: A reference to the CA of the member's certificate. The default is the cluster's CA.

node raft:
  performance_multiplier: A factor that stretches Raft's timeouts for slow disks, processors or networks.
  standby_reads: >-
    With `true`, the standbys of OpenBao 2.5 and later answer reads themselves, which spreads the load. On Vault the key
    is an error.

node seal .*:
  disabled: >-
    To [change the seal](../guides/seals.md), keep the old block beside the new one, and set this key to `true` in it.

node seal transit:
  address: The URL of the Vault or OpenBao that holds the key.
  key_name: The name of the key.
  token: >-
    A reference to the token. It should be a periodic orphan token, and needs `update` on `MOUNT/encrypt/KEY` and
    `MOUNT/decrypt/KEY`.
  disable_renewal: With `true`, the server does not renew the token.
  mount_path: The path of the transit engine.
  namespace: The namespace of the engine.
  key_id_prefix: A prefix for the key id that is stored with encrypted values.
  server_name: The name to expect in the other server's certificate.
  ca: A reference to the CA of that certificate.
  client_cert: A reference to a client certificate. Set it together with `client_key`.
  client_key: A reference to its private key.

node seal awskms:
  kms_key_id: The id, ARN or alias of the key.
  region: The region of the key.
  endpoint: A URL that replaces the region's own.
  role_arn: A role to assume.
  role_session_name: The name of that role's session.
  access_key: A reference to an access key id. Set it together with `secret_key`.
  secret_key: A reference to the secret access key.
  session_token: A reference to the token of temporary credentials.

node seal gcpckms:
  project: The project of the key ring.
  region: The location of the key ring.
  key_ring: The name of the key ring.
  crypto_key: The name of the key.
  credentials: A reference to the credentials file of a service account.

node seal azurekeyvault:
  tenant_id: The tenant of the key vault.
  vault_name: The name of the key vault.
  key_name: The name of the key.
  environment: The Azure cloud, if it is not the public one.
  resource: The DNS suffix of the key vault, such as `managedhsm.azure.net` for a managed HSM.
  client_id: The id of a [managed identity](#several-identities-on-azure) or of an application.
  client_secret: A reference to the application's secret.

node seal ocikms:
  key_id: The OCID of the key.
  crypto_endpoint: The URL for encryption and decryption.
  management_endpoint: The URL for the management of keys.

node seal pkcs11:
  pin: A reference to the PIN.
  slot: The number of the token's slot, in decimal or hexadecimal.
  token_label: The label of the token.
  key_label: The label of the key.
  key_id: The id of the key, in hexadecimal.
  lib: The path of the library. If you set it, it must equal the image's `pkcs11_library`.
  mechanism: >-
    The number of the mechanism that encrypts. OpenBao accepts only `AES_GCM` and `RSA_PKCS_OAEP`, also by name.
  rsa_oaep_hash: The hash function for RSA with OAEP. The server's default is `sha256`.
  disable_software_encryption: OpenBao only. The HSM encrypts with an RSA key, instead of the server.
  default_key_label: The key that decrypts values which were stored without a label.
  hmac_key_label: The label of the HMAC key.
  hmac_key_id: The id of the HMAC key, in hexadecimal.
  default_hmac_key_label: The HMAC key that verifies values which were stored without a label.
  hmac_mechanism: The number of the HMAC mechanism.
  generate_key: >-
    The server creates missing keys when it is initialised. They cannot be exported, which a backup of the HSM may require.
  force_rw_session: The server opens every session for reading and writing.
  rsa_encrypt_local: The server encrypts with an RSA key, instead of the HSM.
  max_parallel: How many requests the server sends to the HSM at once. The server's default is 1.

node seal kmip:
  endpoint: The key server, as `HOST:PORT`.
  kms_key_id: The identifier of an AES key, or of the private half of an RSA key.
  client_cert: A reference to the client's certificate.
  client_key: A reference to its private key. The node checks that they belong together.
  ca_cert: A reference to the CA of the key server's certificate. The default is the CAs of the image.
  server_name: The name to expect in that certificate. The default is the host of `endpoint`.
  encrypt_alg: The default is `AES_GCM`. For an RSA key, use one of the others.
  timeout: The seconds that one operation may take. The default is 10.
  tls12_ciphers: The cipher suites for TLS 1.2, separated by commas. Without this key, Go's defaults apply.

node seal static:
  current_key: A reference to the key. It is 32 bytes long, and can be raw, hexadecimal or base64.
  current_key_id: A name for that key. Give each new key a new name.
  previous_key: A reference to the key before a rotation. Set it together with `previous_key_id`.
  previous_key_id: The name that this key had.

node license:
  key: A reference to the licence.
  edition: >-
    For a licence from IBM Passport Advantage Online, the edition as in Vault's `license_entitlement`, such as
    `"standard"`.
  add_ons: The add-ons of that edition, such as `"kmip"`.

node tls:
  cert: A reference to the node's certificate, followed by its intermediate certificates.
  key: A reference to the node's private key.
  ca: A reference to the cluster's CA certificates.
  client_cert: >-
    A reference to a [second certificate](../guides/listeners.md#client-certificates-of-the-members), for members that
    do not accept the first.
  client_key: A reference to its private key.
  issuer: Who [issues](#issuers) the certificate, in place of `cert` and `key`.
  fallback: A certificate that the node serves and logs in with while it has no valid one from the issuer.

node tls issuer:
  names: Further DNS names and addresses that clients use, such as those of the load balancer.

node tls fallback:
  cert: A reference to the certificate.
  key: A reference to its private key.

node tls issuer cluster:
  ttl: The lifetime of a renewed certificate. The default is the role's.
  mount: The path of the PKI engine.
  role: >-
    The role in the PKI engine. Strongroom sets up only the default mount and role. For others, add a policy that may
    sign there to the login role `strongroom-certificate`.

node tls issuer vault:
  address: The URL of the issuer, which `firewall.egress` must allow.
  role: The role in the PKI engine.
  mount: The path of the PKI engine.
  namespace: The namespace of the engine and of the auth method.
  ttl: The lifetime of the certificate. The default is the role's.
  auth: The [auth method](https://developer.hashicorp.com/vault/docs/auth) with which the node logs in.

node tls issuer vault auth aws:
  role: A role of type `iam`. The node sends a signed `sts:GetCallerIdentity` request.
  mount: The path of the auth method.
  region: It must match the method's `sts_endpoint`.
  header_value: It must match the method's `iam_server_id_header_value`.

node tls issuer vault auth gcp:
  role: A role of type `gce`. The node sends an identity token.
  mount: The path of the auth method.

node tls issuer vault auth azure:
  role: The role of the auth method. The node sends a token of the managed identity.
  mount: The path of the auth method.
  resource: It must match the method's configuration.
  client_id: Selects one of [several identities](#several-identities-on-azure).

node (tls issuer|client_listener) acme:
  directory: >-
    The https URL of the ACME directory. On Vault and OpenBao it is `https://HOST:8200/v1/MOUNT/acme/directory`, or
    `…/v1/MOUNT/roles/ROLE/acme/directory`.
  contact: A list of e-mail addresses for the authority.
  eab_key_id: A reference to the key id of an external account binding, if the authority requires one.
  eab_key: A reference to the key of that binding, in base64url.
  account_key: >-
    A reference to an ECDSA or RSA key in PEM, with which all nodes use one account. `client_listener` requires it.

node client_listener:
  names: The DNS names and addresses that clients use. The certificate must be valid for all of them.
  port: The listener's port.
  ca: A reference to the root of the certificate, and with `acme` also to the CA of the authority's API.
  cert: A reference to the certificate, followed by its intermediate certificates.
  key: A reference to its private key.
  acme: The authority that issues the certificate, in place of `cert` and `key`. It has the keys of [`issuer "acme"`](#a-certificate-by-acme).

node auth:
  mount: The path of the auth method, which the [bootstrap](../guides/new-cluster.md) enables.
  role: The role in that method, which the bootstrap creates.

node telemetry:
  statsd_address: The `host:port` of a StatsD server that receives metrics over UDP.
  dogstatsd_addr: The same for a DogStatsD server.
  dogstatsd_tags: A list of tags, such as `["env:prod"]`.
  metrics_prefix: >-
    It replaces the prefix of the server's metrics, and is put before `hostcheck` in the agent's StatsD metrics.
  disable_hostname: With `false`, the agent's StatsD metrics contain the host name. The server's metrics never do.
  basic_auth: >-
    The users who may read the agent's metrics, report and attestation, as `{ USER = "HASH" }`. The hash is the output
    of `htpasswd -nB USER`, or a reference to it.
  client_ca: A reference to a CA. The same endpoints then require a client certificate from it.
  otlp_endpoint: The https URL, without a path, of an OpenTelemetry collector for metrics and journal entries.
  otlp_ca: A reference to the CA of the collector's certificate. The default is the cluster's CA.

node audit( .*)?:
  name: >-
    The device's path in `bao audit list` or `vault audit list`. It consists of lower-case letters, digits, dashes and
    underscores, and its default is the type.
  format: The format of the entries. OpenBao 2.5 and later have only `json`.
  hmac_accessor: Whether the accessors of tokens are hashed. By default they are.
  elide_list_responses: >-
    Whether the response to a list request is logged with the number of its keys instead of the keys.

node audit syslog:
  facility: The syslog facility of the entries.

node audit socket:
  address: The receiver, as `host:port`.
  socket_type: The protocol. With `udp`, entries can be lost unnoticed.
  write_timeout: How long one write may take. The server's default is two seconds.

node logs:
  receiver: >-
    The https URL of systemd-journal-remote or a compatible server. Its port must be the image's `log_port`, 19532 by
    default.
  ca: A reference to the CA of the receiver's certificate. The default is the cluster's CA.

node operator:
  clients: The addresses and networks that may reach the image's `operator_port`, 9811 by default.
  ca: A reference to one or more CA certificates of the operators. The cluster's CA and its issuer are refused.
  revoked: The serial numbers, in hexadecimal, of certificates and intermediate CAs that are refused.

node recovery:
  recipients: >-
    A list of [age](https://age-encryption.org) public keys (`age1…` or `age1pq1…`). Each recipient can decrypt the
    recovery key alone.
  deliver_to: A list of places that receive the encrypted recovery key.

node snapshot:
  recipients: A list of age public keys. Each recipient can decrypt an archive alone.
  every: How old the newest archive may become.
  keep_for: The age at which an archive is deleted.
  keep_least: How many of the newest verified archives are kept, whatever their age.
  keep_most: How many archives are kept at most. By default, their number is unlimited.
  role: The role to log in with, if node.hcl contains an `auth` block.
  token: A reference to the token to use without an `auth` block.
  sink: A destination of the archives.

node snapshot sink file:
  directory: The default directory, or a directory below it. Mount a volume at the default directory, or directly below it.
  make_room: >-
    Whether the node [deletes archives early](../concepts/backups.md#room-on-the-nodes) when the disk is nearly full. By
    default, it does not.

node .* s3:
  bucket: The name of the bucket.
  region: The region of the bucket.
  prefix: The beginning of the names of the objects. It must end with a slash.
  endpoint: An https URL that replaces the provider's own.
  path_style: >-
    Whether URLs name the bucket in their path instead of their host. The default is `true` if `endpoint` is set, and
    `false` otherwise.
  storage_class: The storage class of the archives.
  access_key: A reference to an access key id.
  secret_key: A reference to the secret access key.
  session_token: A reference to the token of temporary credentials.
  ca_pem: The certificates of the store's [private CA](../guides/backup.md#use-an-s3-bucket), in PEM. They are trusted beside the image's CAs.

node .* gcs:
  bucket: The name of the bucket.
  prefix: The beginning of the names of the objects. It must end with a slash.
  endpoint: An https URL that replaces the provider's own.
  ca_pem: The certificates of the endpoint's private CA, in PEM.

node .* azblob:
  account: The name of the storage account.
  container: The name of the container.
  prefix: The beginning of the names of the objects. It must end with a slash.
  endpoint: An https URL that replaces the account's own.
  endpoint_suffix: The other values are `blob.core.usgovcloudapi.net` and `blob.core.chinacloudapi.cn`.
  client_id: Selects one of [several identities](#several-identities-on-azure).
  ca_pem: The certificates of the endpoint's private CA, in PEM.

node retire aws:
  group: The name of the group in EC2 Auto Scaling.
  hook: The name of the lifecycle hook that announces the termination.
  endpoint: An https URL that replaces the region's own.

node bootstrap:
  here: With `true`, this node initialises the cluster. Set it on exactly one node.
  lock: >-
    A directory below `/var/lib/hostcheck/bootstrap`, on a volume that all candidates share. The first node to take the
    lock initialises the cluster.
  lock_store: Keeps the lock in an object store, with the keys of a [snapshot sink](#snapshot).
  threshold: How many key shares are needed. It must be at least 2 if there are several shares.
  nodes: The DNS names in the nodes' certificates, for the agent's role. Each name can contain one `*`.
  keep_on_node: >-
    Whether the secrets also wait on the node for `imagebuild shares fetch`, although they have sinks. It has no effect
    without an `operator` block, or for OpenPGP keys.
  replaces: >-
    The ids of earlier clusters of this name, or `"unknown"`. Their archives in a sink, or this node's past membership,
    then [do not prevent a new cluster](../concepts/backups.md#no-second-cluster).
  share: One key holder. There can be up to 20.
  login: >-
    Creates a role with which people log in by certificate. You need at least one for `admin` and one for `break-glass`.
  provisioner: Creates a token for setting up the cluster.
  autopilot: The settings of Raft's autopilot.

node bootstrap share:
  age: >-
    The holder's public [age, SSH or hardware key](../guides/key-holders.md#name-the-holders). Either all shares set
    `age`, or all set `pgp`.
  pgp: The output of `gpg --export FINGERPRINT | base64 -w0`. It requires a `sink`.
  sink: The [destination](#sinks-of-the-bootstrap) of the encrypted share.

node bootstrap login:
  policy: The [policy](policies.md) of the role.
  names: The DNS names in the certificates.
  ca: A reference to their CA. The default is the cluster's CA.

node bootstrap provisioner:
  age: The public key to which the token is encrypted.
  wrap: The time in which you must unwrap the token.
  ttl: The time that you can then work with it.
  sink: The [destination](#sinks-of-the-bootstrap) of the encrypted token.

node bootstrap autopilot:
  cleanup_dead_servers: Whether autopilot removes dead members.
  min_quorum: The number of voters below which it removes none.
  dead_server_last_contact_threshold: How long a member must be silent to count as dead.

node bootstrap .* sink file:
  path: A file below `/var/lib/hostcheck/bootstrap`, in a directory that exists.

node bootstrap .* sink vault:
  address: The URL of the other server.
  token: A reference to a token for that server.
  mount: The path of the KV engine.
  path: The path of the secret in that engine.
  namespace: The namespace of the engine.
  server_name: The name to expect in the server's certificate.
  ca: A reference to the CA of that certificate.

node bootstrap .* sink transit:
  address: The URL of the other server.
  token: A reference to a token for that server.
  mount: The path of the transit engine.
  key: The name of the key in that engine.
  path: A file below `/var/lib/hostcheck/bootstrap`, in a directory that exists.
  namespace: The namespace of the engine.
  server_name: The name to expect in the server's certificate.
  ca: A reference to the CA of that certificate.

node bootstrap .* sink aws_secrets_manager:
  name: The name of the secret.
  region: The region of the secret.
  endpoint: An https URL that replaces the provider's own.

node bootstrap .* sink gcp_secret_manager:
  name: The name of the secret.
  project: The project of the secret.
  endpoint: An https URL that replaces the provider's own.

node bootstrap .* sink azure_key_vault:
  name: The name of the secret.
  vault_name: The name of the key vault.
  client_id: Selects one of [several identities](#several-identities-on-azure).
