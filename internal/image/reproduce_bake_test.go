//go:build bake

package image

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// checkNoDay looks for the day of the bake in the root: as a date, and as the number that shadow(5) has for it.
func checkNoDay(t *testing.T, tree string) {
	t.Helper()
	now := time.Now()
	days := []string{fmt.Sprintf(":%d:", now.Unix()/(24*60*60))}
	for _, layout := range []string{time.DateOnly, "20060102", "02 Jan 2006", "Jan _2 2006", "2 Jan 2006"} {
		days = append(days, now.UTC().Format(layout))
	}
	err := filepath.WalkDir(tree, func(p string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(p)
		for _, day := range days {
			if bytes.Contains(content, []byte(day)) {
				t.Errorf("%s knows the day of the bake: %q", strings.TrimPrefix(p, tree), day)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if shadow, _ := os.ReadFile(filepath.Join(tree, "etc/shadow")); !bytes.Contains(shadow, []byte("root:")) {
		t.Error("/etc/shadow, where days are, was not looked at")
	}
}

// checkNoFileOfHost looks in /etc for copies of the files that identify the build machine and its network.
func checkNoFileOfHost(t *testing.T, tree string) {
	t.Helper()
	ofHost := map[string]string{}
	for _, name := range []string{"/etc/resolv.conf", "/etc/hostname", "/etc/machine-id"} {
		if content, _ := os.ReadFile(name); len(content) > 0 { // A container may lack them.
			ofHost[string(content)] = name
		}
	}
	err := filepath.WalkDir(filepath.Join(tree, "etc"), func(p string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(p)
		if name, isCopy := ofHost[string(content)]; isCopy {
			t.Errorf("%s is the build machine's %s", strings.TrimPrefix(p, tree), name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestLockOfAnotherImage refuses a bake whose lock is of another image, before anything is fetched.
func TestLockOfAnotherImage(t *testing.T) {
	spec := smallSpec(t)
	spec.LockFile = filepath.Join(t.TempDir(), lock.Name)
	f := someLock()
	if err := f.Write(spec.LockFile); err != nil {
		t.Fatal(err)
	}
	if _, err := New(spec, nil); err == nil || !strings.Contains(hints.Render(err), "program /usr/bin/vault is in the lock") || !strings.Contains(hintOf(err), "imagebuild lock --update") {
		t.Errorf("%v, hint %s", err, hintOf(err))
	}
}

// TestSupersededPackages bakes from a lock whose packages the archive does not have, and one whose digest is not the archive's.
func TestSupersededPackages(t *testing.T) {
	spec := smallSpec(t)
	a := open(t, spec)
	f, err := a.resolved(t.Context()) // usually from the cache
	if err != nil {
		t.Fatal(err)
	}
	change := func(name string, edit func(*lock.Package)) {
		i := slices.IndexFunc(f.Packages, func(p lock.Package) bool { return p.Name == name })
		edit(&f.Packages[i])
	}
	change("acpid", func(p *lock.Package) {
		p.Path = strings.Replace(p.Path, p.Version[strings.IndexByte(p.Version, ':')+1:], "2.0.1-1", 1)
		p.Version, p.SHA256 = "1:2.0.1-1", someHash
	})
	change("zstd", func(p *lock.Package) { p.SHA256 = strings.Repeat("ab", 32) })
	again := smallSpec(t)
	again.LockFile = filepath.Join(t.TempDir(), lock.Name)
	if err := f.Write(again.LockFile); err != nil {
		t.Fatal(err)
	}
	b := open(t, again)
	err = b.BaseTree(t.Context())
	if err == nil {
		t.Fatal("packages that the archive does not have were baked")
	}
	for _, want := range []string{
		"package acpid: locked is 1:2.0.1-1 with SHA-256 " + someHash + ", the archive now has ",
		"it is still at http://snapshot.debian.org/archive/debian/" + f.Snapshot + "/pool/main/a/acpid/acpid_2.0.1-1_amd64.deb",
		"package zstd: locked is ", "the archive has the same version with SHA-256 ",
	} {
		if !strings.Contains(hints.Render(err), want) {
			t.Errorf("the error does not say %q: %v", want, err)
		}
	}
	if hint := hintOf(err); !strings.Contains(hint, "imagebuild lock --update "+again.LockFile) || !strings.Contains(hint, "snapshot = \""+f.Snapshot) {
		t.Errorf("hint %q", hint)
	}
}
