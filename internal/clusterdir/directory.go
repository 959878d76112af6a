package clusterdir

import "path/filepath"

// Directory is the path of the directory that describes one cluster. Everything in it except [OutDir] can be committed.
type Directory string

// The names in a directory that all platforms share, with forward slashes.
const (
	// TemplateDir contains the Packer template, its lock file, and whatever else the template reads.
	TemplateDir = "image"
	// KeysDir is also the directory of both CAs, in the layout of package authority.
	KeysDir = "keys"
	// OutDir contains only what a run can make or fetch again.
	OutDir   = "out"
	ImageDir = OutDir + "/image"

	ClusterCA             = KeysDir + "/ca.pem"
	OperatorCA            = KeysDir + "/operator-ca.crt"
	SecureBootCertificate = KeysDir + "/secure-boot.pem"
	SigningPublicKey      = KeysDir + "/signing.pub"
	SeedPublicKey         = KeysDir + "/seed.pub"

	// These private keys are encrypted. Every command that takes the path of a key accepts them.
	SecureBootKey = KeysDir + "/secure-boot.key.age"
	PCRPolicyKey  = KeysDir + "/pcr-policy.key.age"
	SigningKey    = KeysDir + "/signing.key.age"
	SeedKey       = KeysDir + "/seed.key.age"
	BackupKey     = KeysDir + "/backup.key.age"
	RecoveryKey   = KeysDir + "/recovery.key.age"
)

// Path returns the path of a name in the directory.
func (d Directory) Path(name string) string {
	return filepath.Join(string(d), filepath.FromSlash(name))
}

// Command returns a command line for a message, such as "imagebuild up prod --update".
func (d Directory) Command(verb string, flags ...string) string {
	return Quote(append([]string{"imagebuild", verb, string(d)}, flags...)...)
}
