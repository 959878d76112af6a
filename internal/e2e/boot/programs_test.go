//go:build boot

package boot

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// serverBinary is the server's program as `make image` takes it. For arm64 it is built once, from the same sources.
func serverBinary(p server.Product, architecture string) (string, error) {
	if architecture != runtime.GOARCH {
		return foreignVault(architecture)
	}
	if p.ID == "openbao" {
		path := os.Getenv("OPENBAO_BINARY")
		if path == "" {
			return "", errors.New("OPENBAO_BINARY is not set")
		}
		return path, nil
	}
	if path := os.Getenv("VAULT_BINARY"); path != "" {
		return path, nil
	}
	path, err := exec.Command("../../../tools/build", "--path", "vault").Output()
	if err != nil {
		return "", fmt.Errorf("cannot tell where Vault lies: %w", err)
	}
	return strings.TrimSpace(string(path)), nil
}

// foreignVault cross-builds Vault into a cache of its own, which takes ten minutes the first time.
func foreignVault(architecture string) (string, error) {
	cache, err := image.UserCache()
	if err != nil {
		return "", err
	}
	environment := append(os.Environ(), "GOARCH="+architecture, "STRONGROOM_CACHE="+filepath.Join(cache, architecture), "PREBUILT=")
	return tool(environment, "vault")
}

// tool builds a program with tools/build, unless it is in the cache, and returns its path.
func tool(environment []string, name string) (_ string, err error) {
	var path []byte
	for _, arguments := range [][]string{{name}, {"--path", name}} {
		build := exec.Command("../../../tools/build", arguments...)
		build.Env, build.Stderr = environment, os.Stderr
		if path, err = build.Output(); err != nil {
			return "", fmt.Errorf("cannot build %s: %w", name, err)
		}
	}
	return strings.TrimSpace(string(path)), nil
}

// hostcheck is the agent as it is in the working tree.
func hostcheck(architecture string) (string, error) {
	if architecture == image.ARM64 {
		return hostcheckARM64()
	}
	return hostcheckAMD64()
}

var (
	hostcheckAMD64 = sync.OnceValues(func() (string, error) { return buildHostcheck(image.AMD64) })
	hostcheckARM64 = sync.OnceValues(func() (string, error) { return buildHostcheck(image.ARM64) })
)

func buildHostcheck(architecture string) (string, error) {
	tooltest.DependOnTree()
	path := filepath.Join(workDir, "hostcheck-"+architecture)
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", path, "./cmd/hostcheck")
	build.Dir = "../../.."
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH="+architecture)
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("cannot build hostcheck: %w: %s", err, output)
	}
	return path, nil
}

func vaultProduct(t testing.TB) server.Product {
	t.Helper()
	product, err := server.Find("vault")
	if err != nil {
		t.Fatal(err)
	}
	return product
}
