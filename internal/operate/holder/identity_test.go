package holder

import (
	"bytes"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/plugin"
	"filippo.io/age/tag"
	"filippo.io/hpke"
	"filippo.io/nistec"
	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestMain also makes the test's program a plugin of age, whose identity contains the key that a token would keep.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "age-plugin-token" {
		os.Exit(m.Run())
	}
	p := must.Get(plugin.New("token"))
	p.HandleIdentity(func(data []byte) (age.Identity, error) { return token(data), nil })
	os.Exit(p.Main())
}

type token []byte

func (t token) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	if stanzas[0].Type != "p256tagv2" {
		return nil, age.ErrIncorrectIdentity
	}
	key := must.Get(hpke.DHKEM(ecdh.P256()).NewPrivateKey(t))
	encapsulated := must.Get(base64.RawStdEncoding.DecodeString(stanzas[0].Args[1]))
	recipient := must.Get(hpke.NewRecipient(encapsulated, key, hpke.HKDFSHA256(), hpke.ChaCha20Poly1305(), []byte("age-encryption.org/p256tagv2")))
	return recipient.Open(nil, stanzas[0].Body)
}

func file(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "key")
	must.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func answering(passphrase string) *plugin.ClientUI {
	return &plugin.ClientUI{RequestValue: func(string, string, bool) (string, error) { return passphrase, nil }}
}

func withPassphrase(content string) string {
	recipient := must.Get(age.NewScryptRecipient("sesame"))
	recipient.SetWorkFactor(2)
	var out bytes.Buffer
	w := must.Get(age.Encrypt(&out, recipient))
	must.Get(io.WriteString(w, content))
	must.Do(w.Close())
	return out.String()
}

func TestEveryKindOfKeyOpensItsOwnShareOnly(t *testing.T) {
	directory := t.TempDir()
	must.NoError(t, os.Symlink(must.Get(os.Executable()), directory+"/age-plugin-token"))
	t.Setenv("PATH", directory)
	plain := must.Get(agekey.Generate())
	hybrid := must.Get(age.GenerateHybridIdentity())
	edwards := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	large := must.Get(rsa.GenerateKey(rand.Reader, 2048))
	hardware := must.Get(ecdh.P256().GenerateKey(rand.Reader))
	point := must.Get(nistec.NewP256Point().SetBytes(hardware.PublicKey().Bytes())).BytesCompressed()
	//lint:ignore SA1019 Hardware tokens have P-256 keys.
	classic := must.Get(tag.NewClassicRecipient(point))
	line := func(key any) string { return string(ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(key)))) }
	encoded := func(block *pem.Block, err error) string { return string(pem.EncodeToMemory(must.Get(block, err))) }
	foreign := must.Get(keyshares.Envelope{Recipient: must.Get(agekey.Generate()).Recipient().String()}.Encrypt([]byte("other")))

	for name, pair := range map[string][2]string{
		"age, saved on Windows": {"\ufeff" + plain.Recipient().String() + "\r\n", "\ufeff# a comment\r\n" + plain.String() + " \r\n"},
		"age with a passphrase": {plain.Recipient().String(), withPassphrase(plain.String())},
		"post-quantum":          {hybrid.Recipient().String(), hybrid.String()},
		"RSA":                   {line(large.Public()), encoded(ssh.MarshalPrivateKey(large, ""))},
		"SSH with a passphrase": {line(edwards.Public()), encoded(ssh.MarshalPrivateKeyWithPassphrase(edwards, "", []byte("sesame")))},
		"hardware":              {classic.String(), plugin.EncodeIdentity("token", hardware.Bytes())},
	} {
		t.Run(name, func(t *testing.T) {
			owner := must.Get(ParseHolder("alice=" + file(t, pair[0])))
			e := must.Get(keyshares.Envelope{Recipient: owner.Key}.Encrypt([]byte("share")))
			h := Holder{Identity: NewIdentity(file(t, pair[1]), answering("sesame")), opened: map[string]opening{}}
			own, others, err := h.Own([]PendingShare{{Envelope: foreign}, {Envelope: e}})
			if err != nil || len(own) != 1 || len(others) != 1 || string(must.Get(h.Open(e))) != "share" {
				t.Errorf("got %d own and %d other shares, %v", len(own), len(others), err)
			}
		})
	}
}

