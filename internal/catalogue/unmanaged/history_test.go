package unmanaged_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
)

var (
	serviceToken = "hv" + "s." + strings.Repeat("aB3dE5gH", 3)
	shortToken   = "s" + "." + strings.Repeat("aB3dE5gH", 3)

	commandsWithSecrets = []string{
		"cd /; VAULT_TOKEN=" + serviceToken + " terraform apply",
		"echo " + shortToken + " > t",
		": 1700000000:0;bao login -no-print s3cret",
		"vault login -method userpass username=kim password='s3cret'",
		"vault login token=s3cret",
		"docker exec v /bin/vault operator unseal -address https://v:8200 czNjcmV0Cg==",
		"vault unseal czNjcmV0",
		"vault operator generate-root -decode=s3cret -otp=s3cret",
		"vault unwrap s3cret",
		"vault server -dev -dev-root-token-id=s3cret",
		"export VAULT_ADDR=https://v BAO_TOKEN=\"s3cret\"",
		"- cmd: set -gx VAULT_TOKEN s3cret",
		"UNSEAL_KEY_1=czNjcmV0",
		`curl --header "x-vault-token: s3cret" $VAULT_ADDR/v1/sys/mounts`,
		`curl -d '{"key": "czNjcmV0"}' https://v:8200/v1/sys/unseal`,
		`curl https://v/v1/auth/ldap/login/kim -d "{\"password\":\"s3cret\"}"`,
		"echo -n s3cret | sudo vault login -",
		"vault kv put a/b c=- <<< s3cret",
		"vault kv put -mount=a b c='$3cret'",
		"vault write database/config/a \\\n  username=$USER \\\n  root=s3cret",
	}
	commandsWithoutSecrets = []string{
		"vault status", "ls vault kv", "vault login", "vault login -", "vault login -method=oidc", "vault login 2>/dev/null",
		"vault login -method userpass username=kim", "vault login $TOKEN", `vault login "$(cat t)"`, "vault login < t",
		"vault operator unseal", "vault operator unseal -reset", "vault operator raft list-peers", "vault operator init",
		"vault operator unseal -address https://v:8200", "vault token lookup -accessor abc", "vault kv get -field=token a/b",
		"export VAULT_TOKEN=$(vault login -token-only)", "export VAULT_TOKEN=", "unset VAULT_TOKEN", "VAULT_TOKEN_FILE=t make",
		`curl -H "X-Vault-Token: $VAULT_TOKEN" $VAULT_ADDR/v1/sys/mounts`, `echo "$T" | vault login -`,
		`printf '%s' "$T" | vault login -`, "vault write -f transit/keys/a", "vault kv put a/b c=@file d=- e=$E",
		"vault write -format=json a/b @data.json", "ansible-vault edit a.yml", "grep 'vault login' notes",
		"ssh files.abcdefghijklmnopqrstuvwx.example", "make \\\n  all", "ends with \\",
	}
)

func historyFindings(t *testing.T, h host.Host) []control.Observation {
	t.Helper()
	return verify(t, controls(t)["shell-history-absent"], h)
}

func withHistory(t *testing.T, commands ...string) host.Host {
	t.Helper()
	m := hardened()
	m.File("/root/.bash_history", strings.Join(commands, "\n")+"\n")
	return m.host(t)
}

func TestHistoryFailsForValuesOnly(t *testing.T) {
	for want, commands := range map[control.Outcome][]string{
		control.Fail: commandsWithSecrets, control.Pass: commandsWithoutSecrets,
	} {
		for _, command := range commands {
			found := historyFindings(t, withHistory(t, command))
			if control.Worst(found) != want {
				t.Errorf("%s: want %s:\n%s", command, want, text(found))
			}
			if report := text(found); strings.Contains(report, "3cret") || strings.Contains(report, "aB3d") {
				t.Errorf("the report contains the secret:\n%s", report)
			}
		}
	}
}

func TestHistoryFixDeletesOnlyTheFindings(t *testing.T) {
	all := append(append([]string{"ls"}, commandsWithSecrets...), commandsWithoutSecrets...)
	fix := historyFindings(t, withHistory(t, all...))[0].Fix
	file := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(file, []byte(strings.Join(all, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	want := "ls\n" + strings.Join(commandsWithoutSecrets, "\n") + "\n"
	for range 2 {
		script := strings.ReplaceAll(fix, "/root/.bash_history", file)
		if out, err := exec.Command("sh", "-eu", "-c", script).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s\n%s", err, out, fix)
		}
		if got, err := os.ReadFile(file); err != nil || string(got) != want {
			t.Fatalf("%v: the history is now\n%s", err, got)
		}
	}
	// Whoever pastes the fix has it in their own history.
	if found := historyFindings(t, withHistory(t, fix)); control.Worst(found) != control.Pass {
		t.Errorf("the fix is a finding itself:\n%s", text(found))
	}
}

func TestRecordedHistoryHasTheResultButNoSecret(t *testing.T) {
	m := hardened()
	m.File("/root/.histfile", "mysql -ps3cret\n"+strings.Join(commandsWithSecrets, "\n")).File("/root/.vault-token", "s3cret")
	recorder := capture.NewRecorder(m.host(t))
	live := historyFindings(t, recorder)
	var recording strings.Builder
	if _, err := recorder.WriteTo(&recording); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(recording.String(), "3cret") || strings.Contains(recording.String(), "aB3d") {
		t.Errorf("the recording contains a secret:\n%s", &recording)
	}
	replay, err := capture.ReplayBytes([]byte(recording.String()))
	if err != nil {
		t.Fatal(err)
	}
	again := historyFindings(t, replay)
	if len(live) != 2 || len(again) != 2 || again[0].Got != live[0].Got || again[1].Got != live[1].Got {
		t.Errorf("the host:\n%s\nits recording:\n%s", text(live), text(again))
	}
}
