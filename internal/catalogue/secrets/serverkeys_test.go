package secrets

import (
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// withKeys replaces the placeholders of a text by made-up secrets, which depend on a seed.
func withKeys(text string, seed byte) string {
	random := sha512.Sum512([]byte{seed})
	encode := base64.StdEncoding.EncodeToString
	letters := strings.NewReplacer("+", "", "/", "", "=", "").Replace(encode(random[:]))
	return strings.NewReplacer("@share", encode(random[:33]), "@only", encode(random[:32]), "@hex", hex.EncodeToString(random[:33]),
		"@digest", hex.EncodeToString(random[:32]), "@id", letters[:24], "@long", letters[:64]).Replace(text)
}

var leftBehind = []struct {
	file, text string
	want       ServerKeys
}{
	{"/a", "Unseal Key 1: @share\n\nInitial Root Token: hvs.@id\n", ServerKeys{Key: 1, RootToken: 3}},
	{"/a", "\x1b[0mRecovery Key 1: @only\x1b[0m\r\n\x1b[0mInitial Root Token: s.@id\x1b[0m\r\n", ServerKeys{Key: 1, RootToken: 2}},
	{"/a", "Unseal Key: @only\nRoot Token: 5f1c9a70-3be2-4d18-a6c4-0e7b92d3f841\n", ServerKeys{Key: 1, RootToken: 2}},
	{"/a", "{\n \"unseal_keys_hex\": [\n  \"@digest\"\n ]}", ServerKeys{Key: 2}},
	{"/a", `{"keys":["@digest"],"keys_base64":["@only"],"root_token":"s.@id"}`, ServerKeys{Key: 1, RootToken: 1}},
	{"/a", `"stdout": "{\n \"recovery_keys_b64\": [\n \"@share\"`, ServerKeys{Key: 1}},
	{"/a", "root_token: hvs.@long\nunseal_keys_b64:\n- @only\n", ServerKeys{Key: 2, RootToken: 1}},
	{"/a", "Key 1: @share\n\nVault unseal keys rekeyed with 5 key shares", ServerKeys{Key: 1}},
	{"/a", "Environment=VAULT_UNSEAL_KEY_2=@only", ServerKeys{Key: 1}},
	{"/a", "@reboot root vault operator unseal -address https://10.0.0.1:8200 @digest", ServerKeys{Key: 1}},
	{"/a", "ExecStartPost=/usr/local/bin/unseal.sh @only", ServerKeys{Key: 1}},
	{"/a", "FIRST='@only'\nbao operator unseal $FIRST", ServerKeys{Key: 1}},
	{"/a", "SHARES=(\n \"@hex\"\n)\n$V operator unseal $k", ServerKeys{Key: 2}},
	{"/a", `curl -d '{"key": "@digest"}' $A/v1/sys/unseal`, ServerKeys{Key: 1}},
	{"/a", "Vault, production\nalice: @share\n", ServerKeys{Key: 2}},
	{"/a", "@share\n@share\n", ServerKeys{Key: 1}},
	{"/a", "KEY1=@share\n", ServerKeys{Key: 1}},
	{"/etc/default/vault", "KEY1=@hex\n", ServerKeys{Key: 1}},
	{"/etc/vault.d/key", "@only\n", ServerKeys{Key: 1}},
	{"/root/unsealKey/0", "@digest", ServerKeys{Key: 1}},
	{"/a", "export VAULT_TOKEN=hvs.@id", ServerKeys{RootToken: 1}},
	{"/srv/rootkey", "s.@id", ServerKeys{RootToken: 1}},
	{"/a", "bao login s.@id", ServerKeys{Token: 1}},
	{"/root/sink", "s.@id", ServerKeys{Token: 1}},

	{file: "/root/sink", text: "hvs.@long"},
	{file: "/etc/vault.d/init.txt", text: "Unseal Key 1: wcBM@long@long\nInitial Root Token: wcBM@long@long"},
	{file: "/a", text: "Unseal Key 1: " + strings.Repeat("x", 44) + "\nRoot Token: hvs." + strings.Repeat("X", 24)},
	{file: "/a", text: "UNSEAL_KEY=$(cat /run/key)\nroot_token = s.generateRootTokenForTest\nvault operator unseal $UNSEAL_KEY"},
	{file: "/a", text: "SHA256=@digest\necho '@digest  vault.zip'\nencrypt = \"@only\"\nPresharedKey = @only\nvault operator unseal\n@digest\n"},
	{file: "/var/log/vault/audit.log", text: `{"path":"/sys/unseal","key":"hmac-sha256:@digest"}`},
	{file: "/opt/vault/tls/key.pem", text: "@long\n@share\n-----END"},
	{file: "/opt/vault/unseal.sha256", text: "@digest\n"},
	{file: "/opt/vault/data/core/_keyring", text: `{"Value":"@long@long"}`},
	{file: "/etc/wireguard/key", text: "@only\n"},
	{file: "/a/go.sum", text: "github.com/hashicorp/vault v1.0.0 h1:@only\n"},
	{file: "/a", text: "vault:$y$j9T$abc$@share:19000\nvault: /var/lib/Some/Very/Long/Path/Of/44/Character\n"},
}

func TestServerKeysAreFoundAsPeopleLeaveThem(t *testing.T) {
	for _, c := range leftBehind {
		for seed := range byte(100) {
			if got := must.Get(FindServerKeys(c.file, strings.NewReader(withKeys(c.text, seed)))); got != c.want {
				t.Errorf("%s with %q, seed %d: got %+v, want %+v", c.file, c.text, seed, got, c.want)
				break
			}
		}
	}
}

func TestServerKeyIsFoundBetweenTwoChunks(t *testing.T) {
	for _, boundary := range []int{smallBuffers.Size - MostAfter, smallBuffers.Size} {
		for lines := boundary - 70; lines < boundary; lines += 3 {
			text := strings.Repeat("\n", lines) + withKeys("vault operator unseal @only", 0) + strings.Repeat("\n", smallBuffers.Size)
			if got := must.Get(FindServerKeys("/a", strings.NewReader(text))); got.Key != lines+1 {
				t.Fatalf("after %d lines: %+v", lines, got)
			}
		}
	}
}

func TestImagesAreScannedForNamedKeysToo(t *testing.T) {
	if found := must.Get(Summarize(strings.NewReader(withKeys("unseal_keys_hex:\n- @hex\nroot_token: s.@id\n", 0)))); len(found.Shapes) != 2 {
		t.Errorf("found %v", found)
	}
}

func TestUnsealKeyInAVariableIsRedacted(t *testing.T) {
	if got := Redact(withKeys("UNSEAL_KEY_1=@share", 0)); got != "UNSEAL_KEY_1="+Redacted {
		t.Error(got)
	}
}

func FuzzFindServerKeys(f *testing.F) {
	for _, c := range leftBehind {
		f.Add(c.file, withKeys(c.text, 0))
	}
	f.Fuzz(func(t *testing.T, file, text string) {
		found, err := FindServerKeys(file, strings.NewReader(text))
		if err != nil || max(found.Key, found.RootToken, found.Token) > strings.Count(text, "\n")+1 {
			t.Errorf("%+v, %v", found, err)
		}
	})
}

func BenchmarkFindServerKeys(b *testing.B) {
	line := withKeys(`{"time":"2026-01-01T00:00:00Z","client_token":"hmac-sha256:@digest","request":{"path":"kv/data/app"}}`+"\n", 0)
	log := strings.Repeat(line, 10<<20/len(line))
	b.SetBytes(int64(len(log)))
	for b.Loop() {
		must.Get(FindServerKeys("/var/log/vault/audit.log", strings.NewReader(log)))
	}
}
