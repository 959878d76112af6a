family: config
parameters:
  - name: tls_min_version
    type: string
    default: tls12
    one_of: [tls12, tls13]
    description: >
      The minimum TLS version that a listener accepts. Use tls13 if every client supports it. The server block of
      node.hcl can raise it.
  - name: default_lease_ttl
    type: duration
    default: 1h
    description: >
      The default lifetime of tokens and leases (the server's own default is 768h). The server block of node.hcl can
      lower it.
  - name: max_lease_ttl
    type: duration
    default: 24h
    description: >
      The maximum lifetime of tokens and leases on mounts that set none of their own (the server's own default is
      768h). It is no bound: a mount can be tuned to more, as a certificate authority must be. The server block of
      node.hcl can lower it.
  - name: upload_timeout
    type: duration
    default: 2h
    description: >
      How long a client may take to send the body of a request (http_read_timeout; the server's own default is 30s).
      A snapshot is restored in one request, so this limits its size: 2h are 9 GB at 10 Mbit/s.
  - name: request_size_limit
    type: number
    default: "268435456"
    least: 1048576
    most: 2147483647
    description: >
      The most bytes to which the server block of node.hcl can raise max_request_size, max_entry_size and the other
      limits of sizes.
  - name: request_time_limit
    type: duration
    default: 1h
    description: The longest max_request_duration and http_read_header_timeout that the server block of node.hcl can set.
  - name: request_json_limit
    type: number
    default: "5000000"
    least: 1000
    most: 2147483647
    description: The most to which the server block of node.hcl can raise the numbers of JSON tokens, elements and strings in a request.
  - name: proxy_networks
    type: cidr_list
    default: ""
    description: >
      The networks in which the server block of node.hcl can name proxies for the PROXY protocol and X-Forwarded-For.
      If it is empty, they can be in any network.
  - name: proxy_client_certificates
    type: string
    default: "off"
    one_of: ["on", "off"]
    description: >
      Whether the server block of node.hcl can set x_forwarded_for_client_cert_header. A named proxy can then log in
      with any certificate, those of the nodes included, without its key.
  - name: lockout_threshold_limit
    type: number
    default: "5"
    least: 5
    most: 1000
    description: The highest lockout_threshold that the server block of node.hcl can set.
  - name: lockout_time_minimum
    type: string
    default: 15m
    pattern: ([1-9]|1[0-5])m|([1-9][0-9]?|[1-8][0-9][0-9])s
    description: >
      The shortest lockout_duration and lockout_counter_reset that the server block of node.hcl can set, in minutes or
      seconds up to 15m.
  - name: extra_server_settings
    type: string
    default: ""
    pattern: "[a-z0-9_. -]*"
    description: >
      Settings that Strongroom does not know and that the server block of node.hcl may contain, separated by spaces. A
      name includes its blocks, such as listener.tcp.new_limit. It cannot allow an unsafe setting.
controls:
  - id: vault-settings-allowed
    title: ${server.name}'s configuration has only known and allowed settings
    severity: must
    stage: boot
    guide: [B19]
    rationale: >
      A setting that nobody has classified may turn a protection off, and the server only warns about a misspelled one.
      This control covers the settings that no other one does, and lists those that differ from the node's defaults.
    fix: correct the server block of node.hcl, or bake the image with the setting in the parameter extra_server_settings
    resources:
      - server_settings:
          path: ${server.config}
          topic: general
          parameters:
            api_port: ${api_port}
            extra_server_settings: ${extra_server_settings}
            request_size_limit: ${request_size_limit}

  - id: vault-consul-token-by-file
    title: ${server.name} reads the token for its registration in Consul from a file
    severity: should
    stage: boot
    guide: [B16]
    when: {server: vault}
    rationale: >
      The server has no setting for such a file, and a token in its configuration or its environment could be read by
      others. The file is empty unless the server block of node.hcl refers to a token.
    fix: remove the drop-in that overrides the setting
    resources:
      - unit_property:
          unit: ${server.unit}
          name: consul-token
          section: Service
          properties: {Environment: "CONSUL_HTTP_TOKEN_FILE=${server.run}/settings/consul-token.secret"}

  - id: vault-config-single
    title: ${server.name} has exactly one configuration file
    severity: must
    stage: boot
    guide: [B19]
    rationale: >
      The server merges all configuration files that it is given, in an order that is easy to get wrong. A second
      file could override settings of the first.
    fix: remove the reported file; put the configuration into node.hcl
    resources:
      - vault_config: {path: "${server.config}", name: single, alone: true}

  - id: vault-config-secretless
    title: ${server.name}'s configuration contains no known secret setting in plaintext
    severity: must
    stage: boot
    guide: [B16]
    rationale: >
      Cloud keys, HSM PINs and transit tokens in a configuration file can be read by everybody who has access to
      the file, its backup or a bug report. Instance identity needs no secret; where one is required, it is
      provided as a credential or in a file of its own. Strings such as auto_join are searched too.
    fix: use instance identity, or refer to a credential (env://, file://), and rotate the secret that was in the file
    resources:
      - vault_config:
          path: ${server.config}
          name: secretless
          secrets:
            - access_key
            - access_key_id
            - access_key_secret
            - api_key
            - api_token
            - auth_token
            - circonus_api_token
            - client_secret
            - credentials
            - current_key
            - key_hex
            - leader_client_key
            - password
            - pin
            - previous_key
            - secret
            - secret_access_key
            - secret_id
            - secret_key
            - session_token
            - token

  - id: vault-seal-authenticated
    title: ${server.name} verifies the TLS certificate of its auto-unseal service
    severity: must
    stage: boot
    guide: [B3]
    rationale: >
      An attacker who impersonates the seal's service gets the token that it accepts, and with it the key that
      unseals every node of the cluster.
    fix: let hostcheck configure write the configuration
    resources:
      - vault_config:
          path: ${server.config}
          name: seal
          forbid: [seal.*.tls_skip_verify]
          absent_or_match:
            seal.transit.address: "https://.+"
            seal.awskms.endpoint: "https://.+"
            seal.ocikms.crypto_endpoint: "https://.+"
            seal.ocikms.management_endpoint: "https://.+"

  - id: vault-user-lockout-configured
    title: User lockout is enabled in ${server.name}'s configuration
    severity: must
    stage: boot
    guide: [B9]
    rationale: >
      Five attempts in fifteen minutes make password guessing impractical. These are the server's defaults; they
      are set explicitly so that an upgrade cannot change them unnoticed. User lockout applies to approle, ldap
      and userpass.
    fix: let hostcheck configure write the configuration, and remove user_lockout stanzas that disable it
    resources:
      - vault_config:
          path: ${server.config}
          name: lockout
          at_most: {user_lockout.all.lockout_threshold: "${lockout_threshold_limit}"}
          at_least:
            user_lockout.all.lockout_duration: ${lockout_time_minimum}
            user_lockout.all.lockout_counter_reset: ${lockout_time_minimum}
          absent_or: {user_lockout.*.disable_lockout: "false"}
      - server_settings:
          path: ${server.config}
          topic: lockout
          parameters: {lockout_threshold_limit: "${lockout_threshold_limit}", lockout_time_minimum: "${lockout_time_minimum}"}

  - id: vault-addresses-encrypted
    title: ${server.name} advertises only https addresses
    severity: must
    stage: boot
    guide: [B3]
    rationale: >
      Clients and standby nodes are redirected to api_addr and cluster_addr. With an http address they would send
      their tokens in plaintext, whatever the listener requires.
    fix: correct api_addr and cluster_addr in node.hcl
    resources:
      - vault_config:
          path: ${server.config}
          name: addresses
          match: {api_addr: "https://[^/]+", cluster_addr: "https://[^/]+:${cluster_port}", cluster_name: ".+"}

  - id: vault-listener-believes-nobody
    title: Listeners accept a client's address only from named proxies
    severity: must
    stage: boot
    guide: [B3, B10]
    rationale: >
      With X-Forwarded-For or the PROXY protocol, every trusted proxy can choose the client address that appears
      in the audit log and that token bindings check. A client certificate in a header is a claim, and not proof
      of the private key as in a TLS handshake, so it needs the parameter proxy_client_certificates.
    fix: name the proxies in the server block of node.hcl, within the parameter proxy_networks
    resources:
      - server_settings:
          path: ${server.config}
          topic: proxies
          parameters: {proxy_client_certificates: "${proxy_client_certificates}"}
          proxy_networks: ["${proxy_networks}"]

  - id: vault-requests-limited
    title: ${server.name}'s request limits are within the bounds of the image
    severity: must
    stage: boot
    guide: [E5]
    rationale: >
      Without limits on size, duration and JSON nesting, a client without a token can exhaust the node's memory.
      A negative value disables most of them. By default only the time for a request's body is longer than the
      server's own (upload_timeout), because a restore needs it; the TLS handshake and the headers get ten seconds.
    fix: let hostcheck configure write the configuration
    resources:
      - server_settings:
          path: ${server.config}
          topic: requests
          parameters:
            request_json_limit: ${request_json_limit}
            request_size_limit: ${request_size_limit}
            request_time_limit: ${request_time_limit}
            upload_timeout: ${upload_timeout}

  - id: vault-scratch-on-data
    title: ${server.name}'s temporary directory is on its data partition, and is emptied at each start
    severity: should
    stage: boot
    guide: [E8]
    rationale: >
      The server unpacks an uploaded snapshot into its temporary directory before it applies it, and /tmp holds
      only 64 MiB. What a crash leaves there would take the room that the next attempt needs.
    fix: remove the drop-in that overrides the setting
    resources:
      - file:
          path: /usr/lib/strongroom/scratch.conf
          mode: "0644"
          uid: 0
          gid: 0
          content: |
            # For systemd-tmpfiles, at each start of the server. It is not in tmpfiles.d, which is applied before encrypted partitions are mounted.
            D ${server.data}/tmp 0700 ${server.account} ${server.account}
      # "+" runs the command outside the sandbox, which allows no other program. With "-" its failure does not keep the server down.
      - unit_property:
          unit: ${server.unit}
          name: scratch
          section: Service
          properties:
            Environment: TMPDIR=${server.data}/tmp
            ExecStartPre: -+/usr/bin/systemd-tmpfiles --remove --create /usr/lib/strongroom/scratch.conf

  - id: vault-debugging-off
    title: Debug logging, experiments and other debugging features of ${server.name} are off
    severity: must
    stage: boot
    guide: [B10, B19]
    rationale: >
      Logs of level debug and trace contain values that the audit log hashes, and logs are often copied to other
      systems. Experiments change without notice, and an unseal trace is written while keys are in use.
    fix: let hostcheck configure write the configuration
    resources:
      - vault_config:
          path: ${server.config}
          name: debugging
          match: {log_level: info|warn|error}
          forbid: [log_file]
      - server_settings: {path: "${server.config}", topic: debugging}

  - id: vault-endpoints-authenticated
    title: Metrics, profiling and in-flight requests require a token
    severity: must
    stage: boot
    guide: [B3, B10]
    rationale: >
      A profile reveals paths and can use seconds of CPU time; metrics reveal mounts and load. In Vault 2.0 and
      later, enable_unauthenticated_access would again let clients without a token start and cancel rekeying and
      the generation of root tokens.
    fix: let hostcheck configure write the configuration
    resources:
      - server_settings: {path: "${server.config}", topic: endpoints}

  - id: vault-plugins-absent
    title: ${server.name} loads no external plugins, except for a seal of OpenBao
    severity: must
    stage: boot
    guide: [B18]
    rationale: >
      A plugin runs with the server's privileges. Without a plugin directory there is no place to load one from,
      and a file audit device cannot be used to create one (CVE-2025-6000). OpenBao 2.7 has the clouds' seals as
      plugins, in a directory that only root can write to.
    fix: let hostcheck configure write the configuration
    when: {server_plugins: ""}
    resources:
      - when: {server: vault}
        vault_config:
          path: ${server.config}
          name: plugins
          forbid: [plugin_directory, plugin_tmpdir, plugin_file_uid, plugin_file_permissions]
          absent_or: {allow_audit_log_prefixing: "false"}
      - when: {server: openbao}
        vault_config:
          path: ${server.config}
          name: plugins
          forbid: [plugin_tmpdir, plugin_file_uid, plugin_file_permissions]
          absent_or: {allow_audit_log_prefixing: "false"}
      - server_settings: {path: "${server.config}", topic: plugins}

  - id: vault-leases-bounded
    title: The lease TTLs that mounts inherit are at most those of the image
    severity: must
    stage: boot
    guide: [B23]
    rationale: >
      A leaked token or secret is useful only until it expires. The server's default for both TTLs is 32 days. These
      values are no bound: a mount that is tuned to more issues longer leases, and a periodic token can be renewed for
      ever. The audit log records a tune, but this control does not see it.
    fix: set the parameters default_lease_ttl and max_lease_ttl, and bake again
    resources:
      - vault_config:
          path: ${server.config}
          name: leases
          at_most: {default_lease_ttl: "${default_lease_ttl}", max_lease_ttl: "${max_lease_ttl}"}
          at_least: {default_lease_ttl: 1s, max_lease_ttl: 1s}
      - server_settings:
          path: ${server.config}
          topic: leases
          parameters: {default_lease_ttl: "${default_lease_ttl}", max_lease_ttl: "${max_lease_ttl}"}

  - id: vault-telemetry-kept
    title: Prometheus metrics are enabled, and their names do not contain the host name
    severity: should
    stage: boot
    guide: [B11, E1]
    rationale: >
      Without SSH, operators depend on metrics and logs. Metrics are read with a token; pushing them to a third
      party would require a secret on the node.
    fix: let hostcheck configure write the configuration
    resources:
      - vault_config:
          path: ${server.config}
          name: telemetry
          require: {telemetry.disable_hostname: "true"}
          at_least: {telemetry.prometheus_retention_time: 1s}

  - id: vault-templates-strict
    title: The configuration asks to deny slashes in templated policy paths
    severity: should
    stage: boot
    guide: [E12]
    refs: ["CVE-2026-5006"]
    when: {server: vault}
    rationale: >
      With a policy path such as secret/data/{{identity.entity.name}}/*, an identity that has a slash in its name
      gets access to another path. deny_slash_in_templated_paths is a top-level key, false by default, of the
      releases that fix CVE-2026-5006; older releases, 1.21.1 among them, log a warning about an unknown key and
      start. This control checks that the key is set; whether the server supports it depends on its version.
    fix: let hostcheck configure write the configuration, and upgrade ${server.name}
    resources:
      - vault_config:
          path: ${server.config}
          name: templates
          require: {deny_slash_in_templated_paths: "true"}
