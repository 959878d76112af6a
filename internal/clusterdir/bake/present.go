package bake

import (
	"context"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// PresentServer returns the name of the template's server program. It also returns the path of the verified program, if
// this computer has it without a download and PATH lacks a program of that name.
func PresentServer(ctx context.Context, dir clusterdir.Directory) (name, path string) {
	c, err := readRecipe(dir)
	if err != nil {
		return "", ""
	}
	name = filepath.Base(c.server.product.Binary)
	if _, err := exec.LookPath(name); err == nil || runtime.GOOS != "linux" {
		return name, ""
	}
	c.server.release.Offline = true
	path, _ = c.verifiedServer(ctx, &clusterdir.Run{Say: func(string) {}})
	return name, path
}
