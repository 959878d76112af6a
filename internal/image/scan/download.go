package scan

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/image/scan/feed"
)

const (
	maxFeed = 4 << 30
	// stagePrefix begins with a dot, so that no scan reads an unfinished download.
	stagePrefix = ".download-"
)

// databases are those of OSV that a scan needs.
var databases = []string{"Debian", feed.Go, feed.Bitnami}

func urlOf(database string) string {
	return "https://osv-vulnerabilities.storage.googleapis.com/" + database + "/all.zip"
}

func fileOf(database string) string { return strings.ToLower(database) + ".zip" }

// DownloadFeeds replaces the public feeds in a directory once all of them have arrived, and keeps its other files. It
// announces each download.
func DownloadFeeds(ctx context.Context, dir string, say func(string)) error {
	_, err := os.Stat(dir)
	if isNew := errors.Is(err, fs.ErrNotExist); isNew {
		defer os.Remove(dir) // This succeeds only if it is empty, in which case it would count as a damaged feed.
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	atomicfile.RemoveAbandonedDirectories(dir, stagePrefix, 24*time.Hour)
	stage, err := os.MkdirTemp(dir, stagePrefix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(stage)
	for _, database := range databases {
		say("Downloading " + urlOf(database))
		if err := downloadFeed(ctx, urlOf(database), filepath.Join(stage, fileOf(database))); err != nil {
			return err
		}
	}
	for _, database := range databases {
		if err := os.Rename(filepath.Join(stage, fileOf(database)), filepath.Join(dir, fileOf(database))); err != nil {
			return err
		}
	}
	return nil
}

func downloadFeed(ctx context.Context, address, path string) error {
	if err := download.Unpinned(ctx, address, path, maxFeed); err != nil {
		return err
	}
	if !feed.HasRecords(ctx, path) {
		return hints.With(fmt.Errorf("the answer to %s is not a zip file with records", address),
			"check whether a proxy sends a page of its own in place of the file")
	}
	return nil
}
