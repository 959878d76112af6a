package host

import (
	"slices"
	"strings"
)

// settingVariables are the variables whose values [Process] reveals, because they are settings and not secrets.
var settingVariables = strings.Fields(`
	GOTRACEBACK VAULT_DISABLE_USER_LOCKOUT BAO_DISABLE_USER_LOCKOUT VAULT_CONFIG_PATH BAO_CONFIG_PATH
	VAULT_API_ADDR BAO_API_ADDR VAULT_UI BAO_UI VAULT_LICENSE_PATH VAULT_RAFT_PATH BAO_RAFT_PATH
	GOOGLE_APPLICATION_CREDENTIALS AWS_SHARED_CREDENTIALS_FILE HOME`)

// variableValues returns the settings among the items "NAME=value" of an environment, or nil if there are none.
func variableValues(items [][]byte) map[string]string {
	var out map[string]string
	for _, item := range items {
		name, value, ok := strings.Cut(string(item), "=")
		if _, repeated := out[name]; !ok || repeated || !slices.Contains(settingVariables, name) {
			continue // A Go program sees the first of several assignments.
		}
		if out == nil {
			out = map[string]string{}
		}
		out[name] = redactText(printable([]byte(value)))
	}
	return out
}
