package keys

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// The values of [clusterdir.Options.ReplaceKey].
const (
	// ImageKeys are the keys that machines trust for as long as they exist.
	ImageKeys = "image"
	// NextCA adds a second root CA, and RootCA changes to it.
	NextCA = "next-ca"
	RootCA = "ca"
)

// The groups of secrets that no option names.
const (
	derivedKeys = "derived" // up replaces them with the directory key
	passwords   = "password"
)

const (
	loginKey    = clusterdir.KeysDir + "/" + pki.LoginKeyFile + keyfile.Suffix
	nextRootKey = clusterdir.KeysDir + "/next-ca.key" + keyfile.Suffix
)

// secret is an encrypted file that every admin can open.
type secret struct {
	file   string
	public string // the file that tells others to trust it, or ""
	group  string // with which it is replaced
	// usedWith is a file that the Packer template names if the cluster uses the secret. Empty means always.
	usedWith string
}

// keyTable lists the keys of a directory.
var keyTable = []secret{
	{operatorKey, clusterdir.OperatorCA, derivedKeys, ""},
	{loginKey, "", derivedKeys, ""},
	{clusterdir.BackupKey, clusterdir.BackupPublicKey, derivedKeys, ""},
	{rootKey, clusterdir.ClusterCA, RootCA, ""},
	{nextRootKey, "", NextCA, ""},
	{clusterdir.SigningKey, clusterdir.SigningPublicKey, ImageKeys, ""},
	{clusterdir.SeedKey, clusterdir.SeedPublicKey, ImageKeys, clusterdir.SeedPublicKey},
	{clusterdir.SecureBootKey, clusterdir.SecureBootCertificate, ImageKeys, clusterdir.SecureBootKey},
	{clusterdir.PCRPolicyKey, "", ImageKeys, clusterdir.PCRPolicyKey},
	{clusterdir.RecoveryKey, clusterdir.RecoveryPublicKey, ImageKeys, clusterdir.PCRPolicyKey},
}

// notPasswords matches the encrypted files that end by themselves or with their CA, and the id that is replaced with the store's secret.
var notPasswords = regexp.MustCompile(`^keys/(ticket-.*|restore|backup-access|prometheus\.pem)\.age$`)

// listSecrets returns the keys, and every other encrypted file as a password.
func listSecrets(dir clusterdir.Directory) []secret {
	all := slices.Clone(keyTable)
	files, _ := fs.Glob(os.DirFS(string(dir)), clusterdir.KeysDir+"/*"+keyfile.Suffix) // The pattern is valid.
	for _, file := range files {
		isKey := slices.ContainsFunc(keyTable, func(s secret) bool { return s.file == file })
		if !isKey && !notPasswords.MatchString(file) {
			all = append(all, secret{file: file, group: passwords})
		}
	}
	return all
}

func (s secret) exists(dir clusterdir.Directory) bool {
	_, missing := os.Stat(dir.Path(s.file))
	return missing == nil
}

func (s secret) isUsed(dir clusterdir.Directory) bool {
	return strings.Contains(readAll(dir, clusterdir.TemplateDir+"/*.hcl"), s.usedWith)
}

// readAll returns the text of the readable files that match a valid pattern.
func readAll(dir clusterdir.Directory, pattern string) string {
	var all []byte
	names, _ := fs.Glob(os.DirFS(string(dir)), pattern)
	for _, name := range names {
		content, _ := text.ReadFile(dir.Path(name))
		content, _ = text.UTF8(content)
		all = append(all, content...)
	}
	return string(all)
}

// credentialNames returns the names of the credentials that the inventory names, by file.
func credentialNames(dir clusterdir.Directory) map[string]string {
	names := map[string]string{clusterdir.ClusterCA: node.CredentialCA, clusterdir.OperatorCA: node.CredentialOperatorCA}
	for _, match := range credentialEntry.FindAllStringSubmatch(readAll(dir, "*.hcl"), -1) {
		names[match[2]] = match[1]
	}
	return names
}

var credentialEntry = regexp.MustCompile(`"(strongroom\.[\w.]+)=(?:\./)?([^"]+)"`)

// IsUsualNotice reports whether a node's notice only says that it was sent a node.hcl, or that its credentials were changed
// as the directory describes them.
func IsUsualNotice(dir clusterdir.Directory, notice string) bool {
	names, isAboutCredentials := StrayCredentials(dir, notice)
	return notice == node.KeptNotice || (isAboutCredentials && len(names) == 0)
}

// StrayCredentials returns the credentials of a node's notice that a new machine would lack, or would get again.
func StrayCredentials(dir clusterdir.Directory, notice string) (names []string, isAboutCredentials bool) {
	sentence, listed, _ := strings.Cut(notice, ": ")
	if sentence != credential.ChangedNotice && sentence != credential.RemovedNotice {
		return nil, false
	}
	described := slices.Collect(maps.Values(credentialNames(dir)))
	nodeHasThem := sentence == credential.ChangedNotice
	return slices.DeleteFunc(strings.Split(listed, ", "), func(name string) bool { return slices.Contains(described, name) == nodeHasThem }), true
}
