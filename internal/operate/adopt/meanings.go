package adopt

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault/config"
)

// meaning says what becomes of some keys of node.hcl when they move from an old member to a node.
type meaning struct {
	block string // without labels; empty: the top level
	keys  string // patterns, with spaces between them
	// check reports how the value depends on the machine. nil: it means the same on every machine.
	check func(p *planner, k *item)
	// explain reports a value that the old configuration does not contain. nil: the value is only ever copied.
	explain func(p *planner, k *item)
}

// meanings contains every key that a step can write. The first row that matches counts. A key without a row gets a
// finding, and so does a value that was changed without an explanation. Tests require that neither happens.
var meanings = []meaning{
	{"", "api_addr", checkAnnounced, explainAPIAddr},
	{"", "cluster_addr", checkAnnounced, explainClusterAddr},
	{"cluster", "name", nil, fromTheCluster},
	{"auth", "mount", nil, fromTheCluster},
	{"audit", "*", nil, reportedByItsStep},
	{"license", "edition add_ons", nil, nil},
	{"raft", "performance_multiplier", nil, statesDefault},
	{"firewall", "strict_egress", nil, explainStrictEgress},
	{"firewall", "api_clients cluster_peers egress", nil, reportedByItsStep},

	{"join", "leader.address", checkLeader, reportedByItsStep},
	{"join", "auto_join", checkDiscovery, reportedByItsStep},
	{"join", "port server_name leader.server_name", nil, nil},

	{"seal", "address endpoint *_endpoint", namesService(sealUser), nil},
	{"seal", "slot", differs(slotNumber), nil},
	{"seal", "lib", reportedByItsStep, nil},
	{"seal", "*key_id *key_label key_name key_id_prefix key_ring crypto_key mount_path namespace disable_renewal server_name " +
		"region role_arn role_session_name project tenant_id vault_name environment resource client_id token_label *mechanism " +
		"rsa_* generate_key force_rw_session max_parallel disable_software_encryption timeout encrypt_alg tls12_ciphers", nil, nil},

	{"server", "default_lease_ttl max_lease_ttl disable_standby_reads", nil, statesDefault},
	{"server", "ui log_level log_format default_max_request_duration cluster_cipher_suites cache_size disable_cache " +
		"remove_irrevocable_lease_after administrative_namespace_path imprecise_lease_role_tracking disable_performance_standby " +
		"disable_sealwrap disable_indexing disable_sentinel_trace enable_response_header_raft_node_id " +
		"user_lockout.* replication.* adaptive_overload_protection.* reporting.* sentinel.*", nil, nil},
	{"server", "enable_response_header_hostname telemetry.enable_hostname_label", differsIf("true", hostName), nil},

	{"server.listener", "address", nil, reportedByItsStep},
	{"server.listener", "*_authorized_addrs", checkProxies, nil},
	{"server.listener", "custom_response_headers.default.Strict-Transport-Security", nil, explainHSTS},
	{"server.listener", "custom_response_headers.*", checkLabel, nil},
	{"server.listener", "tls_m??_version tls_*cipher_suites tls_key_exchange_preferences tls_require_and_verify_client_cert " +
		"tls_disable_client_certs max_* http_*_timeout proxy_protocol_behavior x_forwarded_for_* require_request_header " +
		"disable_replication_status_endpoints redact_* chroot_namespace telemetry.*", nil, nil},

	{"server.storage", "autopilot_redundancy_zone", reportedByItsStep, statesDefault},
	{"server.storage", "autopilot_upgrade_version", differs(fixedVersion), nil},
	{"server.storage", "performance_multiplier max_*_size trailing_logs snapshot_threshold *_interval raft_log_verifier_enabled", nil, nil},

	{"server.telemetry", "statsd_address statsite_address dogstatsd_addr", namesService(""), nil},
	{"server.telemetry", "stackdriver_project_id", checkStackdriver, nil},
	{"server.telemetry", "disable_hostname", differsIf("false", hostName), statesDefault},
	{"server.telemetry", "dogstatsd_tags metrics_prefix stackdriver_location stackdriver_namespace", differs(sharedLabel), nil},
	{"server.telemetry", "prometheus_retention_time usage_gauge_period *lease_metrics_* prefix_filter filter_default " +
		"maximum_gauge_cardinality add_mount_point_rollback_metrics stackdriver_debug_logs", nil, nil},

	{"server.service_registration", "address", namesService("Consul"), nil},
	{"server.service_registration", "service_address service_tags service_meta", differs(sharedLabel), nil},
	{"server.service_registration", "scheme service disable_registration tls_min_version *_timeout", nil, nil},
}

func meaningOf(name string) (m meaning, known bool) {
	for _, m := range meanings {
		for key := range strings.FieldsSeq(m.keys) {
			if matches, _ := path.Match(strings.TrimPrefix(m.block+"."+key, "."), name); matches {
				return m, true
			}
		}
	}
	return meaning{}, false
}

// subject names a key in a finding, by its old name if it has one.
func (k *item) subject() string { return cmp.Or(k.source, k.path()) }

var (
	indirectValue = regexp.MustCompile(`^(env|file)://`)
	placeholder   = regexp.MustCompile(`\$\{?[A-Za-z_]|\$\(|\{\{|<%`)
)

// checkMeanings asks of every value in node.hcl whether it means the same on a node.
func (p *planner) checkMeanings() {
	for _, k := range p.node.keys() {
		if len(k.values) == 0 {
			continue
		}
		if !k.answered && indirectValue.MatchString(k.value()) {
			k.ask("The old value refers to a variable or a file of the member, which a node does not have. Give the value itself.",
				cmp.Or(k.example, "VALUE"))
			continue
		}
		isAnnounced := k.parent == p.node // a node expands the templates in these
		if !k.answered && !isAnnounced && placeholder.MatchString(k.value()) {
			p.warn(k.subject(), unexpanded)
		}
		if m, _ := meaningOf(k.path()); m.check != nil {
			m.check(p, k)
		}
	}
}

// unexplained is the remedy for a gap in [meanings].
const unexplained = "Compare the value in node.hcl with that of the old members."

// explainValues reports every value in node.hcl that comes neither from the operator nor from the old configuration.
func (p *planner) explainValues() {
	for _, k := range p.node.keys() {
		switch m, known := meaningOf(k.path()); {
		case k.answered || len(k.values) == 0:
		case !known:
			p.find(Change, k.subject(), "It is not known whether this value means the same on a node.", unexplained)
		case p.isCopy(k):
		case m.explain == nil:
			p.find(Change, k.subject(), "node.hcl spells this value differently.", unexplained)
		default:
			m.explain(p, k)
		}
	}
	if len(p.statedDefaults) > 0 {
		p.find(Change, "defaults", "node.hcl adds "+list(distinct(p.statedDefaults))+". The old members use these values by "+
			"default, and a node has other defaults.", "To get a node's defaults, remove the keys after the move.")
	}
}

// isCopy reports whether the old configuration contains a key's value, in any spelling.
func (p *planner) isCopy(k *item) bool {
	words := func(values []string) []string {
		text := strings.ToLower(strings.Join(values, ","))
		return elements(strings.TrimRight(strings.TrimPrefix(text, "https://"), "/"))
	}
	same := func(old ...string) bool { return slices.EqualFunc(words(old), words(k.values), config.Same) }
	for _, s := range p.original.stanzas() {
		old := s.valuesOf(k.source)
		if len(old) > 0 && (same(old...) || same(old[len(old)-1])) {
			return true
		}
	}
	return false
}