func TestAWrongIdentityOrHolderIsExplainedAndNeverQuoted(t *testing.T) {
	key := must.Get(agekey.Generate())
	check := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(hints.Render(err), want) || strings.Contains(hints.Render(err), key.String()[20:40]) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for name, want := range map[string]string{
		file(t, key.Recipient().String()):     "no private key",
		file(t, key.String()[:60]):            "no private key",
		file(t, withPassphrase(key.String())): "passphrase is wrong",
		key.String():                          "not the name of a file",
	} {
		_, err := NewIdentity(name, answering("wrong")).Keys()
		check(err, want)
	}
	for argument, want := range map[string]string{
		key.String(): "no valid name", "alice=" + key.String(): "this is the private key",
		"alice=" + file(t, key.String()): "this is the private key", "alice=missing.pub": "no such file",
		"alice=" + file(t, key.Recipient().String()+"\n"+must.Get(agekey.Generate()).Recipient().String()): "contains 2 keys",
	} {
		_, err := ParseHolder(argument)
		check(err, want)
	}
}

func TestMistypedPassphraseIsAskedForThreeTimes(t *testing.T) {
	plain := must.Get(agekey.Generate())
	edwards := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	locked := must.Get(ssh.MarshalPrivateKeyWithPassphrase(edwards, "", []byte("sesame")))
	for public, private := range map[string]string{
		plain.Recipient().String(): withPassphrase(plain.String()),
		string(ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(edwards.Public())))): string(pem.EncodeToMemory(locked)),
	} {
		e := must.Get(keyshares.Envelope{Recipient: strings.TrimSpace(public)}.Encrypt([]byte("share")))
		open := func(answers ...string) ([]byte, error) {
			ui := &plugin.ClientUI{RequestValue: func(string, string, bool) (string, error) {
				answer := answers[0]
				answers = answers[1:]
				return answer, nil
			}}
			h := Holder{Identity: NewIdentity(file(t, private), ui), opened: map[string]opening{}}
			return h.Open(e)
		}
		if share, err := open("", "sesam", "sesame"); string(share) != "share" {
			t.Errorf("%s: the third attempt has failed: %v", public, err)
		}
		if _, err := open("a", "b", "c", "sesame"); err == nil || !strings.Contains(err.Error(), "the passphrase is wrong") {
			t.Errorf("%s: three wrong attempts give %v", public, err)
		}
	}
}

func sshKeyOf(seed byte) (ed25519.PrivateKey, string) {
	key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize))
	return key, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(key.Public())))))
}

func TestOnlyAPersonsKeyIsTakenFromTheFilesOfSSH(t *testing.T) {
	_, own := sshKeyOf(1)
	_, other := sshKeyOf(2)
	for before, refusal := range map[string]string{
		`cert-authority`:                   "certificate authority",
		`principals="a,b",Cert-Authority`:  "certificate authority",
		`@cert-authority *.example.net`:    "certificate authority",
		`*@example.net cert-authority`:     "certificate authority",
		`@revoked *`:                       "revoked",
		`git.example.net,192.0.2.1`:        "key of a host",
		`[git.example.net]:2222`:           "key of a host",
		`|1|c2FsdA==|aGFzaA==`:             "key of a host",
		`restrict,command="rrsync -ro /a"`: "",
		`expiry-time="20200101"`:           "",
	} {
		line := before + " " + other + " a comment\n"
		if keys, err := ReadPublicKeys(file(t, own+"\n"+line)); !slices.Equal(keys, []string{own}) {
			t.Errorf("%s, beside a person's key: got %v, %v", before, keys, err)
		}
		_, err := ReadPublicKeys(line)
		if (err == nil) != (refusal == "") || err != nil && !strings.Contains(hints.Render(err), refusal) {
			t.Errorf("%s, alone: got %v, want %q", before, err, refusal)
		}
	}
	for _, before := range []string{"", `no-pty,from="10.0.0.0/8"`, `environment="A=cert-authority"`, `expiry-time="29990101"`, "bob@example.net"} {
		if keys, err := ReadPublicKeys(own + "\n" + before + " " + other + " cert-authority\n"); len(keys) != 2 {
			t.Errorf("%s: got %v, %v", before, keys, err)
		}
	}
}

