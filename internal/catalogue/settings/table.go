package settings

import (
	"cmp"
	"slices"
	"sync"
)

// The parameters of the bake that belong to this table alone.
const (
	// Extra lists the unknown settings that an image allows. Baselines from before the server block lack it.
	Extra = "extra_server_settings"
	// AnyExtra stands for the value of [Extra] in an image that is not known. A bake does not accept it.
	AnyExtra = "*"
	// ProxyNetworks lists the networks in which proxies may be; empty: any.
	ProxyNetworks = "proxy_networks"
	// ProxyCertificates is "on" if a proxy may vouch for a client's certificate.
	ProxyCertificates = "proxy_client_certificates"

	sizeLimit = "request_size_limit"
	timeLimit = "request_time_limit"
	jsonLimit = "request_json_limit"
)

// Table returns all known settings. They are those of the source of Vault 1.21 and OpenBao 2.6, and of the manuals of
// Vault Enterprise and Vault 2.0. The first row that matches a name counts.
func Table() []Setting { return table() }

var table = sync.OnceValue(func() []Setting {
	return slices.Concat(
		in("", topLevel()), in(Listener, listener()), in(Raft, raft()), in("telemetry", telemetry()),
		in("user_lockout.*", lockout()), in(Consul, only("vault", consul()...)), in("", otherBlocks()))
})

func topLevel() []Setting {
	const debugging = "it is meant for debugging the server"
	const baked = "programs are baked into the image, and never configured"
	const plugins = "add a plugin block to the builder of the image"
	const journal = "read the journal, or ship it with the logs block of node.hcl"
	return slices.Concat([]Setting{
		{Name: "ui", Type: boolean, Default: "false"},
		{Name: "log_level", Class: Bounded, Topic: Debugging, Type: logLevel, Default: "info"},
		{Name: "log_format", Type: oneOf("standard", "json")},
		{Name: "default_lease_ttl", Topic: Leases, Type: lease, Default: "$default_lease_ttl", AtMost: "default_lease_ttl"},
		{Name: "max_lease_ttl", Topic: Leases, Type: lease, Default: "$max_lease_ttl", AtMost: "max_lease_ttl"},
		{Name: "default_max_request_duration", Topic: Requests, Type: duration, AtMost: timeLimit},
		{Name: "cluster_cipher_suites", Class: Bounded, Topic: TLS, Type: clusterSuites},
		{Name: "cache_size", Type: number(0, 1<<30)},
		{Name: "disable_standby_reads", Only: "openbao", Type: boolean, Default: "true"},
		{Name: "remove_irrevocable_lease_after", Only: "vault", Type: durationOrZero},
		{Name: "administrative_namespace_path", Only: "vault", Type: word},

		ours("cluster_name", "", "set name in the cluster block of node.hcl"),
		ours("api_addr", "", "set api_addr at the top level of node.hcl"),
		ours("cluster_addr", "", "set cluster_addr at the top level of node.hcl"),
		ours("disable_mlock", "", "remove it, or bake the image with the parameter memory_lock"),
		ours("license_path", "${server.run}/license", "use the license block of node.hcl"),
		ours("license_entitlement", "", "use the license block of node.hcl"),
		ours("seal", "", "move the seal block out of the server block, to the top level of node.hcl"),
		ours("enable_multiseal", "false", "remove it; a node has one seal, and a second one only while it is changed"),
		ours("audit", "", "use the audit blocks at the top level of node.hcl"),
		ours("plugin_directory", "/usr/libexec/${server.account}", "remove it, and "+plugins+" for each plugin"),
		ours("plugin", "", plugins),
		ours("kms_library", "", "remove it; "+baked),
		ours("pid_file", "", "remove it; systemd supervises the server"),
		ours("log_file", "", journal),
		ours("log_rotate_*", "", journal),
		ours("initialize", "", "use the bootstrap block of node.hcl"),
		ours("disable_clustering", "false", "remove it; Raft needs the cluster port"),
		ours("deny_slash_in_templated_paths", "true", "remove it; the node always denies slashes"),

		unsafe("raw_storage_endpoint", "false", "it reads and writes the storage past all policies", "").about(Access),
		unsafe("introspection_endpoint", "false", "it shows the server's internal state", "").about(Access),
		unsafe("disable_printable_check", "false", "it allows paths with invisible characters", "").about(Requests),
		unsafe("allow_audit_log_prefixing", "false", "an audit device with a prefix can write a program", "").about(Plugins),
		unsafe("enable_unauthenticated_access", "", "anybody could start and cancel a rekey or a root token", "").about(Endpoints),
		unsafe("allow_unauthenticated_workflows", "false", "anybody could start a workflow", ""),
		unsafe("unsafe_*", "false", "it turns off a protection of the server", ""),
		unsafe("log_requests_level", "off", "it logs every request outside the audit log", "read the audit log").about(Debugging),
		unsafe("experiments", "", "experiments change without notice", "").about(Debugging),
		unsafe("detect_deadlocks", "", debugging, "").about(Debugging),
		unsafe("enable_post_unseal_trace", "false", "the trace is written while keys are in use", "").about(Debugging),
		unsafe("post_unseal_trace_directory", "", debugging, "").about(Debugging),
		unsafe("observations", "", "it records requests in a file outside the audit log", "").about(Debugging),
		unsafe("reporting_scan_directory", "", "it writes lists of secrets to a file", ""),
		unsafe("plugin_tmpdir", "", baked, plugins).about(Plugins),
		unsafe("plugin_file_*", "", baked, plugins).about(Plugins),
		unsafe("plugin_auto_*", "false", baked, plugins),
		unsafe("plugin_download_*", "", baked, plugins),
	},
		each(boolean, "disable_cache", "imprecise_lease_role_tracking", "enable_response_header_hostname",
			"enable_response_header_raft_node_id", "disable_performance_standby", "disable_sealwrap", "disable_indexing",
			"disable_sentinel_trace"),
	)
}

