package download

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

// TestPublishTogether is about builds that download one release at the same time.
func TestPublishTogether(t *testing.T) {
	c := cache{t.TempDir()}
	final := c.object("digest")
	publish := func() {
		dir, err := c.partial()
		if err != nil {
			t.Error(err)
			return
		}
		defer os.RemoveAll(dir)
		object := filepath.Join(dir, "object")
		if err := os.Mkdir(object, 0o755); err != nil {
			t.Error(err)
		}
		if err := os.WriteFile(filepath.Join(object, archiveName), []byte("same"), 0o644); err != nil {
			t.Error(err)
		}
		if err := c.publish(object, final); err != nil {
			t.Error(err)
		}
	}
	publish()
	var builds sync.WaitGroup
	for range 8 {
		builds.Go(func() {
			for range 25 {
				publish()
				if text, err := os.ReadFile(filepath.Join(final, archiveName)); err != nil || string(text) != "same" {
					t.Errorf("a published release is gone: %q, %v", text, err)
				}
			}
		})
	}
	builds.Wait()
}

func TestSweepKeepsRunningDownloads(t *testing.T) {
	c := cache{t.TempDir()}
	running, err := c.partial()
	if err != nil {
		t.Fatal(err)
	}
	killed, err := c.partial()
	if err != nil {
		t.Fatal(err)
	}
	old := time.Now().Add(-25 * time.Hour)
	if err := os.Chtimes(killed, old, old); err != nil {
		t.Fatal(err)
	}
	c.sweep()
	if _, err := os.Stat(running); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(killed); err == nil {
		t.Error("the download of a killed build stays in the cache")
	}
}