func TestPublicKeyInAnotherFormatNamesItsConversion(t *testing.T) {
	for content, want := range map[string]string{
		"-----BEGIN PUBLIC KEY-----\n":         "ssh-keygen -i -m PKCS8 -f",
		"-----BEGIN RSA PUBLIC KEY-----\n":     "ssh-keygen -i -m PEM -f",
		"PuTTY-User-Key-File-3: ssh-ed25519\n": "this is the private key",
	} {
		if _, err := ReadPublicKeys(file(t, content)); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// lockedKey returns the file of an SSH key whose header names a cipher and a number of rounds.
func lockedKey(key ed25519.PrivateKey, cipher string, rounds uint32) string {
	options := ssh.Marshal(struct {
		Salt   string
		Rounds uint32
	}{"salt", rounds})
	header := ssh.Marshal(struct {
		Cipher, KDF     string
		Options         []byte
		Count           uint32
		Public, Private []byte
	}{cipher, "bcrypt", options, 1, must.Get(ssh.NewPublicKey(key.Public())).Marshal(), make([]byte, 16)})
	return string(pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: append([]byte("openssh-key-v1\x00"), header...)}))
}

func TestPrivateKeyInAnotherFormatNamesItsConversionBeforeAnyQuestion(t *testing.T) {
	key, _ := sshKeyOf(1)
	const rewrite = "ssh-keygen -p -Z aes256-ctr -f '"
	for _, c := range []struct{ content, cause, remedy string }{
		{lockedKey(key, "aes256-gcm@openssh.com", 16), "aes256-gcm", rewrite},
		{lockedKey(key, "chacha20-poly1305@openssh.com", 16), "chacha20", rewrite},
		{lockedKey(key, "aes128-ctr", 16), "aes128-ctr", rewrite},
		{lockedKey(key, "aes256-ctr", 5000), "5000 rounds", rewrite},
		{"-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n", "PKCS #8", rewrite},
		{"PuTTY-User-Key-File-3: ssh-ed25519\r\nEncryption: none\r\n", "PuTTY", "-O private-openssh-new"},
		{"---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----\n", "ssh.com", "-O private-openssh-new"},
	} {
		path := filepath.Join(t.TempDir(), "my key")
		must.NoError(t, os.WriteFile(path, []byte(c.content), 0o600))
		_, err := NewIdentity(path, nil).Keys()
		if err == nil || !strings.Contains(hints.Render(err), c.cause) || !strings.Contains(hints.Render(err), c.remedy) {
			t.Errorf("%s: got %v", c.cause, err)
		}
	}
}

func TestUsualKeyWithAnotherCipherIsExplainedWhenItIsNeeded(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv(IdentityVariable, "")
	locked, lockedPublic := sshKeyOf(1)
	plain, plainPublic := sshKeyOf(2)
	must.NoError(t, os.Mkdir(home+"/.ssh", 0o700))
	must.NoError(t, os.WriteFile(home+"/.ssh/id_ed25519", []byte(lockedKey(locked, "aes256-gcm@openssh.com", 16)), 0o600))
	must.NoError(t, os.WriteFile(home+"/.ssh/id_rsa", pem.EncodeToMemory(must.Get(ssh.MarshalPrivateKey(plain, ""))), 0o600))
	h := Holder{Identity: NewIdentity("", answering("sesame")), opened: map[string]opening{}}
	must.Get(h.Open(must.Get(keyshares.Envelope{Recipient: plainPublic}.Encrypt([]byte("share")))))
	_, err := h.Open(must.Get(keyshares.Envelope{Recipient: lockedPublic}.Encrypt([]byte("share"))))
	if err == nil || !strings.Contains(hints.Render(err), "ssh-keygen -p") {
		t.Errorf("got %v", err)
	}
	if own := must.Get(h.Identity.PublicKey()); own != plainPublic {
		t.Errorf("a new directory would get the key %s", own)
	}
}