func listener() []Setting {
	const certificate = "remove it; the tls block of node.hcl, or its client_listener block, says where the certificate and its key come from"
	const members = "joins and rollouts need complete answers from the API's listener"
	const cors = "the server ignores it here, and an origin could read its answers"
	request := func(name, server string, t Type, limit string) Setting {
		return Setting{Name: name, Only: server, Topic: Requests, Type: t, AtMost: limit}
	}
	proxy := func(name string, class Class, t Type) Setting {
		return Setting{Name: name, Class: class, Topic: Proxies, Type: t}
	}
	further := func(name, server string, t Type) Setting {
		return Setting{Name: name, Only: server, Class: Bounded, Type: t, Further: true, Why: members}
	}
	size := number(1, 1<<40)
	return slices.Concat([]Setting{
		{Name: "address", Class: Bounded, Type: listenAddress},
		ours("cluster_address", "", "remove it; the parameter cluster_port of the bake sets the port"),

		{Name: "tls_min_version", Topic: TLS, Type: tlsVersion, Default: "$tls_min_version", AtLeast: "tls_min_version"},
		{Name: "tls_max_version", Topic: TLS, Type: tlsVersion, AtLeast: "tls_min_version"},
		{Name: "tls_cipher_suites", Class: Bounded, Topic: TLS, Type: suites},
		{Name: "tls_key_exchange_preferences", Only: "openbao", Topic: TLS, Type: words},
		{Name: "tls_prefer_server_cipher_suites", Topic: TLS, Type: boolean},
		{Name: "tls_require_and_verify_client_cert", Topic: TLS, Type: boolean},
		{Name: "tls_client_ca_file", Topic: TLS, Type: certificates},
		{Name: "tls_disable_client_certs", Topic: TLS, Type: boolean},
		ours("tls_cert_file", "${server.run}/tls/tls.crt", certificate),
		ours("tls_key_file", "${server.run}/tls/tls.key", certificate),
		ours("tls_acme_*", "", `use issuer "acme" in the tls block of node.hcl`),
		ours("tls_auto_reload*", "", "remove it; the node reloads the server after each renewal"),
		unsafe("tls_disable", "false", "tokens and secrets would be sent in plaintext", "remove it, and give the clients the cluster's CA").about(TLS),

		request("max_request_size", "", size, sizeLimit),
		request("max_request_duration", "", duration, timeLimit),
		request("max_token_header_size", "vault", size, sizeLimit),
		request("max_json_depth", "vault", number(1, 10000), jsonLimit),
		request("max_json_string_value_length", "vault", size, sizeLimit),
		request("max_json_object_entry_count", "vault", size, jsonLimit),
		request("max_json_array_element_count", "vault", size, jsonLimit),
		request("max_json_token", "vault", size, jsonLimit),
		request("max_request_json_memory", "openbao", size, sizeLimit),
		request("max_request_json_strings", "openbao", size, jsonLimit),
		request("http_read_header_timeout", "", duration, timeLimit),
		{Name: "http_read_timeout", Topic: Requests, Type: duration, Default: "$upload_timeout", AtMost: "upload_timeout"},
		{Name: "http_write_timeout", Topic: Requests, Type: durationOrZero},
		{Name: "http_idle_timeout", Topic: Requests, Type: durationOrZero},
		unsafe("disable_request_limiter", "false", "clients could overload the server", "").about(Requests),

		proxy("proxy_protocol_behavior", Bounded, proxyBehavior),
		proxy("proxy_protocol_authorized_addrs", Bounded, proxies),
		proxy("x_forwarded_for_authorized_addrs", Bounded, proxies),
		proxy("x_forwarded_for_hop_skips", Free, number(0, 100)),
		proxy("x_forwarded_for_reject_not_authorized", Free, boolean),
		proxy("x_forwarded_for_reject_not_present", Free, boolean),
		proxy("x_forwarded_for_client_cert_header", Bounded, certificateHeader),
		{Name: "x_forwarded_for_client_cert_header_decoders", Only: "vault", Topic: Proxies, Type: commaList},
		{Name: "x_forwarded_for_client_cert_decoders", Only: "openbao", Topic: Proxies, Type: words},
		unsafe("x_forwarded_for_client_cert_keep_*", "false", "a client could claim any certificate", "").about(Proxies),

		{Name: "custom_response_headers.*.*", Class: Bounded, Type: headerValues},
		{Name: "require_request_header", Type: boolean},
		{Name: "disable_replication_status_endpoints", Only: "vault", Type: boolean},
		further("redact_addresses", "vault", boolean),
		further("redact_cluster_name", "vault", boolean),
		further("redact_version", "vault", boolean),
		further("chroot_namespace", "vault", word),
		further("telemetry.disallow_metrics", "openbao", boolean),
		further("telemetry.metrics_only", "openbao", boolean),
		further("telemetry.metrics_path", "openbao", word),
		unsafe("telemetry.unauthenticated_metrics_access", "false", "metrics reveal mounts and load",
			"remove it, and scrape /metrics/server on the agent's port: see imagebuild help monitoring").about(Endpoints),
		unsafe("profiling.unauthenticated_pprof_access", "false", "a profile reveals paths and uses much CPU time", "").about(Endpoints),
		unsafe("inflight_requests_logging.unauthenticated_in_flight_requests_access", "false", "it shows other clients' requests", "").about(Endpoints),
		unsafe("disable_unauthed_*", "true", "anybody could start and cancel a rekey or a root token", ""),
		unsafe("cors_*", "false", cors, "remove it, and write sys/config/cors").about(Endpoints),
	})
}

