package configure

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/node/source"
)

// sourceCredentials are the credentials as the source provides them, whatever a reload has changed.
type sourceCredentials struct {
	reader  reference.Reader
	sources *source.Sources
}

func newSourceCredentials(o Options) sourceCredentials {
	reader := o.reader()
	reader.Unchanged = true
	return sourceCredentials{reader, o.sources()}
}

// value returns the source's value of a credential, or nil.
func (s sourceCredentials) value(name string) []byte {
	value, _ := s.reader.Read(context.Background(), reference.Reference("credential:"+name), seed.MaxCredentials)
	return value
}

// digests returns today's [change.Instead] for a credential.
func (s sourceCredentials) digests(name string) map[string]string {
	digests := map[string]string{}
	for _, other := range seed.Credentials() {
		if !credential.Together(name, other) {
			continue
		}
		if value := s.value(other); value != nil {
			digests[other] = digest.Bytes(value)
		}
	}
	return digests
}

// isSuperseded reports whether the source has got a new value since the change. A value that is missing does not count,
// because its volume may only be late.
func (s sourceCredentials) isSuperseded(name string, c change) bool {
	for other, now := range s.digests(name) {
		if now != c.Instead[other] {
			return true
		}
	}
	return false
}

// tagsOfChange leaves out the keys that can be read from a signed seed, or reading a seed would be as good as signing it.
func (s sourceCredentials) tagsOfChange(name string, c change) []string {
	exposed := s.sources.SeedSecrets().OnVolumes
	keys := slices.DeleteFunc(slices.Clone(tagKeys), func(key reference.Reference) bool {
		_, keyName := key.Split()
		return slices.Contains(exposed, keyName)
	})
	message := fmt.Appendf(nil, "Strongroom keeps a credential\n%q\n%q\n%s", name, c.Instead, c.Value)
	return s.tagsUnder(keys, message)
}

// tagKeys are the credentials that are too long to be guessed from a tag. The list must not depend on a node.hcl,
// because a planted one would name a key of its own.
var tagKeys = []reference.Reference{
	"credential:" + node.CredentialKey,
	"credential:strongroom.tls.client.key",
	"credential:strongroom.seal.client.key",
	"credential:strongroom.seal.token",
	"credential:strongroom.eab.key",
}

const (
	minTagKey = 20
	maxTagKey = 64 << 10
)

// tags returns an HMAC of the file for each secret credential that the node has. One tag is enough, so that the file
// outlasts the replacement of the other credentials.
func (s sourceCredentials) tags(k kept) []string {
	return s.tagsUnder(tagKeys, fmt.Appendf(nil, "Strongroom keeps a node.hcl\n%s\n%s\n%s", k.purpose(), k.Instead, k.Content))
}

// tagsUnder uses the source's values of the keys. A changed value may lie on the same partition as the tag.
func (s sourceCredentials) tagsUnder(keys []reference.Reference, message []byte) []string {
	var tags []string
	for _, from := range keys {
		key, err := s.reader.Read(context.Background(), from, maxTagKey)
		if err != nil || len(key) < minTagKey {
			continue
		}
		mac := hmac.New(sha256.New, key)
		mac.Write(message)
		tags = append(tags, hex.EncodeToString(mac.Sum(nil)))
	}
	return tags
}

func (s sourceCredentials) isTagged(k kept) bool {
	return slices.ContainsFunc(s.tags(k), func(tag string) bool { return slices.Contains(k.Tags, tag) })
}
