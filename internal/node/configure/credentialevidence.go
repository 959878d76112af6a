package configure

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// sourceReader reads credentials as the source provides them.
func (o Options) sourceReader() reference.Reader {
	reader := o.reader()
	reader.Unchanged = true
	return reader
}

// sourceValue returns the source's value of a credential, or nil.
func (o Options) sourceValue(name string) []byte {
	value, _ := o.sourceReader().Read(context.Background(), reference.Reference("credential:"+name), seed.MaxCredentials)
	return value
}

// sourceDigests returns today's [change.Instead] for a credential.
func (o Options) sourceDigests(name string) map[string]string {
	digests := map[string]string{}
	for _, other := range seed.Credentials() {
		if !credential.Together(name, other) {
			continue
		}
		if value := o.sourceValue(other); value != nil {
			digests[other] = digest.Bytes(value)
		}
	}
	return digests
}

// isSuperseded reports whether the source has got a new value since the change. A value that is missing does not count,
// because its volume may only be late.
func (o Options) isSuperseded(name string, c change) bool {
	for other, now := range o.sourceDigests(name) {
		if now != c.Instead[other] {
			return true
		}
	}
	return false
}

// tagsOfChange leaves out the keys that can be read from a signed seed, or reading a seed would be as good as signing it.
func (o Options) tagsOfChange(name string, c change) []string {
	exposed := o.sources().SeedSecrets().OnVolumes
	keys := slices.DeleteFunc(slices.Clone(tagKeys), func(key reference.Reference) bool {
		_, keyName := key.Split()
		return slices.Contains(exposed, keyName)
	})
	message := fmt.Appendf(nil, "Strongroom keeps a credential\n%q\n%q\n%s", name, c.Instead, c.Value)
	return o.tagsUnder(keys, message)
}

// checkChange returns an error unless an admin has made the change.
func (e examiner) checkChange(name string, c change) error {
	isOwn := func(tag string) bool { return slices.Contains(c.Tags, tag) }
	if slices.ContainsFunc(e.tagsOfChange(name, c), isOwn) {
		return nil
	}
	if e.apiIsOff() {
		return errors.New("the source's node.hcl has no operator block")
	}
	if e.found.Source == node.ConfigPath {
		return nil // Whoever can plant a change can write the source too.
	}
	if c.Voucher == nil {
		return errors.New("it has neither an admin's signature nor an HMAC of this node")
	}
	return e.checkSigner(c.Voucher, configsig.Credential, credential.Digest(e.clusterName(), name, c.Value))
}

// following returns an examiner that also accepts the admins of the CAs that have succeeded the source's.
func (e examiner) following(successors []change) examiner {
	for _, c := range successors {
		if e.isSuperseded(node.CredentialOperatorCA, c) || e.checkChange(node.CredentialOperatorCA, c) != nil {
			continue
		}
		earlier := e.operators
		e.operators = func() ([]byte, error) {
			cas, err := earlier()
			return slices.Concat(cas, []byte("\n"), c.Value), err
		}
	}
	return e
}