// VaultTrailingLogs is how much of the Raft log a compaction keeps. A server that joins replays the log for as long as it has its
// first entry, and Vault takes itself for removed if it sees the members of that time. With the server's 10,000, a quiet
// cluster stays in that state for months. A lower value would send snapshots to standbys that autopilot still counts as healthy.
const VaultTrailingLogs = "1000"

// autopilotUpdates is the server's own interval between two records of the members' health.
const autopilotUpdates = "2s"

// ReconcileInterval returns the default for a storage block, which may be nil. Autopilot then promotes a stable member at
// its next record. The server's own default would add up to ten seconds to each join.
func ReconcileInterval(raft *Block) string {
	return cmp.Or(raft.Text("autopilot_update_interval"), autopilotUpdates)
}

func raft() []Setting {
	const join = "use the join block of node.hcl; the agent joins after the node has been checked"
	return slices.Concat([]Setting{
		{Name: "performance_multiplier", Type: number(1, 10), Default: "1"},
		{Name: "max_entry_size", Type: number(1024, 1<<40), AtMost: sizeLimit},
		{Name: "max_transaction_size", Only: "openbao", Type: number(1024, 1<<40), AtMost: sizeLimit},
		ours("path", "${server.data}", "remove it; the data is on the node's data partition"),
		ours("node_id", "", "remove it; each node creates an id that is never reused"),
		ours("retry_join", "", join),
		ours("retry_join_as_non_voter", "false", join),
		unsafe("apply_delay", "", "it slows the server down for tests", ""),
		unsafe("snapshot_delay", "", "it slows the server down for tests", ""),
		unsafe("raft_wal", "false", "this log store is experimental, and a node cannot return from it", ""),
	},
		only("vault", Setting{Name: "trailing_logs", Type: number(1, 1<<40), Default: VaultTrailingLogs}),
		only("openbao", Setting{Name: "trailing_logs", Type: number(1, 1<<40)}),
		each(number(1, 1<<40), "snapshot_threshold"),
		each(duration, "snapshot_interval", "autopilot_update_interval"),
		[]Setting{{Name: "autopilot_reconcile_interval", Type: duration, Default: autopilotUpdates}},
		only("vault",
			Setting{Name: "autopilot_redundancy_zone", Type: wordOrEmpty},
			Setting{Name: "autopilot_upgrade_version", Type: version},
			Setting{Name: "max_mount_and_namespace_table_entry_size", Type: number(1024, 10<<20)},
			Setting{Name: "raft_log_verifier_enabled", Type: boolean},
			Setting{Name: "raft_log_verification_interval", Type: duration}),
	)
}

