package snapshot

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// This file finds and opens what a folder of [Copies] contains from the time before it had its present permissions.

// Closed is a file or a folder that the team of the folder around it cannot use.
type Closed struct {
	Name  string // below the folder, with forward slashes
	Owner int
	info  fs.FileInfo
}

// ownForm matches what imagebuild writes below a folder of backups, which may contain a person's other files too.
var ownForm = sync.OnceValue(func() *regexp.Regexp {
	const backup = `[^/]+\.(snap\.age|image\.tar\.zst)(\.json|\.restored\.json|\.[^/]+\.(intact|damaged))?`
	const audit = `audit(/[^/]+(/[0-9]{4}-[0-9]{2}(/[^/]+\.jsonl\.zst\.age)?)?)?`
	return regexp.MustCompile(`^(` + ReplacedFolder + `|(` + ReplacedFolder + `/)?` + backup + `|` + audit + `)$`)
})

// settledAfter is the time without a change after which the pieces of a month are as open as their folder.
const settledAfter = 45 * 24 * time.Hour

// ofTeam returns the permissions for the members of a group, as three bits.
func (a access) ofTeam(gid int) fs.FileMode {
	if a.gid != gid {
		return a.mode & 0o7
	}
	return (a.mode>>3 | a.mode) & 0o7
}

// excludes reports whether a file or a folder gives the team less than this access does.
func (a access) excludes(info fs.FileInfo) bool {
	needed := a.ofTeam(a.gid)
	if !info.IsDir() {
		needed &= 0o4
	}
	return needed&^accessOf(info).ofTeam(a.gid) != 0
}

// Closed returns what the team cannot use, as far as this account can see it. A folder precedes its files.
func (f File) Closed() []Closed {
	team, err := accessAt(f.top)
	if err != nil {
		return nil
	}
	var closed []Closed
	// What cannot be listed is either closed, or reported by whoever reads it.
	_ = fs.WalkDir(os.DirFS(f.top), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return nil
		}
		info, err := entry.Info()
		if err != nil || !(info.IsDir() || info.Mode().IsRegular()) {
			return nil
		}
		isOwn := ownForm().MatchString(name)
		isSettledMonth := strings.Count(name, "/") == 2 && time.Since(info.ModTime()) > settledAfter
		switch {
		case isOwn && team.excludes(info):
			closed = append(closed, Closed{Name: name, Owner: accessOf(info).uid, info: info})
		case info.IsDir() && (!isOwn || isSettledMonth):
			return fs.SkipDir
		}
		return nil
	})
	return closed
}

// OpenToTeam gives the folder's group and permissions to what is [File.Closed], and returns what stays so. Only its owner
// can open a file.
func (f File) OpenToTeam() []Closed {
	team, err := accessAt(f.top)
	if err != nil {
		return nil
	}
	root, err := os.OpenRoot(f.top)
	if err != nil {
		return nil
	}
	defer root.Close()
	closed := f.Closed()
	if len(closed) == 0 {
		return nil
	}
	for _, c := range slices.Backward(closed) { // A folder comes last, so that an interrupted run leaves no month settled.
		c.open(root, team)
	}
	return f.Closed()
}

// open changes nothing if another account has exchanged the file for a link since it was listed.
func (c Closed) open(root *os.Root, team access) {
	file, err := root.Open(c.Name)
	if err != nil {
		return
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && os.SameFile(info, c.info) {
		_ = team.grant(file) // It stays closed.
	}
}
