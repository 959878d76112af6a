package resource

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Account is an entry of the account database. The name "*" stands for all accounts: none has a usable password or a login
// shell, and only root has user ID 0.
type Account struct {
	Name string `yaml:"name" json:"name"`           // the name of the account, or "*"
	UID  int    `yaml:"uid" json:"uid,omitempty"`   // the user and group ID
	Home string `yaml:"home" json:"home,omitempty"` // the home directory
	// Description is the GECOS field.
	Description string `yaml:"description" json:"description,omitempty"`
}

var (
	accountName = lazy.Regexp(`^([a-z_][a-z0-9_-]*|\*)$`)
	noLogin     = map[string]bool{"/usr/sbin/nologin": true, "/sbin/nologin": true, "/bin/false": true, "/usr/bin/false": true}
)

func (a *Account) Key() control.Key { return control.Key{Kind: "account", Name: a.Name} }

func (a *Account) Validate() error {
	var r require
	r.that(accountName().MatchString(a.Name), "name %q is not an account name", a.Name)
	if a.Name == "*" {
		r.that(a.UID == 0 && a.Home == "" && a.Description == "", "uid, home and description are not allowed with name \"*\"")
		return r.err()
	}
	r.that(a.UID > 0 && a.UID < 1000, "uid %d is not that of a system account (1 to 999)", a.UID)
	r.that(strings.HasPrefix(a.Home, "/"), "home %q is not an absolute path", a.Home)
	r.that(!strings.ContainsAny(a.Description, "\":\n"), "description contains a quote, colon or line break")
	return r.err()
}

// Render writes a sysusers.d file. It is applied when the image is baked, because /etc is read-only on a node.
func (a *Account) Render(control.Profile) ([]overlay.Fragment, error) {
	if a.Name == "*" {
		return nil, nil
	}
	return []overlay.Fragment{overlay.File("/usr/lib/sysusers.d/60-strongroom-"+a.Name+".conf",
		fmt.Sprintf("u %s %d %q %s /usr/sbin/nologin\n", a.Name, a.UID, a.Description, a.Home))}, nil
}

func (a *Account) Verify(_ context.Context, h host.Host, _ control.Stage) []control.Observation {
	o := onDisk(a.Key())
	passwd, err := h.ReadFile("/etc/passwd")
	if err != nil {
		o.missing("/etc/passwd", "readable", err)
		return o.out
	}
	accounts, err := parseColonFile(string(passwd), 7)
	if err != nil {
		o.unknown("/etc/passwd", "seven fields per line", err)
		return o.out
	}
	if a.Name == "*" {
		a.verifyEveryone(o, h, accounts)
		return o.out
	}
	a.verifyOne(o, accounts)
	return o.out
}

func (a *Account) verifyOne(o *observe, accounts [][]string) {
	id := strconv.Itoa(a.UID)
	want := fmt.Sprintf("uid %s, gid %s, home %s, no login shell", id, id, a.Home)
	got, ok, others := "no such account", false, "none"
	found := false
	for _, f := range accounts {
		switch {
		case f[0] == a.Name && !found: // libc uses the first entry of a name
			found = true
			got = fmt.Sprintf("uid %s, gid %s, home %s, shell %s", f[2], f[3], f[5], f[6])
			ok = f[2] == id && f[3] == id && f[5] == a.Home && noLogin[f[6]]
		case userID(f[2]) == userID(id):
			others = join(others, "none", f[0])
		}
	}
	o.check("/etc/passwd "+a.Name, want, got, ok)
	o.equal("/etc/passwd other accounts with uid "+id, "none", others)
}

// userID parses an ID as libc does, with leading zeros. An invalid ID counts as root's, so that it fails the check.
func userID(field string) uint32 {
	n, err := strconv.ParseUint(field, 10, 32)
	if err != nil {
		return 0
	}
	return uint32(n)
}

func (a *Account) verifyEveryone(o *observe, h host.Host, accounts [][]string) {
	shells, roots, included := "none", "root", "none"
	for _, f := range accounts {
		if includes(f[0]) {
			included = join(included, "none", f[0])
		}
		if !noLogin[f[6]] {
			shells = join(shells, "none", f[0]+" ("+f[6]+")")
		}
		if userID(f[2]) == 0 && f[0] != "root" {
			roots = join(roots, "", f[0])
		}
	}
	o.equal("/etc/passwd login shells", "none", shells)
	o.equal("/etc/passwd uid 0", "root", roots)
	o.equal("/etc/passwd entries for NIS (+, -)", "none", included)

	shadow, err := h.ReadFile("/etc/shadow")
	if err != nil {
		o.missing("/etc/shadow", "no usable password", err)
		return
	}
	entries, err := parseColonFile(string(shadow), 9)
	if err != nil {
		o.unknown("/etc/shadow", "nine fields per line", err)
		return
	}
	usable := "none"
	inShadow := map[string]bool{}
	for _, f := range entries {
		inShadow[f[0]] = true
		// crypt(3) never returns a string that starts with these characters, so no password can match.
		if !strings.HasPrefix(f[1], "!") && !strings.HasPrefix(f[1], "*") || includes(f[0]) {
			usable = join(usable, "none", f[0])
		}
	}
	for _, f := range accounts {
		if f[1] != "x" && !strings.HasPrefix(f[1], "!") && !strings.HasPrefix(f[1], "*") || f[1] == "x" && !inShadow[f[0]] {
			usable = join(usable, "none", f[0])
		}
	}
	o.equal("/etc/shadow usable passwords", "none", usable)
}

// includes reports whether an entry makes libc's compat service include accounts from NIS: "+", "+name", "+@netgroup", or the
// same with "-".
func includes(name string) bool {
	return strings.HasPrefix(name, "+") || strings.HasPrefix(name, "-")
}

// join appends to a comma-separated list, whose initial value is a word for "nothing".
func join(list, nothing, item string) string {
	if list == nothing {
		return item
	}
	return list + ", " + item
}

func parseColonFile(content string, fields int) ([][]string, error) {
	var out [][]string
	n := 0
	for line := range strings.Lines(content) {
		n++
		line = strings.TrimRight(line, "\n")
		if line == "" {
			continue
		}
		f := strings.Split(line, ":")
		if len(f) != fields {
			return nil, fmt.Errorf("line %d: %d fields, want %d", n, len(f), fields)
		}
		out = append(out, f)
	}
	return out, nil
}