func telemetry() []Setting {
	return slices.Concat([]Setting{
		{Name: "prometheus_retention_time", Type: durationOrZero, Default: "24h"},
		{Name: "disable_hostname", Type: boolean, Default: "true"},
		{Name: "usage_gauge_period", Type: gaugePeriod},
		{Name: "lease_metrics_epsilon", Type: duration},
		{Name: "prefix_filter", Type: prefixFilter},
		{Name: "dogstatsd_tags", Type: words},
		unsafe("circonus_*", "", "Circonus needs a token in the configuration", "send the metrics to StatsD, or scrape the agent"),
	},
		each(hostAndPort, "statsd_address", "statsite_address", "dogstatsd_addr"),
		each(word, "metrics_prefix", "stackdriver_project_id", "stackdriver_location", "stackdriver_namespace"),
		each(number(0, 1<<30), "maximum_gauge_cardinality", "num_lease_metrics_buckets"),
		each(boolean, "enable_hostname_label", "filter_default", "add_lease_metrics_namespace_labels",
			"add_mount_point_rollback_metrics", "stackdriver_debug_logs"),
	)
}

func lockout() []Setting {
	return []Setting{
		{Name: "lockout_threshold", Topic: Lockout, Type: number(1, 1000), Default: "5", AtMost: "lockout_threshold_limit"},
		{Name: "lockout_duration", Topic: Lockout, Type: duration, Default: "15m", AtLeast: "lockout_time_minimum"},
		{Name: "lockout_counter_reset", Topic: Lockout, Type: duration, Default: "15m", AtLeast: "lockout_time_minimum"},
		{Name: "disable_lockout", Class: Unsafe, Topic: Lockout, Harmless: "false", Why: "passwords could be guessed without a limit",
			Instead: "remove it, and turn the lockout off for one mount with: vault auth tune -user-lockout-disable"},
	}
}

