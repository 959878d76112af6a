package revision

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
)

const (
	keysPlace        = clusterdir.KeysDir
	credentialPrefix = "credential "
)

var (
	keyPatterns = []string{"keys/*.pub", "keys/*/*.pub", "keys/*.pem", "keys/*.crt", "keys/tpm-ca/*", "keys/company-ca/*", "keys/threshold.txt"}
	// recipientFile matches the files of keys/ whose owners get a secret. The other keys only verify signatures, or reach the
	// nodes through node.hcl.
	recipientFile = regexp.MustCompile(`^(admins/|holders/|provisioners/|fetchers/|readers/|directory\.pub$|([^/]+-)?ca\.(pem|crt)$)`)
	// recipientName matches such attributes of node.hcl and of the modules.
	recipientName  = regexp.MustCompile(`recipients(\[\])?$|[._](age|pgp|ca|provisioner)$|\.key_holders\b`)
	firstStartName = regexp.MustCompile(`^bootstrap\.|\.(key_holders|provisioner)\b`)
)

func (r *reader) isRecipient(a attribute) bool {
	isSpent := firstStartName.MatchString(a.name) && !r.isFirstStart
	namesNoKey := a.value == "[]" || (a.name == "cluster_ca" && a.value == keysPlace)
	if isSpent || namesNoKey || node.IsOfClientListener(a.name) {
		return false
	}
	return recipientName.MatchString(a.name) || a.isPublicKey()
}

func (r *reader) readKeys() error {
	return r.forEach(keyPatterns, func(file string, content []byte) {
		name := strings.TrimPrefix(file, keysPlace+"/")
		for _, key := range describeKeys(name, content) {
			s := setting{keysPlace, name + " = " + key}
			r.settings[s] = true
			if recipientFile.MatchString(name) {
				r.recipients[s] = true
			}
		}
	})
}

// describeKeys quotes no key that it does not recognize, because a private key may have been put there by mistake.
func describeKeys(name string, content []byte) []string {
	if path.Ext(name) == ".txt" {
		return statements(content)
	}
	described := describeCertificates(content)
	for _, line := range statements(content) {
		if _, err := agekey.Parse(line); err == nil {
			described = append(described, agekey.Bare(line))
		}
	}
	if described == nil {
		return []string{"SHA-256 " + digest.Bytes(content)}
	}
	return described
}

// describeCertificates returns nil for any other content.
func describeCertificates(content []byte) []string {
	parsed, _ := certificates.Parse(content)
	var described []string
	for _, c := range parsed {
		described = append(described, fmt.Sprintf("%s, SHA-256 %s", c.Subject, digest.Bytes(c.Raw)))
	}
	return described
}

// isOnlyForClients reports whether only the block client_listener uses a credential. The node does not trust such a CA.
func isOnlyForClients(config *node.Config, name string) bool {
	isOtherUse := func(u node.Use) bool {
		return u.From == node.Reference("credential:"+name) && !node.IsOfClientListener(u.Key)
	}
	return slices.Contains(config.ClientListener.Credentials(), name) && !slices.ContainsFunc(config.Uses(), isOtherUse)
}

// WithCredentialsOf returns the settings together with the credentials among some recipients.
func (s Settings) WithCredentialsOf(recipients Settings) Settings {
	all := s.expand()
	for recipient := range recipients.expand() {
		if strings.HasPrefix(recipient.line, credentialPrefix) {
			all[recipient] = true
		}
	}
	return all.group()
}

// addCredentialVersions counts credentials among the keys, so that no outdated copy brings an earlier value back.
func (r *reader) addCredentialVersions(nodeHCL []byte) {
	for name, version := range credential.VersionsIn(nodeHCL) {
		r.settings[setting{keysPlace, name + " = version " + version}] = true
	}
}

// addCredentialCAs adds the CAs that a new machine gets from other files than the directory's own.
func (r *reader) addCredentialCAs(place string, credentials []string, config *node.Config) {
	own := []string{r.Dir.Path(clusterdir.ClusterCA), r.Dir.Path(clusterdir.OperatorCA)}
	for _, entry := range credentials {
		name, file, isNamed := strings.Cut(entry, "=")
		if !isNamed {
			name = filepath.Base(entry)
			file = entry
		}
		if slices.Contains(own, file) {
			continue
		}
		content, _ := text.ReadFile(file) // The step that needs the file reports that it is missing.
		list := r.recipients
		if isOnlyForClients(config, name) {
			list = r.settings
		}
		for _, certificate := range describeCertificates(content) {
			list[setting{place, credentialPrefix + name + " = " + certificate}] = true
		}
	}
}
