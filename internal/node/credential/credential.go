// Package credential lets an admin's changes take the place of the systemd credentials that a node's source provides.
//
// systemd cannot replace a credential of the machine, or one of a running unit. So hostcheck configure publishes the
// changed values in memory, and every reader of credentials looks there first.
package credential

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/node/voucher"
)

// Values are credentials by their names. An empty value stands for a credential that is removed.
type Values map[string][]byte

// Names returns the sorted names.
func (v Values) Names() []string { return slices.Sorted(maps.Keys(v)) }

// Format prints only the names.
func (v Values) Format(f fmt.State, _ rune) { fmt.Fprint(f, v.Names()) }

// MaxRequest is the size of all values of one [Request].
const MaxRequest = 64 << 10

// Request is what an admin asks of a node's credentials.
type Request struct {
	Values  Values   `json:"values,omitempty"`
	Restore []string `json:"restore,omitempty"` // these get the source's value again
	// AllowUnencrypted lets a node without encrypted data keep a secret on its disk.
	AllowUnencrypted bool `json:"allow_unencrypted,omitempty"`
	// Vouchers are the admin's signatures of the [Digest] of each value.
	Vouchers map[string]*voucher.Voucher `json:"vouchers,omitempty"`
}

// IsZero reports whether the request leaves all credentials as they are.
func (r Request) IsZero() bool { return len(r.Values) == 0 && len(r.Restore) == 0 }

// Check refuses a request that no node could carry out. known are the names of all credentials.
func (r Request) Check(known []string) error {
	for _, name := range slices.Concat(r.Values.Names(), r.Restore) {
		if !slices.Contains(known, name) {
			if before, _, hasValue := strings.Cut(name, "="); hasValue {
				name = before + "=…"
			}
			return fmt.Errorf("no credential has the name %.40q; docs/node-config.md lists the names", name)
		}
	}
	size := 0
	for name, value := range r.Values {
		if slices.Contains(r.Restore, name) {
			return errors.New("the credential " + name + " is given twice")
		}
		size += len(value)
	}
	if size > MaxRequest {
		return fmt.Errorf("the credentials are larger than %d KiB together", MaxRequest>>10)
	}
	return nil
}

// Digest is what an admin signs. It names the cluster, because clusters may share their operators.
func Digest(cluster, name string, value []byte) string {
	return digest.Bytes(fmt.Appendf(nil, "%q %q %s", cluster, name, value))
}

// IsSecret reports whether a credential is anything but certificates or measurements.
func IsSecret(name string) bool {
	return !slices.Contains([]string{"crt", "ca", "measurements"}, lastPart(name))
}

// Together reports whether two credentials are the same, or only work as a set, like a certificate and its key.
func Together(a, b string) bool { return setOf(a) == setOf(b) }

func setOf(name string) string {
	part := lastPart(name)
	if slices.Contains([]string{"crt", "key", "id", "access", "secret", "session"}, part) {
		return strings.TrimSuffix(name, part)
	}
	return name
}

func lastPart(name string) string { return name[strings.LastIndex(name, ".")+1:] }

// Family returns the second part of a name, such as "seal".
func Family(name string) string {
	family, _, _ := strings.Cut(strings.TrimPrefix(name, "strongroom."), ".")
	return family
}