func consul() []Setting {
	return slices.Concat([]Setting{
		{Name: "address", Type: consulAddress},
		{Name: "scheme", Type: oneOf("http", "https")},
		{Name: "service", Type: serviceName},
		{Name: "service_tags", Type: commaList},
		{Name: "service_address", Type: wordOrEmpty},
		{Name: "service_meta", Type: jsonObject},
		{Name: "disable_registration", Type: quotedBoolean},
		{Name: "token", Type: secret},
		{Name: "tls_ca_file", Type: certificates},
		{Name: "tls_cert_file", Type: certificates},
		{Name: "tls_key_file", Type: secret},
		{Name: "tls_min_version", Type: tlsVersion},
		unsafe("tls_skip_verify", "false", "anybody on the way could read the token", "set tls_ca_file"),
	}, each(duration, "check_timeout", "reconcile_timeout"))
}

func otherBlocks() []Setting {
	const raft = "a node keeps its data in Raft: see imagebuild help move-storage"
	return slices.Concat(only("vault", slices.Concat(
		in("replication", slices.Concat(
			each(word, "logshipper_buffer_size", "allow_forwarding_via_token"),
			each(number(0, 1<<30), "logshipper_buffer_length"),
			each(boolean, "resolver_discover_servers", "allow_forwarding_via_header"),
			each(durationOrZero, "best_effort_wal_wait_duration", "replication_canary_write_interval_seconds"))),
		each(boolean, "adaptive_overload_protection.disable_write_controller", "reporting.license.enabled",
			"reporting.license.development_cluster", "reporting.disable_product_usage_reporting"),
		each(duration, "reporting.snapshot_retention_time"),
		each(words, "sentinel.additional_enabled_modules"),
	)...), []Setting{
		ours("storage.*", "", raft).about(Access),
		ours("ha_storage", "", raft).about(Access),
		ours("entropy", "", "remove it; the node's kernel supplies the entropy"),
		unsafe("listener.unix", "", "a Unix socket bypasses the firewall and TLS", "remove it; no other program runs on a node").about(Access),
		unsafe("service_registration.kubernetes", "", "it needs a pod's token, and a node is not a pod", ""),
	})
}

// in puts rows into a block, and fills in what they leave out.
func in(block string, rows []Setting) []Setting {
	for i := range rows {
		s := &rows[i]
		if block != "" {
			s.Name = block + "." + s.Name
		}
		if s.AtMost != "" || s.AtLeast != "" {
			s.Class = Bounded
		}
		s.Class, s.Topic = cmp.Or(s.Class, Free), cmp.Or(s.Topic, General)
	}
	return rows
}

func (s Setting) about(topic Topic) Setting {
	s.Topic = topic
	return s
}

func only(server string, rows ...Setting) []Setting {
	for i := range rows {
		rows[i].Only = server
	}
	return rows
}

func each(t Type, names ...string) []Setting {
	var rows []Setting
	for _, name := range names {
		rows = append(rows, Setting{Name: name, Type: t})
	}
	return rows
}

func ours(name, harmless, instead string) Setting {
	return Setting{Name: name, Class: Ours, Harmless: harmless, Instead: instead}
}

func unsafe(name, harmless, why, instead string) Setting {
	return Setting{Name: name, Class: Unsafe, Harmless: harmless, Why: why, Instead: cmp.Or(instead, "remove it")}
}
