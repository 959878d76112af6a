package host

import "bytes"

// ProcessSummary is the part of a process that is read for all of them.
type ProcessSummary struct {
	PID          int      `json:"pid"`
	Parent       int      `json:"parent"` // 2 is kthreadd: the kernel itself started the program
	Name         string   `json:"name"`   // chosen by the process; unprintable characters are "?"
	UID          uint64   `json:"uid"`    // effective
	ControlGroup string   `json:"control_group"`
	Environment  []string `json:"environment,omitempty"` // names only, sorted
	// Secrets lists where something looks like a secret, without the secret: "argument 3: a Vault token",
	// "environment X: a Vault token".
	Secrets []string `json:"secrets,omitempty"`
	// Unreadable is the error when something of this process could not be read.
	Unreadable string `json:"unreadable,omitempty"`
}

// Processes answers ErrNotRunning.
func (NotRunning) Processes() ([]ProcessSummary, error) { return nil, ErrNotRunning }

// holdsToken is the regular expression vaultToken written out. It runs over all processes every ten seconds, and looks only
// at dots.
func holdsToken(b []byte) bool {
	for from := 0; ; {
		dot := bytes.IndexByte(b[from:], '.')
		if dot < 0 {
			return false
		}
		dot += from
		from = dot + 1
		start, fewest := 0, 0
		switch {
		case dot >= 3 && b[dot-3] == 'h' && b[dot-2] == 'v' && isKind(b[dot-1]):
			start, fewest = dot-3, 20
		case dot >= 1 && isKind(b[dot-1]):
			start, fewest = dot-1, 24
		default:
			continue
		}
		if start > 0 && isWord(b[start-1]) {
			continue
		}
		n := 0
		for _, c := range b[dot+1:] {
			if !(isWord(c) && c != '_' || fewest == 20 && (c == '_' || c == '-')) {
				break
			}
			if n++; n == fewest {
				return true
			}
		}
	}
}

func isKind(c byte) bool { return c == 's' || c == 'b' || c == 'r' }

func isWord(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_'
}
