package answerfile

import (
	"path"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// fileSet has the downloaded files whose SHA-256 is not verified.
type fileSet struct {
	added   map[string]int // when, by fileKey
	names   map[string]int // how many of added have this last element
	removed []removal      // since the outermost mark
	all     []string       // ever added
	clock   int
}

type removal struct {
	file  string
	added int
}

func (f *fileSet) add(file string) {
	f.clock++
	f.all = append(f.all, file)
	f.put(fileKey(file), f.clock)
}

func (f *fileSet) put(key string, when int) {
	if f.added == nil {
		f.added, f.names = map[string]int{}, map[string]int{}
	}
	if _, ok := f.added[key]; !ok {
		f.names[path.Base(key)]++
	}
	f.added[key] = when
}

func (f *fileSet) remove(file string) {
	key := fileKey(file)
	if when, ok := f.added[key]; ok {
		f.removed = append(f.removed, removal{key, when})
		delete(f.added, key)
		f.names[path.Base(key)]--
	}
}

// mark begins a branch of the script, and restore ends it: files that were there before are back.
func (f *fileSet) mark() [2]int { f.clock++; return [2]int{len(f.removed), f.clock} }

func (f *fileSet) restore(mark [2]int) {
	for _, r := range f.removed[mark[0]:] {
		if r.added < mark[1] {
			f.put(r.file, r.added)
		}
	}
	f.removed = f.removed[:mark[0]]
}

// addAll adds all files that were ever added.
func (f *fileSet) addAll() {
	for _, file := range f.all {
		f.put(fileKey(file), f.clock)
	}
}

// fileKey is a path without the directory in which an installer mounts the installed system, since a command in a chroot does without it, too.
func fileKey(file string) string {
	file = path.Clean(file)
	for _, root := range []string{"/target/", "/mnt/sysimage/", "/mnt/sysroot/"} {
		if below, ok := strings.CutPrefix(file, root); ok {
			return "/" + below
		}
	}
	return file
}

// has reports whether a word names a file of the set: /tmp/a, if=/tmp/a, "$dir/a", ./a.
func (f *fileSet) has(word string) bool {
	if len(f.added) == 0 {
		return false
	}
	for part := range strings.FieldsFuncSeq(word, func(r rune) bool { return strings.ContainsRune("=:,;'\"()<>|& \t\n", r) }) {
		if strings.HasPrefix(part, "/") {
			if _, ok := f.added[fileKey(part)]; ok {
				return true
			}
			if !strings.ContainsAny(part, "*?[") {
				continue
			}
			for file := range f.added {
				if ok, _ := path.Match(fileKey(part), file); ok {
					return true
				}
			}
		} else if strings.ContainsAny(part, "./") && f.names[path.Base(part)] > 0 {
			return true
		}
	}
	return false
}

// uses reports a word that names a file whose SHA-256 is not verified.
func (s *shellCheck) uses(pos syntax.Pos, word string) {
	if s.unverified.has(word) {
		s.bad(pos, "%s is used before its SHA-256 is verified", word)
	}
}

// sumLine matches the input of `sha256sum -c`.
var sumLine = regexp.MustCompile(`^([0-9a-fA-F]{64}) [ *](/\S+)$`)

// comparison returns the file of `echo "DIGEST  FILE" | sha256sum -c`.
func comparison(cmd *syntax.BinaryCmd) (string, bool) {
	echo, sum := plainWords(cmd.X), plainWords(cmd.Y)
	if cmd.Op != syntax.Pipe || len(echo) != 2 || echo[0] != "echo" || len(sum) < 2 || sum[0] != "sha256sum" {
		return "", false
	}
	check := false
	for _, option := range sum[1:] {
		switch option {
		case "-c", "--check":
			check = true
		case "-", "--quiet", "--status", "--strict", "-s", "-w":
		default: // such as --ignore-missing
			return "", false
		}
	}
	match := sumLine.FindStringSubmatch(echo[1])
	if !check || match == nil {
		return "", false
	}
	return match[2], true
}

// plainWords returns the words of a simple command without expansions, nil for anything else.
func plainWords(stmt *syntax.Stmt) []string {
	call, ok := stmt.Cmd.(*syntax.CallExpr)
	if !ok || len(stmt.Redirs) > 0 || len(call.Assigns) > 0 || stmt.Negated || stmt.Background {
		return nil
	}
	var out []string
	for _, w := range call.Args {
		word := literal(w)
		if strings.Contains(word, expansion) {
			return nil
		}
		out = append(out, word)
	}
	return out
}
