package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// maxCopied is the size above which a file that this copy has too, such as a plugin, is linked instead of written.
const maxCopied = 4 << 20

// checkout writes the files of a commit as the repository stores them. It runs no filter, because one such as git-crypt or
// LFS would take keys and content from this computer.
type checkout struct {
	tree
	commit string
	top    string // of this copy
	folder string // of the cluster, below top, with forward slashes
	into   *os.Root
	done   map[string]bool
	links  map[string]string
}

// entry is a file of a commit.
type entry struct {
	name, object string
	size         int
	isLink       bool
}

// outwards matches a relative path that leaves its folder.
var outwards = regexp.MustCompile(`(?:\.\./)+[\w.-][\w./-]*`)

// run writes the cluster's folder and what its files refer to, because the rest of a repository may be large.
func (c *checkout) run(ctx context.Context) error {
	for wanted := []string{c.folder}; len(wanted) > 0; {
		entries, err := c.list(ctx, wanted)
		if err != nil {
			return err
		}
		wanted, err = c.write(ctx, entries)
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.links)) { // They come last, so that no file is written through one.
		_ = os.Symlink(filepath.FromSlash(c.links[name]), filepath.Join(c.into.Name(), name)) // A clone on Windows may lack them too.
	}
	return nil
}

// list returns the files at some paths that have not been written.
func (c *checkout) list(ctx context.Context, paths []string) ([]entry, error) {
	listed, err := c.gitAtRemote(ctx, fetchTime, slices.Concat([]string{"ls-tree", "-r", "-z", "--long", "--full-tree", c.commit, "--"}, paths)...)
	var entries []entry
	for line := range strings.SplitSeq(listed, "\x00") {
		about, name, _ := strings.Cut(line, "\t")
		fields := strings.Fields(about) // mode, type, object and size
		if len(fields) != 4 || fields[1] != "blob" || c.done[name] {
			continue
		}
		c.done[name] = true
		size, _ := strconv.Atoi(fields[3]) // write notices a wrong one.
		entries = append(entries, entry{name: name, object: fields[2], size: size, isLink: fields[0] == "120000"})
	}
	return entries, err
}

// write returns the paths to which the files refer.
func (c *checkout) write(ctx context.Context, entries []entry) (referenced []string, _ error) {
	var copied []entry
	reader := c.tree
	for _, e := range entries {
		if err := c.into.MkdirAll(path.Dir(e.name), 0o700); err != nil {
			return nil, err
		}
		if e.size > maxCopied && c.hasSame(ctx, e) {
			c.links[e.name] = filepath.Join(c.top, e.name)
			continue
		}
		copied = append(copied, e)
		reader.input += e.object + "\n"
	}
	contents, err := reader.gitAtRemote(ctx, fetchTime, "cat-file", "--batch=") // A partial clone may ask its remote.
	if err != nil {
		return nil, err
	}
	for _, e := range copied {
		if len(contents) < e.size+2 {
			return nil, fmt.Errorf("git has not returned %s", e.name)
		}
		content := contents[1 : 1+e.size] // An empty line precedes it, and a line break follows.
		contents = contents[e.size+2:]
		if e.isLink {
			referenced = append(referenced, c.link(e.name, content)...)
			continue
		}
		if err := c.into.WriteFile(e.name, []byte(content), 0o600); err != nil {
			return nil, err
		}
		referenced = append(referenced, referencesIn(e.name, content)...)
	}
	return referenced, nil
}

// hasSame reports whether this copy has a file as the commit has it.
func (c *checkout) hasSame(ctx context.Context, e entry) bool {
	info, err := os.Lstat(filepath.Join(c.top, e.name))
	if err != nil || info.Size() != int64(e.size) {
		return false
	}
	_, differs := c.git(ctx, "diff", "--quiet", c.commit, "--", ":(top,literal)"+e.name)
	return differs == nil
}

// link leaves out a link to a file of this computer, except for the one that names the team's folder of backups.
func (c *checkout) link(name, target string) (referenced []string) {
	if filepath.IsAbs(target) {
		namesSharedFolder := name == path.Join(c.folder, clusterdir.BackupsDir) && !isBelow(c.top, target)
		if namesSharedFolder {
			c.links[name] = target
		}
		return nil
	}
	resolved := path.Join(path.Dir(name), target)
	if !filepath.IsLocal(resolved) {
		return nil
	}
	c.links[name] = target
	return []string{resolved}
}

func referencesIn(name, content string) []string {
	if !slices.Contains([]string{".hcl", ".tf", ".tfvars"}, path.Ext(name)) {
		return nil
	}
	var paths []string
	for _, relative := range outwards.FindAllString(content, -1) {
		if resolved := path.Join(path.Dir(name), relative); filepath.IsLocal(resolved) {
			paths = append(paths, resolved)
		}
	}
	return paths
}

func isBelow(folder, other string) bool {
	if resolved, err := filepath.EvalSymlinks(other); err == nil {
		other = resolved
	}
	relative, err := filepath.Rel(folder, other)
	return err == nil && filepath.IsLocal(relative)
}

// altered returns the files of the cluster's folder that have another content in this copy.
func (c *checkout) altered() []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(c.done)) {
		if _, isLink := c.links[name]; isLink {
			continue
		}
		stored, unreadable := os.ReadFile(filepath.Join(c.into.Name(), name))
		own, missing := os.ReadFile(filepath.Join(c.top, name))
		if errors.Join(unreadable, missing) != nil || !bytes.Equal(stored, own) {
			names = append(names, strings.TrimPrefix(name, c.folder+"/"))
		}
	}
	return names
}
