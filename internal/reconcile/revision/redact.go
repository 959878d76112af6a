package revision

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// The files should contain only references to secrets, but Packer and Terraform accept the secrets themselves.
var (
	secretName = regexp.MustCompile(`(?i)passw|passphrase|secret|token|credential|authorization|headers|(api|access|private)_?key|(^|[._])(pin|pwd?|key)(\.default)?$`)
	secretText = regexp.MustCompile(`AGE-SECRET-KEY-|://[^/\s]+@|://\S+\?\S`)
	// reference matches a string that says where a secret is.
	reference = regexp.MustCompile(`^(credential|file|env):|^\$\{path\.root\}/|^([\w.-]+=)?keys/[\w./-]+$`)
	// harmless matches an expression without a literal, such as var.password or true.
	harmless = regexp.MustCompile(`^([A-Za-z][\w.-]*|\[\]|\{\})$`)
	checksum = regexp.MustCompile(` #[0-9a-f]{4}$`)
)

// line returns the attribute without any secret. Four digits of a checksum reveal that a secret has changed, and are too few
// to identify it. sensitive are the names below which all values are secret.
func (a attribute) line(sensitive []string) string {
	switch {
	case a.isSecret(sensitive):
		return a.name + " = (sensitive) #" + digest.Bytes([]byte(a.value))[:4]
	case a.isString:
		return a.name + " = " + strconv.Quote(a.value)
	}
	return a.name + " = " + a.value
}

func withoutChecksum(line string) string { return checksum.ReplaceAllString(line, "") }

func (a attribute) isSecret(sensitive []string) bool {
	switch {
	case a.isPublicKey():
		return false
	case a.isString && reference.MatchString(a.value):
		return false
	case !a.isString && harmless.MatchString(a.value):
		return false
	case secretText.MatchString(a.value), secrets.Redact(a.value) != a.value:
		return true
	case recipientName.MatchString(a.name):
		return false
	}
	name := a.name
	field := name[strings.LastIndex(name, ".")+1:]
	if a.isBelow("machine") { // A machine may be called secrets-1.
		name = field
	}
	isServerSecret, _ := backends.IsSecret(field)
	return isServerSecret || secretName.MatchString(name) || slices.ContainsFunc(sensitive, a.isBelow)
}

func (a attribute) isPublicKey() bool {
	_, err := agekey.Parse(a.value)
	return err == nil
}

func (a attribute) isBelow(name string) bool {
	return a.name == name || strings.HasPrefix(a.name, name+".") || strings.HasPrefix(a.name, name+"[")
}

// sensitiveNames returns the blocks that are declared sensitive, and all names in files of variables, in which people keep
// what they do not commit.
func sensitiveNames(files map[string][]attribute) []string {
	var names []string
	for place, attributes := range files {
		setsVariables := strings.HasSuffix(place, ".tfvars") || strings.HasSuffix(place, ".pkrvars.hcl")
		for _, a := range attributes {
			if setsVariables {
				names = append(names, a.name)
			}
			block, declares := strings.CutSuffix(a.name, ".sensitive")
			if declares && a.value != "false" {
				names = append(names, block)
			}
		}
	}
	return names
}
