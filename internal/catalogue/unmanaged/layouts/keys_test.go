//go:build linux

package layouts

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

func TestKeysOfARealServerAreFoundAndNeverPrinted(t *testing.T) {
	t.Parallel()
	m := start(t, buildHostcheck(t), "hashicorp-package", "sound")
	left := map[string]string{
		"/etc/vault.d/init.file":            `Unseal Key 1: $key`,
		"/etc/cron.d/start":                 `@reboot root vault operator unseal $key`,
		"/etc/systemd/system/after.service": `Environment=UNSEAL_KEY=$key`,
		"/dev/shm/t":                        `root_token: $token`,
		"/home/kim/notes/old/out.yaml":      `recovery_keys_hex: [$key]`,
		"/opt/vault/data/unseal.key":        `$key`,
		"/root/.bash_history":               `vault operator unseal $key`,
		"/tmp/out":                          `{\"root_token\": \"$token\"}`,
		"/usr/local/bin/open":               `K=$key; vault operator unseal \$K`,
		"/var/log/cloud-init-output.log":    `Initial Root Token: $token`,
	}
	script := "key=$(cat /.test/key); token=$(cat /.test/token)\n"
	for file, text := range left {
		script += "mkdir -p " + path.Dir(file) + `; echo "` + text + `" >` + file + "\n"
	}
	m.run(script)
	var named []string
	findings(m.verify(), func(id string, o report.Observation) {
		if id == "unseal-keys-absent" && o.Outcome == control.Fail && !command.MatchString(o.Fix) {
			named = append(named, o.Source)
		}
	})
	slices.Sort(named)
	if want := slices.Sorted(maps.Keys(left)); !slices.Equal(named, want) {
		t.Errorf("named without a command as the fix:\n got %v\nwant %v", named, want)
	}
	printed := m.run("for format in --verbose --format=json; do hostcheck verify $format 2>&1 || [ $? = 1 ]; done")
	for secret := range strings.FieldsSeq(m.run("cat /.test/key /.test/token")) {
		if strings.Contains(printed, secret) {
			t.Error("a report contains a secret")
		}
	}
}
