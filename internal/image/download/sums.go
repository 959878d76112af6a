package download

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The lines of sha256sum, without and with --tag. In binary mode it writes a * in place of the second space, and it begins a line with a backslash if
// the name has escapes.
var (
	plainSum  = regexp.MustCompile(`^\\?([0-9a-fA-F]{64})[ \t][ *]?(.+)$`)
	taggedSum = regexp.MustCompile(`^\\?SHA(?:2-)?256 ?\((.+)\) ?= ?([0-9a-fA-F]{64})$`)
	thisDir   = regexp.MustCompile(`^(\./+)+`)
)

// findSum returns the first of names that is in a list of checksums, which it reads as sha256sum -c does. A file with two different digests is an error.
func findSum(text []byte, names []string) (name, sum string, err error) {
	found := map[string]string{}
	for i, line := range strings.Split(strings.TrimPrefix(string(text), "\ufeff"), "\n") {
		if line = strings.TrimLeft(strings.TrimSuffix(line, "\r"), " \t"); line == "" || line[0] == '#' {
			continue
		}
		var digest, file string
		if m := plainSum.FindStringSubmatch(line); m != nil {
			digest, file = m[1], m[2]
		} else if m := taggedSum.FindStringSubmatch(line); m != nil {
			file, digest = m[1], m[2]
		} else {
			return "", "", fmt.Errorf("line %d: want a SHA-256 and a file name", i+1)
		}
		file = thisDir.ReplaceAllString(file, "")
		if !slices.Contains(names, file) {
			continue
		}
		digest = strings.ToLower(digest)
		if before := found[file]; before != "" && before != digest {
			return "", "", fmt.Errorf("line %d: two different digests for %s", i+1, file)
		}
		found[file] = digest
	}
	for _, n := range names {
		if found[n] != "" {
			return n, found[n], nil
		}
	}
	return "", "", errors.New("no checksum for " + strings.Join(names, " or "))
}
