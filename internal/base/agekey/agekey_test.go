package agekey

import (
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"filippo.io/age/plugin"
	"filippo.io/nistec"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAnUnusableKeyIsExplainedAndNeverQuoted(t *testing.T) {
	key := must.Get(Generate())
	public := key.Recipient().String()
	for text, want := range map[string]string{
		key.String():                                 "this is the private key",
		public[:40]:                                  "age-keygen prints",
		public + "\n" + public:                       "exactly one key",
		"ssh-ed25519 AAAA":                           "id_ed25519.pub",
		"sk-ssh-ed25519@openssh.com AAAA":            "cannot decrypt",
		plugin.EncodeRecipient("tpm", nil):           "cannot run age-plugin-tpm",
		plugin.EncodeRecipient("yubikey", []byte{0}): "age-keygen prints",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(hints.Render(err), want) || strings.Contains(hints.Render(err), text) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestThePrivateKeyOfAYubiKeyOpensItsStanza(t *testing.T) {
	token := must.Get(ecdh.P256().GenerateKey(rand.Reader))
	public := must.Get(nistec.NewP256Point().SetBytes(token.PublicKey().Bytes())).BytesCompressed()
	const fileKey = "0123456789abcdef"
	stanza := must.Get(must.Get(Parse(plugin.EncodeRecipient("yubikey", public))).Wrap([]byte(fileKey)))[0]

	ephemeral := must.Get(base64.RawStdEncoding.DecodeString(stanza.Args[1]))
	peer := must.Get(ecdh.P256().NewPublicKey(must.Get(nistec.NewP256Point().SetBytes(ephemeral)).Bytes()))
	key := must.Get(hkdf.Key(sha256.New, must.Get(token.ECDH(peer)), slices.Concat(ephemeral, public), "piv-p256", 32))
	got, err := must.Get(chacha20poly1305.New(key)).Open(nil, make([]byte, 12), stanza.Body, nil)
	digest := sha256.Sum256(public)
	if string(got) != fileKey || len(ephemeral) != 33 || stanza.Args[0] != base64.RawStdEncoding.EncodeToString(digest[:4]) {
		t.Errorf("%+v: got %q, %v", stanza, got, err)
	}
}
