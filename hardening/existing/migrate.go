package existing

// CurrentID translates the id of a check that a waiver or a report of 0.5.0 or earlier contains. It returns other ids unchanged.
func CurrentID(id string) string {
	if current, isRenamed := renamed[id]; isRenamed {
		return current
	}
	return id
}

var renamed = map[string]string{
	"arguments-secretless":    "process-secrets-absent",
	"audit-devices-enabled":   "api-audit-devices-two",
	"config-deterministic":    "vault-config-single",
	"config-secretless":       "vault-config-secretless",
	"core-dumps-off":          "memory-core-dumps-off",
	"firewall-inbound":        "network-default-deny",
	"kernel-crash-dumps-off":  "memory-crash-kernel-absent",
	"leases-short":            "vault-leases-bounded",
	"logs-managed":            "logs-shipped",
	"memory-locking-decided":  "memory-lock-decided",
	"memory-not-swapped":      "memory-swap-off",
	"plugins-protected":       "plugin-directory-protected",
	"policy-templates-strict": "vault-templates-strict",
	"remote-login-absent":     "ssh-absent",
	"root-tokens-none":        "api-root-tokens-none",
	"server-confined":         "vault-apparmor-confined",
	"server-files-protected":  "vault-config-immutable",
	"server-sandboxed":        "vault-privileges-confined",
	"server-unprivileged":     "vault-service-account",
	"shell-history-clean":     "shell-history-absent",
	"single-tenant":           "tenancy-units-known",
	"storage-own-partition":   "data-partitions-own",
	"tls-certificate-usable":  "tls-certificate-valid",
	"tls-hsts":                "tls-headers-strict",
	"tls-only":                "tls-plaintext-refused",
	"tls-outgoing":            "vault-seal-authenticated",
	"tls-strong":              "tls-versions-new",
	"user-lockout-on":         "api-user-lockout-effective",
}
