package clusterdir

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Directory is the path of the directory that describes one cluster. Everything in it except [OutDir] can be committed.
type Directory string

// The names in a directory that all platforms share, with forward slashes.
const (
	// TemplateDir contains the Packer template, its lock file, and whatever else the template reads.
	TemplateDir = "image"
	// KeysDir is also the directory of both CAs, in the layout of package pki.
	KeysDir = "keys"
	// OutDir contains only what a run can make or fetch again.
	OutDir   = "out"
	ImageDir = OutDir + "/image"
	// BackupsDir contains copies of backups and of images. Its files are not committed either.
	BackupsDir = "backups"

	GrantsFile            = KeysDir + "/grants.json"
	ClusterCA             = KeysDir + "/ca.pem"
	OperatorCA            = KeysDir + "/operator-ca.crt"
	SecureBootCertificate = KeysDir + "/secure-boot.pem"
	SigningPublicKey      = KeysDir + "/signing.pub"
	SeedPublicKey         = KeysDir + "/seed.pub"
	BackupPublicKey       = KeysDir + "/backup.pub"
	RecoveryPublicKey     = KeysDir + "/recovery.pub"
	ThresholdFile         = KeysDir + "/threshold.txt"

	// These private keys are encrypted. Every command that takes the path of a key accepts them.
	SecureBootKey = KeysDir + "/secure-boot.key.age"
	PCRPolicyKey  = KeysDir + "/pcr-policy.key.age"
	SigningKey    = KeysDir + "/signing.key.age"
	SeedKey       = KeysDir + "/seed.key.age"
	BackupKey     = KeysDir + "/backup.key.age"
	RecoveryKey   = KeysDir + "/recovery.key.age"

	// PrometheusKey is the encrypted certificate and key with which Prometheus reads the nodes. PrometheusFile is its copy in clear.
	PrometheusKey  = KeysDir + "/prometheus.pem.age"
	PrometheusFile = OutDir + "/prometheus.pem"

	// init encrypts the keys of an S3 store to these files.
	StoreAccessKey = KeysDir + "/backup-access.age"
	StoreSecretKey = KeysDir + "/backup-secret.age"
)

// Path returns the path of a name in the directory.
func (d Directory) Path(name string) string {
	return filepath.Join(string(d), filepath.FromSlash(name))
}

// SharedBackups returns the folder to which [BackupsDir] is a link with an absolute path, or "". With that link, a team
// without an object store says where all its copies of the directory find the backups.
func (d Directory) SharedBackups() string {
	folder, err := os.Readlink(d.Path(BackupsDir))
	if err != nil || !filepath.IsAbs(folder) {
		return ""
	}
	return folder
}

// Command returns a command line for a message, such as "imagebuild up prod --update". The verb may have several words.
func (d Directory) Command(verb string, flags ...string) string {
	return "imagebuild " + verb + " " + hints.Quote(append([]string{string(d)}, flags...)...)
}

// Is reports whether a path is the directory of a cluster. One of two files suffices, so that a directory which has lost
// the other is not taken for something else.
func Is(path string) bool {
	has := func(name string) bool {
		_, err := os.Stat(Directory(path).Path(name))
		return err == nil
	}
	return path != "" && (has(GrantsFile) || has(BackupKey))
}

// Enclosing returns the absolute path of the nearest directory of a cluster that contains the working directory, or "".
// The search ends at a shared directory such as /tmp, where another user could plant the files.
func Enclosing() Directory {
	path, err := os.Getwd()
	if err != nil {
		return ""
	}
	for !isShared(path) {
		if Is(path) {
			return Directory(path)
		}
		parent := filepath.Dir(path)
		if parent == path {
			break
		}
		path = parent
	}
	return ""
}

func isShared(path string) bool {
	info, err := os.Stat(path)
	return err != nil || info.Mode()&fs.ModeSticky != 0
}

// DigestOfText returns the SHA-256 of a committed file without its white space, because git may change line endings.
func DigestOfText(content []byte) string { return digest.Bytes(bytes.Join(bytes.Fields(content), nil)) }
