package host

import (
	"io"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// FileSecrets lists what in a file looks like a secret, so that checks and recordings never contain the file itself.
type FileSecrets = secrets.Summary

// MaxScan is the size of the largest file that Secrets scans.
const MaxScan = 256 << 20

// FindSecrets scans a file for an implementation of Host. More than MaxScan bytes give ErrTooLarge.
func FindSecrets(file io.Reader) (FileSecrets, error) {
	limited := &io.LimitedReader{R: file, N: MaxScan + 1}
	found, err := secrets.Summarize(limited)
	if err == nil && limited.N == 0 {
		return FileSecrets{}, ErrTooLarge
	}
	return found, err
}
