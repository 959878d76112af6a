package twoyears

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The seeds above plainSeeds have a bucket and accidents, and a third of them have a key service.
const (
	plainSeeds          = 40
	seedWithAllServices = 42
)

func hasBucket(seed uint64) bool     { return seed > plainSeeds }
func hasKeyService(seed uint64) bool { return hasBucket(seed) && seed%3 == 0 }

// keyService is a server with the transit key prod.
type keyService struct {
	address    string
	ca         []byte
	issueToken func() string
	decrypt    func(ciphertext []byte) ([]byte, error)
}

// The files of the services' credentials, below prod.
const (
	accessFile = "keys/backup-access.age"
	secretFile = "keys/backup-secret.age"
	tokenFile  = "keys/seal-token.age"
)

const sinkBlock = `sink "s3" {
      endpoint   = "https://%s:%d"
      region     = "us-east-1"
      bucket     = %q
      prefix     = "prod/"
      access_key = "credential:strongroom.snapshot.access"
      secret_key = "credential:strongroom.snapshot.secret"
      ca_pem     = %q
    }`

const sealBlock = `auth "cert" {}

  seal "transit" {
    address         = %q
    key_name        = "prod"
    token           = "credential:strongroom.seal.token"
    ca              = "credential:strongroom.seal.ca"
    disable_renewal = true
  }`

// addServices changes the new directory, because all seeds share one init.
func (s *story) addServices() {
	c := s.onDuty.computer
	addCredential := func(name, file string) {
		c.edit(`credentials = \[`, fmt.Sprintf("${0}\n  \"strongroom.%s=%s\",", name, file))
	}
	if s.bucket != nil {
		s.happens("The backups go to a bucket.")
		c.edit(`sink "file" \{[^}]*\}`, fmt.Sprintf(sinkBlock, s.host(), s.bucket.port, bucketName, s.bucket.ca))
		addCredential("snapshot.access", accessFile)
		addCredential("snapshot.secret", secretFile)
		s.issueBucketKey()
	}
	if hasKeyService(s.seed) {
		s.happens("A key service unseals the servers.")
		s.keyService = s.startKeyService()
		c.edit(`auth "cert" \{\}`, fmt.Sprintf(sealBlock, s.keyService.address))
		c.write("prod/keys/seal-ca.pem", string(s.keyService.ca))
		addCredential("seal.ca", "keys/seal-ca.pem")
		addCredential("seal.token", tokenFile)
		s.issued[tokenFile] = s.keyService.issueToken()
	}
	s.encryptIssued(accessFile + secretFile + tokenFile)
}

func (s *story) issueBucketKey() { s.issued[accessFile], s.issued[secretFile] = s.bucket.issueKey() }

// encryptIssued does what the program age would, for the files that a text names.
func (s *story) encryptIssued(text string) {
	for file, value := range s.issued {
		if strings.Contains(text, file) {
			recipient := strings.TrimSpace(s.onDuty.read("prod/keys/directory.pub"))
			s.onDuty.write("prod/"+file, string(must.Get(keyfile.Encrypt([]byte(value), recipient))))
			delete(s.issued, file)
		}
	}
}

// replaceCredentials gets new values for the files that a task names, unless the admin already has them. It reports whether
// the task names any.
func (s *story) replaceCredentials(task string) bool {
	namesKey := strings.Contains(task, accessFile) || strings.Contains(task, secretFile)
	if namesKey && s.issued[accessFile] == "" {
		s.issueBucketKey()
	}
	namesToken := strings.Contains(task, tokenFile)
	if namesToken {
		s.issued[tokenFile] = s.keyService.issueToken()
	}
	s.encryptIssued(task)
	return namesKey || namesToken
}
