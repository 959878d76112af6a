// Package settingstest writes server blocks from the table of settings.
package settingstest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// special are the examples that depend on the setting, and not only on its type. CONSUL stands for Consul's address.
var special = map[string]string{
	"listener.tcp.address": "0.0.0.0:8300", settings.Consul + ".address": "https://CONSUL", "scheme": "https",
	"default_lease_ttl": "10m", "remove_irrevocable_lease_after": "3d", "max_json_depth": "200",
	"tls_min_version": "tls13", "logshipper_buffer_size": "1gb", "lockout_threshold": "3",
	"disable_registration": "false", "disable_hostname": "true", "x_forwarded_for_reject_not_present": "false",
	"x_forwarded_for_client_cert_header_decoders": "URL,BASE64", "service_meta": `{"tier":"1"}`,
	"token": "credential:strongroom.consul.token", "tls_key_file": "credential:strongroom.consul.client.key",
	"tls_cert_file": "credential:strongroom.consul.client.crt",
}

// Example returns a valid value of a free or bounded setting, within the default bounds.
func Example(s settings.Setting) string {
	for _, name := range []string{s.Name, s.Name[strings.LastIndexByte(s.Name, '.')+1:]} {
		if value, ok := special[name]; ok {
			return value
		}
	}
	if s.Type.Reference {
		return "credential:strongroom.consul.ca"
	}
	for _, value := range []string{
		"true", "20m", "100000", "3", "json", "warn", "tls13", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
		"allow_authorized", "10.4.0.0/24", "127.0.0.1:8125", "+vault.core",
	} {
		if v := (settings.Image{Server: s.Only}).Evaluate(Name(s), []string{value}); v.Problem == nil {
			return value
		}
	}
	return ""
}

// Name returns a name that a row matches.
func Name(s settings.Setting) string {
	return strings.NewReplacer("user_lockout.*", "user_lockout.ldap", "*.*", "default.x-frame-options", "*", "other").Replace(s.Name)
}

// Block returns the text of settings with their blocks, from dotted names and values.
func Block(values map[string]string) string {
	var out strings.Builder
	inner := map[string]map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		block, rest, nested := strings.Cut(name, ".")
		if !nested {
			fmt.Fprintf(&out, "%s = %q\n", name, values[name])
			continue
		}
		if inner[block] == nil {
			inner[block] = map[string]string{}
		}
		inner[block][rest] = values[name]
	}
	for _, block := range slices.Sorted(maps.Keys(inner)) {
		fmt.Fprintf(&out, "%s {\n%s}\n", block, Block(inner[block]))
	}
	return out.String()
}

// Everything returns a server block with all free and bounded settings of a server, except those to leave out.
func Everything(server string, leave func(name string) bool) string {
	values := map[string]string{}
	for _, s := range settings.Table() {
		if (s.Class == settings.Free || s.Class == settings.Bounded) && (s.Only == "" || s.Only == server) && !leave(s.Name) {
			values[Name(s)] = Example(s)
		}
	}
	return "server {\n" + Block(values) + "}\n"
}
