package secrets

import (
	"errors"
	"fmt"
	"strings"
)

// Allowance accepts one finding.
type Allowance struct {
	Path        string `yaml:"path" json:"path"`
	Kind        string `yaml:"kind" json:"kind"`
	Fingerprint string `yaml:"fingerprint,omitempty" json:"fingerprint,omitempty"` // required if a file has several findings of the kind
	Reason      string `yaml:"reason" json:"reason"`
}

// Validate reports mistakes in an allowance.
func (a Allowance) Validate() error {
	var errs []error
	if a.Path == "" || a.Path[0] != '/' {
		errs = append(errs, fmt.Errorf("path %q is not absolute", a.Path))
	}
	if a.Kind == "" {
		errs = append(errs, errors.New("missing kind"))
	}
	if a.Reason == "" {
		errs = append(errs, errors.New("missing reason"))
	}
	return errors.Join(errs...)
}

// families maps a kind of this package to the beginning of the kinds that the rules of Gitleaks give the same secret.
var families = map[string]string{
	"github-token": "github-", "gitlab-pat": "gitlab-", "jwt": "jwt", "slack-token": "slack-", "vault-token": "vault-",
	NamedKind: "generic-",
}

// related reports whether two kinds can stand for the same secret.
func related(a, b string) bool {
	isOf := func(ours, other string) bool {
		prefix, ok := families[ours]
		return ok && strings.HasPrefix(other, prefix) && other != "vault-data" && other != "vault-token-file"
	}
	return a == b || isOf(a, b) || isOf(b, a)
}

// Covers reports whether an allowance accepts what a [Summary] lists. A summary has no fingerprints.
func (a Allowance) Covers(path, kind string) bool { return a.Path == path && related(a.Kind, kind) }

// named returns the indexes of the findings that an allowance names: those of its kind, or else those of a related one.
func (a Allowance) named(findings []Finding) []int {
	var exact, near []int
	for i, f := range findings {
		switch {
		case !a.Covers(f.Path, f.Kind), a.Fingerprint != "" && a.Fingerprint != f.Fingerprint:
		case a.Kind == f.Kind:
			exact = append(exact, i)
		default:
			near = append(near, i)
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return near
}

// Without removes the allowed findings. An allowance that does not name exactly one finding is an error, except that
// one of NamedKind may name none, since only a Summary lists such values.
func Without(findings []Finding, allow []Allowance) ([]Finding, error) {
	var errs []error
	allowed := make([]bool, len(findings))
	for _, a := range allow {
		switch named := a.named(findings); len(named) {
		case 0:
			if a.Kind != NamedKind {
				errs = append(errs, fmt.Errorf("allowance of %s in %s matches no finding: remove it", a.Kind, a.Path))
			}
		case 1:
			allowed[named[0]] = true
		default:
			var prints []string
			for _, i := range named {
				prints = append(prints, findings[i].Fingerprint)
			}
			errs = append(errs, fmt.Errorf("allowance of %s in %s matches %d findings: add the fingerprint of one (%v)", a.Kind, a.Path, len(named), prints))
		}
	}
	var left []Finding
	for i, f := range findings {
		if !allowed[i] {
			left = append(left, f)
		}
	}
	return left, errors.Join(errs...)
}
