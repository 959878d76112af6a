package sign_test

import (
	"bytes"
	"encoding/hex"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/sign"
)

var now = time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)

// newKey makes a key a year before now.
func newKey(t testing.TB, algorithm packet.PublicKeyAlgorithm, lifetime time.Duration) *openpgp.Entity {
	t.Helper()
	e, err := openpgp.NewEntity("Builder", "", "builder@example.com", &packet.Config{
		Algorithm: algorithm, RSABits: 2048, KeyLifetimeSecs: uint32(lifetime.Seconds()), Time: func() time.Time { return now.AddDate(-1, 0, 0) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func secret(t testing.TB, e *openpgp.Entity) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := e.SerializePrivate(&b, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func armored(t *testing.T, text []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := armor.Encode(&b, openpgp.PrivateKeyType, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// An installer has gpgv and nothing of ours.
func TestGpgvVerifies(t *testing.T) {
	gpgv, err := exec.LookPath("gpgv")
	if err != nil {
		t.Fatal(err)
	}
	for name, algorithm := range map[string]packet.PublicKeyAlgorithm{"ed25519": packet.PubKeyAlgoEdDSA, "rsa": packet.PubKeyAlgoRSA} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			key := newKey(t, algorithm, 0)
			var public bytes.Buffer
			if err := key.Serialize(&public); err != nil {
				t.Fatal(err)
			}
			const message = "the overlay"
			var signatures [2]bytes.Buffer
			for i, text := range [][]byte{secret(t, key), armored(t, secret(t, key))} {
				signer, err := sign.ReadKey(text, nil, now)
				if err != nil {
					t.Fatal(err)
				}
				if err := signer.Sign(&signatures[i], strings.NewReader(message)); err != nil {
					t.Fatal(err)
				}
			}
			if !bytes.Equal(signatures[0].Bytes(), signatures[1].Bytes()) {
				t.Error("two signatures of the same bytes differ")
			}
			verify := func(message string) error {
				for name, content := range map[string][]byte{"key.gpg": public.Bytes(), "m": []byte(message), "m.sig": signatures[0].Bytes()} {
					if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
						t.Fatal(err)
					}
				}
				cmd := exec.Command(gpgv, "--keyring", "./key.gpg", "m.sig", "m")
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "GNUPGHOME="+dir)
				out, err := cmd.CombinedOutput()
				t.Logf("%s", out)
				return err
			}
			if err := verify(message); err != nil {
				t.Error("gpgv refuses a good signature")
			}
			if err := verify("the 0verlay"); err == nil {
				t.Error("gpgv takes a flipped byte")
			}
		})
	}
}

func TestReadKeyRefuses(t *testing.T) {
	good := newKey(t, packet.PubKeyAlgoEdDSA, 0)
	var public bytes.Buffer
	if err := good.Serialize(&public); err != nil {
		t.Fatal(err)
	}
	protected := newKey(t, packet.PubKeyAlgoEdDSA, 0)
	if err := protected.EncryptPrivateKeys([]byte("open sesame"), nil); err != nil {
		t.Fatal(err)
	}
	var locked bytes.Buffer
	if err := protected.SerializePrivateWithoutSigning(&locked, nil); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		text       []byte
		passphrase string
		says       string
	}{
		"nothing":          {nil, "", "the file has 0 keys"},
		"noise":            {[]byte("noise"), "", "cannot read the secret key: not an OpenPGP key"},
		"public half":      {public.Bytes(), "", "only has the public key"},
		"expired":          {secret(t, newKey(t, packet.PubKeyAlgoEdDSA, 24*time.Hour)), "", "cannot sign"},
		"two keys":         {append(secret(t, good), secret(t, newKey(t, packet.PubKeyAlgoEdDSA, 0))...), "", "the file has 2 keys"},
		"no passphrase":    {locked.Bytes(), "", "there is no passphrase"},
		"wrong passphrase": {locked.Bytes(), "sesame", "wrong passphrase"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := sign.ReadKey(tt.text, []byte(tt.passphrase), now); err == nil || !strings.Contains(hints.Render(err), tt.says) {
				t.Errorf("got %v, want an error that says %q", err, tt.says)
			}
		})
	}
	signer, err := sign.ReadKey(locked.Bytes(), []byte("open sesame"), now)
	if err != nil {
		t.Fatal(err)
	}
	if err := signer.Sign(io.Discard, strings.NewReader("x")); err != nil {
		t.Error(err)
	}
}

func FuzzReadKey(f *testing.F) {
	f.Add(secret(f, newKey(f, packet.PubKeyAlgoEdDSA, 0)))
	f.Add([]byte("-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n=AAAA\n-----END PGP PRIVATE KEY BLOCK-----\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if signer, err := sign.ReadKey(text, []byte("x"), now); err == nil && signer.Fingerprint() == "" {
			t.Error("a key without a fingerprint")
		}
	})
}

// Keys arrive in mails, notes and files that Windows has saved.
func TestReadKeyAsPeopleSaveIt(t *testing.T) {
	builder := newKey(t, packet.PubKeyAlgoEdDSA, 0)
	key := string(armored(t, secret(t, builder)))
	var public bytes.Buffer
	if err := builder.Serialize(&public); err != nil {
		t.Fatal(err)
	}
	publicKey := strings.ReplaceAll(string(armored(t, public.Bytes())), "PRIVATE", "PUBLIC")
	var wide []byte
	for _, c := range []byte("\r\n" + key) {
		wide = append(wide, c, 0)
	}
	for name, saved := range map[string]string{
		"line above":            "Key of the builder:\n" + key,
		"line above in Latin-1": "Schl\xfcssel\n" + key,
		"byte-order mark":       "\xef\xbb\xbf" + key,
		"CRLF":                  strings.ReplaceAll(key, "\n", "\r\n"),
		"UTF-16":                "\xff\xfe" + string(wide),
		"indented":              "  " + strings.ReplaceAll(key, "\n", "\n  "),
		"public key below":      key + "\n" + publicKey,
	} {
		signer, err := sign.ReadKey([]byte(saved), nil, now)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if want := hex.EncodeToString(builder.PrimaryKey.Fingerprint); !strings.EqualFold(signer.Fingerprint(), want) {
			t.Errorf("%s: key %s, want %s", name, signer.Fingerprint(), want)
		}
	}
	other := string(armored(t, secret(t, newKey(t, packet.PubKeyAlgoEdDSA, 0))))
	for name, tt := range map[string]struct{ text, says string }{
		"two keys in two blocks": {key + "\n" + other, "the file has 2 keys, want one"},
		"cut off at the start":   {key[:strings.Index(key, "\n\n")], "the armored key is damaged"},
		"PEM":                    {"-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", "a PEM file, want an OpenPGP key"},
		"message":                {strings.ReplaceAll(key, "PRIVATE KEY BLOCK", "MESSAGE"), `armored block "PGP MESSAGE", want a key`},
	} {
		if _, err := sign.ReadKey([]byte(tt.text), nil, now); err == nil || !strings.Contains(hints.Render(err), tt.says) {
			t.Errorf("%s: got %v, want an error that says %q", name, err, tt.says)
		}
	}
}
