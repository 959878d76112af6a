// Package credential lets an admin's changes take the place of the systemd credentials that a node's source provides.
//
// systemd cannot replace a credential of the machine, or one of a running unit. So hostcheck configure publishes the
// changed values in memory, and every reader of credentials looks there first.
package credential

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/configsig"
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
	Vouchers map[string]*configsig.Voucher `json:"vouchers,omitempty"`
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
			return fmt.Errorf("no credential has the name %.40q; imagebuild help node-credentials lists the names", name)
		}
	}
	size := 0
	for name, value := range r.Values {
		if slices.Contains(r.Restore, name) {
			return errors.New("the credential " + name + " is given twice")
		}
		if err := checkValue(name, value); err != nil {
			return fmt.Errorf("invalid credential %s: %w", name, err)
		}
		size += len(value)
	}
	if size > MaxRequest {
		return fmt.Errorf("the credentials are larger than %d KiB together", MaxRequest>>10)
	}
	return nil
}

// checkValue refuses the wrong file, which no trial notices if nothing uses the credential yet. A key in the place of a
// certificate would also be kept on an unencrypted disk without consent.
func checkValue(name string, value []byte) error {
	if len(value) == 0 {
		return nil
	}
	if decoded, err := text.UTF8(value); err == nil && len(bytes.TrimSpace(decoded)) == 0 {
		return errors.New("the file is blank")
	}
	if !isCertificates(name) {
		return nil
	}
	_, err := certificates.Parse(value)
	return err
}

// Digest is what an admin signs. It names the cluster, because clusters may share their operators.
func Digest(cluster, name string, value []byte) string {
	return digest.Bytes(fmt.Appendf(nil, "%q %q %s", cluster, name, value))
}

// IsSecret reports whether a credential is anything but certificates or measurements.
func IsSecret(name string) bool { return !isCertificates(name) && lastPart(name) != "measurements" }

func isCertificates(name string) bool { return lastPart(name) == "crt" || lastPart(name) == "ca" }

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
