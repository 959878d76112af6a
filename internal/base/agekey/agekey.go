// Package agekey reads the public keys of people. It never starts one of age's plugins, because a node has none.
package agekey

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"filippo.io/age"
	"filippo.io/age/agessh"
	"filippo.io/age/plugin"
	"filippo.io/age/tag"
	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const kindsHint = `use the public key that age-keygen prints ("age1…"), or the line in ~/.ssh/id_ed25519.pub or id_rsa.pub (from 2048 bits)`

// Parse parses an age key, an SSH key, or the key of a hardware token. Its error never quotes the text, which may be the
// private key.
func Parse(text string) (age.Recipient, error) {
	upper := strings.ToUpper(text)
	for _, mark := range []string{"AGE-SECRET-KEY-", "AGE-PLUGIN-", "PRIVATE KEY-----", "PRIVATE KEY ----", "PUTTY-USER-KEY-FILE-"} {
		if strings.Contains(upper, mark) {
			return nil, invalid("this is the private key: generate a new key pair if others have seen it, and use the public key")
		}
	}
	for mark, format := range map[string]string{"BEGIN SSH2 PUBLIC KEY": "", "BEGIN PUBLIC KEY": " -m PKCS8", "BEGIN RSA PUBLIC KEY": " -m PEM"} {
		if strings.Contains(text, mark) {
			return nil, invalid("convert it with ssh-keygen -i" + format + " -f FILE")
		}
	}
	if strings.ContainsAny(text, "\r\n") {
		return nil, invalid("use exactly one key, on one line")
	}
	var recipient age.Recipient
	name, data, err := plugin.ParseRecipient(text)
	switch {
	case strings.HasPrefix(text, "ecdsa-"), strings.HasPrefix(text, "sk-"):
		return nil, invalid("this kind of SSH key cannot decrypt; " + kindsHint)
	case strings.HasPrefix(text, "ssh-"):
		//lint:ignore SA1019 People choose their own kind of key.
		recipient, err = agessh.ParseRecipient(text)
	case err != nil:
		recipient, err = ParseX25519(text)
	case name == "pq":
		recipient, err = age.ParseHybridRecipient(text)
	case name == "tag", name == "tagpq":
		//lint:ignore SA1019 People choose their own kind of key.
		recipient, err = tag.ParseRecipient(text)
	case name == "yubikey":
		recipient, err = newPIVRecipient(data)
	default:
		return nil, invalid(fmt.Sprintf(`a node cannot run age-plugin-%s: have the plugin print its key as "age1tag1…"`, name))
	}
	if err != nil {
		return nil, invalid(kindsHint)
	}
	return recipient, nil
}

func invalid(hint string) error { return hints.With(errors.New("invalid age public key"), hint) }

// Bare removes the comment of an SSH key, so that two spellings of a key are equal.
func Bare(text string) string {
	fields := strings.Fields(text)
	return strings.Join(fields[:min(2, len(fields))], " ")
}

// Short returns a key for people to compare: an SSH key as ssh-keygen -l shows it, and the digest of a very long one.
func Short(text string) string {
	if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text)); err == nil {
		return ssh.FingerprintSHA256(key)
	}
	if len(text) > 80 {
		return fmt.Sprintf("%.10s… with the SHA-256 %.16x", text, sha256.Sum256([]byte(text)))
	}
	return text
}
