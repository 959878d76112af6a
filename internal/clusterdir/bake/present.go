package bake

import (
	"context"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// PresentServer returns the name of the image's server program. It also returns the path of the verified program, if
// this computer has it without a download and PATH lacks a program of that name.
func PresentServer(ctx context.Context, dir clusterdir.Directory) (name, path string) {
	if IsGiven(dir) {
		return presentGivenServer(dir)
	}
	c, err := readRecipe(dir)
	if err != nil {
		return "", ""
	}
	name = filepath.Base(c.server.product.Binary)
	if !needsCopyOf(name) {
		return name, ""
	}
	c.server.release.Offline = true
	path, _ = c.verifiedServer(ctx, &clusterdir.Run{Say: func(string) {}})
	return name, path
}

// presentGivenServer finds the copy that the restore test has made.
func presentGivenServer(dir clusterdir.Directory) (name, path string) {
	p, err := readGivenProgram(dir)
	if err != nil {
		return "", ""
	}
	name = filepath.Base(p.Path)
	if !needsCopyOf(name) || !p.isCached() {
		return name, ""
	}
	return name, p.cached
}

// needsCopyOf reports whether PATH lacks a program, and this computer could run the image's.
func needsCopyOf(name string) bool {
	_, missing := exec.LookPath(name)
	return missing != nil && runtime.GOOS == "linux"
}
