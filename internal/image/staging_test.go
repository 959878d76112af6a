package image

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

var quiet = slog.New(slog.DiscardHandler)

func testWriter(version string) writer {
	return writer{Image: "vault " + version, Process: os.Getpid(), Host: "build1", Started: time.Now()}
}

// prepare writes the files of a small image.
func prepare(t *testing.T, s *staging, version string) {
	t.Helper()
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range imageFiles {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(version), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

var imageFiles = []string{"disk.raw", "manifest.json", "strongroom.lock"}

// published returns the version of the image in a directory, and fails the test when it has files of two.
func published(t *testing.T, output string) string {
	t.Helper()
	versions := map[string]bool{}
	version := ""
	for _, name := range imageFiles {
		text, err := os.ReadFile(filepath.Join(output, name))
		if errors.Is(err, fs.ErrNotExist) {
			text = []byte("none")
		} else if err != nil {
			t.Fatal(err)
		}
		version = string(text)
		versions[version] = true
	}
	if len(versions) != 1 {
		t.Fatalf("%s has files of %v", output, versions)
	}
	return version
}

func leftIn(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return strings.Join(names, " ")
}

// A bake downloads and works for minutes before it writes these.
func TestNewChecksWhereTheImageGoes(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for path, change := range map[string]func(*Spec, string){
		filepath.Join(file, "image"):                 func(s *Spec, path string) { s.OutputDir = path },
		filepath.Join(file, "cache"):                 func(s *Spec, path string) { s.CacheDir = path },
		filepath.Join(dir, "absent/strongroom.lock"): func(s *Spec, path string) { s.LockFile = path },
	} {
		spec := goodSpec()
		spec.OutputDir, spec.CacheDir = filepath.Join(dir, "out/image"), filepath.Join(dir, "cache")
		change(&spec, path)
		if _, err := New(spec, quiet); err == nil || !strings.Contains(hints.Render(err), "cannot write "+path+": ") || !strings.Contains(hints.Render(err), "hint: ") {
			t.Errorf("%s: %v", path, err)
		}
	}
	if left := leftIn(t, dir); left != "file" {
		t.Errorf("left behind: %s", left)
	}
}

func TestSecondBakeIsRefused(t *testing.T) {
	dir := t.TempDir()
	output := filepath.Join(dir, "out/image")
	first, err := openStaging(output, testWriter("1.0.0"), false, quiet)
	if err != nil {
		t.Fatal(err)
	}
	_, err = openStaging(output, testWriter("2.0.0"), false, quiet)
	if err == nil || !strings.Contains(err.Error(), "the bake of vault 1.0.0 (process ") || !strings.Contains(err.Error(), "on build1") {
		t.Errorf("the second bake: %v", err)
	}
	// Another output beside it is free.
	other, err := openStaging(filepath.Join(dir, "out/image2"), testWriter("2.0.0"), false, quiet)
	if err != nil {
		t.Fatal(err)
	}
	prepare(t, first, "1.0.0")
	if err := errors.Join(other.close(), first.publish(false, quiet), first.close(), first.close()); err != nil {
		t.Fatal(err)
	}
	if got := published(t, output); got != "1.0.0" {
		t.Errorf("published: %s", got)
	}
	if left := leftIn(t, filepath.Dir(output)); left != "image" {
		t.Errorf("left: %s", left)
	}
}

// TestAbandonedBake is -on-error=abort.
func TestAbandonedBake(t *testing.T) {
	output := filepath.Join(t.TempDir(), "image")
	for _, prepared := range []bool{false, true} {
		s, err := openStaging(output, testWriter("1"), false, quiet)
		if err != nil {
			t.Fatal(err)
		}
		want := ""
		if prepared {
			prepare(t, s, "1")
			want = ".image.partial .image.partial.lock"
		}
		if err := errors.Join(s.abandon(), s.abandon()); err != nil {
			t.Fatal(err)
		}
		if left := leftIn(t, filepath.Dir(output)); left != want {
			t.Errorf("left: %s, want %s", left, want)
		}
	}
	s, err := openStaging(output, testWriter("2"), false, quiet)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	if left := leftIn(t, filepath.Dir(output)); left != "" {
		t.Errorf("left by the next bake: %s", left)
	}
}

func TestForcedBakesHaveTheirOwnPlace(t *testing.T) {
	output := filepath.Join(t.TempDir(), "image")
	var bakes []*staging
	for _, version := range []string{"1", "2", "3"} {
		s, err := openStaging(output, testWriter(version), true, quiet)
		if err != nil {
			t.Fatal(err)
		}
		prepare(t, s, version)
		bakes = append(bakes, s)
	}
	for _, i := range []int{1, 0, 2} {
		if err := errors.Join(bakes[i].publish(true, quiet), bakes[i].close()); err != nil {
			t.Fatal(err)
		}
		if got, want := published(t, output), fmt.Sprint(i+1); got != want {
			t.Errorf("published %s, want %s", got, want)
		}
		if i == 1 { // a bake without -force while two with it still run
			if _, err := openStaging(output, testWriter("4"), false, quiet); err == nil || !strings.Contains(err.Error(), "vault ") {
				t.Errorf("beside forced bakes: %v", err)
			}
		}
	}
	if left := leftIn(t, filepath.Dir(output)); left != "image" {
		t.Errorf("left: %s", left)
	}
}

// TestPublishedMeanwhile is for a file system without locks between hosts: the last resort is the rename.
func TestPublishedMeanwhile(t *testing.T) {
	output := filepath.Join(t.TempDir(), "image")
	s, err := openStaging(output, testWriter("2"), false, quiet)
	if err != nil {
		t.Fatal(err)
	}
	prepare(t, s, "2")
	prepare(t, &staging{dir: output}, "1")
	if err := s.publish(false, quiet); !errors.Is(err, fs.ErrExist) {
		t.Errorf("published over another image: %v", err)
	}
	if err := s.close(); err != nil {
		t.Error(err)
	}
	if got := published(t, output); got != "1" {
		t.Errorf("the first image is now %s", got)
	}
}

const stagingHelper = "STRONGROOM_TEST_STAGING"

// TestStagingProcess is one bake of TestParallelBakes, in a process of its own.
func TestStagingProcess(t *testing.T) {
	arguments := strings.Fields(os.Getenv(stagingHelper)) // output, version, force
	if len(arguments) == 0 {
		t.Skip("only for TestParallelBakes")
	}
	output, version, force := arguments[0], arguments[1], arguments[2] == "true"
	s, err := openStaging(output, testWriter(version), force, quiet)
	if err != nil {
		t.Fatal(hints.Render(err))
	}
	prepare(t, s, version)
	time.Sleep(time.Duration(rand.IntN(20)) * time.Millisecond)
	if got := published(t, s.dir); got != version {
		t.Fatalf("another bake wrote %s here", got)
	}
	if err := errors.Join(s.publish(force, quiet), s.close()); err != nil {
		t.Fatal(hints.Render(err))
	}
}

// TestParallelBakes runs bakes to one output directory at once, and kills some at any point.
func TestParallelBakes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 8 {
		output := filepath.Join(t.TempDir(), "out/image")
		force := round%2 == 1
		type result struct {
			version string
			killed  bool
			err     error
			out     string
		}
		const bakes = 5
		results := make(chan result)
		for i := range bakes {
			r := result{version: fmt.Sprintf("%d.%d", round, i), killed: random.IntN(3) == 0}
			ctx, life := t.Context(), time.Minute
			if r.killed {
				life = time.Duration(random.IntN(60)) * time.Millisecond
			}
			go func() {
				ctx, cancel := context.WithTimeout(ctx, life)
				defer cancel()
				cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestStagingProcess$")
				cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%s %s %t", stagingHelper, output, r.version, force))
				out, err := cmd.CombinedOutput()
				r.out, r.err = string(out), err
				results <- r
			}()
		}
		succeeded := map[string]bool{}
		killed := map[string]bool{}
		for range bakes {
			r := <-results
			switch {
			case r.err == nil:
				succeeded[r.version] = true
			case r.killed:
				killed[r.version] = true // perhaps after it had published
			case force || !strings.Contains(r.out, "is writing to") && !strings.Contains(r.out, "published it meanwhile"):
				t.Errorf("round %d: %s: %v: %s", round, r.version, r.err, r.out)
			}
		}
		got := published(t, output)
		if len(succeeded) > 0 && !succeeded[got] && !killed[got] || !force && len(succeeded) > 1 {
			t.Errorf("round %d: published is %s, and %v succeeded", round, got, succeeded)
		}
		// The next bake removes what is left.
		s, err := openStaging(output, testWriter("next"), true, quiet)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.close(); err != nil {
			t.Fatal(err)
		}
		if left, err := os.ReadDir(filepath.Dir(output)); err == nil && len(left) > 1 {
			t.Errorf("round %d: left: %v", round, left)
		}
	}
}
