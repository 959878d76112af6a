package render

import (
	"maps"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/httpclient"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
)

// ServerConfig renders the server's configuration from a node.hcl whose Identity is complete. The differences between
// Vault and OpenBao are in vaultOnly, listener and auditStanzas.
//
// It writes the node's defaults, of which the server block replaces some, and then the rest of that block. Some
// defaults are those of the server too (user lockout), and are explicit so that an upgrade does not change them. There
// is no retry_join, because the server would join a cluster before the node is verified.
func ServerConfig(p server.Product, c node.Config, baked Baked) []byte {
	w := &hclWriter{}
	top := c.Server.Top()
	w.comment("Written at each boot by hostcheck configure, from node.hcl.")
	w.set("cluster_name", c.ClusterName)
	w.set("api_addr", c.APIAddr)
	w.set("cluster_addr", c.ClusterAddr)
	switch p.ID {
	case "vault":
		vaultOnly(w, baked)
	case "openbao":
		// Since 2.5 standbys would answer reads by default, even one that is cut off and does not know of a revoked token. Older releases ignore the key.
		w.set("disable_standby_reads", !c.Raft.StandbyReads)
	}
	w.merge(p, top, "disable_standby_reads",
		preset{"ui", false}, preset{"log_level", "info"},
		preset{"default_lease_ttl", baked.DefaultLeaseTTL}, preset{"max_lease_ttl", baked.MaxLeaseTTL})

	licenseStanzas(p, w, c.License)

	w.newline()
	w.block("storage", []string{"raft"}, func() {
		w.set("path", p.Data)
		w.set("node_id", c.NodeID)
		presets := []preset{
			{"performance_multiplier", strconv.Itoa(c.Raft.PerformanceMultiplier)},
			{"autopilot_reconcile_interval", settings.ReconcileInterval(top.Block(settings.Raft))},
		}
		if p.ID == "vault" {
			presets = append(presets, preset{"trailing_logs", settings.VaultTrailingLogs})
		}
		w.merge(p, top.Block(settings.Raft), "", presets...)
		w.blocks(p, top.Block(settings.Raft))
	})

	pluginStanzas(p, w, c, baked)
	sealStanzas(p, w, c, baked)

	for _, l := range c.OpenListeners(baked.APIPort, baked.ClusterPort, TLSDirectory(p)+"/ca.crt") {
		w.newline()
		w.block("listener", []string{"tcp"}, func() { listener(p, w, l, baked) })
	}

	w.newline()
	w.block("user_lockout", []string{"all"}, func() {
		w.merge(p, top.Block("user_lockout.all"), "", preset{"lockout_threshold", "5"}, preset{"lockout_duration", "15m"},
			preset{"lockout_counter_reset", "15m"}, preset{"disable_lockout", false})
	})

	w.newline()
	w.block("telemetry", nil, func() { telemetry(p, w, c, baked) })

	w.blocks(p, top, settings.Raft, settings.Listener, "user_lockout.all", "telemetry")

	if p.ID == "openbao" {
		auditStanzas(w, c.Audit)
	}
	return w.bytes()
}

func listener(p server.Product, w *hclWriter, l node.OpenListener, baked Baked) {
	// The API's has both address families; the firewall restricts the clients.
	w.set("address", l.Address.String())
	w.set("cluster_address", l.Cluster.String())
	cert, key := TLSDirectory(p)+"/tls.crt", TLSDirectory(p)+"/tls.key"
	if l.ForClients {
		cert = SettingsDirectory(p) + "/" + serverconfig.ClientsCertFile
		key = SettingsDirectory(p) + "/" + serverconfig.ClientsKeyFile
	}
	w.set("tls_cert_file", cert)
	w.set("tls_key_file", key)
	presets := []preset{{"tls_min_version", baked.TLSMinVersion}}
	limits := node.ListenerLimits(baked.UploadTimeout)
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		presets = append(presets, preset{name, limits[name]})
	}
	w.merge(p, l.Settings, "address", presets...)
	// In a block, HCL 2 would refuse the quoted name of a status.
	w.object("custom_response_headers", func() { headers(p, w, l.Settings.Block(settings.Headers)) })
	w.blocks(p, l.Settings, settings.Headers)
	if p.ID == "openbao" {
		// The defaults since 2.5.0 and 2.5.3. Before, the second key is unknown, and generating a root token needs key shares alone.
		w.set("disable_unauthed_rekey_endpoints", true)
		w.set("disable_unauthed_generate_root_endpoints", true)
	}
}

func headers(p server.Product, w *hclWriter, written *settings.Block) {
	usual := written.Block(settings.Headers + ".default")
	w.object("default", func() { w.merge(p, usual, "", preset{settings.HSTS, []string{settings.HSTSDefault}}) })
	redirects := written.Block(settings.RedirectHeaders)
	w.object(`"307"`, func() { w.merge(p, redirects, "", preset{"Location", []string{httpclient.RetryLocation}}) })
	if written == nil {
		return
	}
	for _, status := range written.Blocks {
		if status != usual && status != redirects {
			w.object(hclString(status.Header[0]), func() { w.merge(p, status, "") })
		}
	}
}

func telemetry(p server.Product, w *hclWriter, c node.Config, baked Baked) {
	t, written := c.Telemetry, c.Server.Top().Block("telemetry")
	// Metric names do not contain the host name; disable_hostname in the telemetry block of node.hcl is for the agent's.
	presets := []preset{{"prometheus_retention_time", "24h"}, {"disable_hostname", true}}
	for _, o := range []preset{{"statsd_address", t.StatsDAddress}, {"metrics_prefix", t.MetricsPrefix}} {
		if o.value != "" {
			presets = append(presets, o)
		}
	}
	if len(t.DogStatsDTags) > 0 {
		presets = append(presets, preset{"dogstatsd_tags", t.DogStatsDTags})
	}
	w.merge(p, written, "dogstatsd_addr", presets...)
	if relay := DogStatsDRelay(c, baked); relay.Receiver != "" {
		w.comment("The agent relays these packets to " + relay.Receiver + ".")
		w.set("dogstatsd_addr", relay.Listen)
	}
	w.blocks(p, written)
}

// vaultOnly sets the options that OpenBao does not have. Since 1.20 Vault requires disable_mlock with Raft storage; OpenBao does not lock memory.
// Vault 1.21.1 warns about deny_slash_in_templated_paths and starts; releases with the fix of CVE-2026-5006 support it. OpenBao denies slashes since
// 2.6, unless a policy allows them.
func vaultOnly(w *hclWriter, baked Baked) {
	w.set("disable_mlock", !baked.MemoryLock)
	w.set("deny_slash_in_templated_paths", true)
}

// auditStanzas are for OpenBao, whose API cannot enable audit devices since 2.3.2. On Vault they are enabled through the API once there is a
// cluster. What it writes for a node.hcl must never change, or nodes of two releases could not succeed each other.
func auditStanzas(w *hclWriter, devices []node.AuditDevice) {
	for _, device := range devices {
		w.newline()
		w.block("audit", []string{device.Type, device.Path()}, func() {
			w.block("options", nil, func() {
				for _, name := range slices.Sorted(maps.Keys(device.Options)) {
					w.set(name, device.Options[name])
				}
			})
		})
	}
}
