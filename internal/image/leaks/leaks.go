// Package leaks applies the scanner of internal/catalogue/secrets to all files of an image. It adds the rules of
// Gitleaks (github.com/zricethezav/gitleaks), which are too large for hostcheck, and finds identities, histories and
// caches of the build machine by their paths.
//
// It reads every regular file completely, also programs and files of packages. It does not unpack compressed files.
package leaks

import (
	"context"
	"io/fs"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Finding and Allowance are the scanner's.
type (
	Finding   = secrets.Finding
	Allowance = secrets.Allowance
)

// Scan scans a file tree and returns the findings that are not allowed, sorted by path. An allowance that does not match exactly one finding and an unreadable
// file are errors, with which the findings are still returned.
func Scan(ctx context.Context, tree fs.FS, allow []Allowance) ([]Finding, error) {
	r, err := new(Scanner).FS(ctx, tree, allow)
	return r.Findings, err
}
