package bake

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/vault/release"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

type tool struct {
	programs []string // in PATH, the preferred one first
	oldest   release.Version
	download string // the version that the tests use
}

var tools = map[string]tool{
	"packer":    {[]string{"packer"}, release.Version{Major: 1, Minor: 12}, "1.15.1"},
	"terraform": {[]string{"terraform", "tofu"}, release.Version{Major: 1, Minor: 10}, "1.15.5"},
}

// noCheckpoint keeps HashiCorp's tools from asking their vendor for news.
const noCheckpoint = "CHECKPOINT_DISABLE=1"

// Tool returns the absolute path of "packer" or "terraform", for which OpenTofu may stand in. If PATH has no program that
// is recent enough, it downloads a release into the user's cache, and verifies its signature.
func Tool(ctx context.Context, r *clusterdir.Run, name string) (path string, err error) {
	t := tools[name]
	for _, program := range t.programs {
		if path, err := exec.LookPath(program); err == nil && !t.isTooOld(ctx, path) {
			return path, nil
		}
	}
	request, err := toolSource(r.Dir, name)
	if err != nil {
		return "", err
	}
	request.Product = name
	request.Tool = true
	request.Version = t.download
	request.Architecture = runtime.GOARCH
	found, err := download.Resolve(ctx, request)
	if err != nil {
		return "", hints.With(fmt.Errorf("PATH contains no %s %s or later, and the download has failed: %w", name, t.oldest, err),
			"install "+strings.Join(t.programs, " or ")+", or set HASHICORP_RELEASES to a mirror of https://releases.hashicorp.com")
	}
	return filepath.Abs(found.Path)
}

var printedVersion = regexp.MustCompile(`\d+\.\d+\.\d+`)

// isTooOld is false for a program that does not say, because its own errors explain more.
func (t tool) isTooOld(ctx context.Context, path string) bool {
	command := exec.CommandContext(ctx, path, "version")
	command.Env = append(variables.WithoutVault(os.Environ()), noCheckpoint)
	printed, _ := command.Output()
	version, known := release.Parse(string(printedVersion.Find(printed)))
	return known && version.Before(t.oldest)
}

// toolSource says where a tool comes from. A mirror of Vault is expected to have HashiCorp's other products beside it.
func toolSource(dir clusterdir.Directory, name string) (download.Request, error) {
	request := download.Request{Cache: cacheDir(dir, "release")}
	if mirror := os.Getenv("HASHICORP_RELEASES"); mirror != "" {
		request.Mirror = strings.TrimRight(mirror, "/") + "/" + name
		return request, nil
	}
	c, err := readRecipe(dir)
	if err != nil {
		return request, err
	}
	if parent, found := strings.CutSuffix(strings.TrimRight(c.server.release.Mirror, "/"), "/vault"); found {
		request, err = c.request("", "")
		request.Mirror = parent + "/" + name
	}
	return request, err
}

const (
	packerDir     = clusterdir.OutDir + "/packer"
	pluginAddress = "github.com/strongroom/strongroom"
	// validationPrefix begins the name of Packer's temporary home in the cache.
	validationPrefix = ".packer-validate-"
)

// packerBuild bakes the template in a folder of the directory, with the private keys.
func packerBuild(ctx context.Context, r *clusterdir.Run, template, version string) error {
	packer, err := setUpPacker(ctx, r, r.Dir.Path(packerDir))
	if err != nil {
		return err
	}
	packer.Arguments = []string{"build", "-force", "-var", versionVariable + "=" + version, "-machine-readable", template}
	packer.Keys = true
	return executeLogged(ctx, r, packer)
}

// packerValidate finds the mistakes in the attributes that up does not read. It leaves [packerDir] alone, because a dry run
// takes no lock, and another run may be baking.
func packerValidate(ctx context.Context, r *clusterdir.Run) error {
	cache := cacheDir(r.Dir, "")
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return err
	}
	atomicfile.RemoveAbandonedDirectories(cache, validationPrefix, time.Hour)
	home, err := os.MkdirTemp(cache, validationPrefix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(home)
	packer, err := setUpPacker(ctx, r, home)
	if err != nil {
		return err
	}
	var printed strings.Builder
	packer.Arguments = []string{"validate", clusterdir.TemplateDir}
	packer.Environment = append(packer.Environment, "PKR_VAR_"+versionVariable+"="+r.Image.Version)
	packer.Result = &printed
	packer.Log = &printed
	err = r.Execute(ctx, packer)
	if _, objects := errors.AsType[*exec.ExitError](err); !objects {
		return err
	}
	objections := strings.TrimSpace(printed.String())
	if unknownName.MatchString(objections) {
		return hints.With(fmt.Errorf("%s: Packer refuses the template:\n%s", r.Dir, objections),
			"for the attributes and blocks of strongroom-image, see imagebuild help packer")
	}
	r.Say("Warning: The bake may fail, unless Packer objects only to a value or a file that the bake itself provides:\n" + objections)
	return nil
}

// unknownName matches the mistakes that are certain. Otherwise a validation can fail where a bake succeeds, because it has
// neither the values of data sources nor the first lock.
var unknownName = regexp.MustCompile(`(?m)^Error: Unsupported (argument|block type)$`)

// setUpPacker returns a Packer that has this program as its plugin, in the directory home. It neither uses nor changes the
// user's own plugins.
func setUpPacker(ctx context.Context, r *clusterdir.Run, home string) (clusterdir.Command, error) {
	program, err := Tool(ctx, r, "packer")
	if err != nil {
		return clusterdir.Command{}, err
	}
	home, err = filepath.Abs(home)
	if err != nil {
		return clusterdir.Command{}, err
	}
	packer := clusterdir.Command{Program: program, Environment: []string{
		"PACKER_PLUGIN_PATH=" + home, "PACKER_CONFIG_DIR=" + home, "PACKER_NO_COLOR=1", noCheckpoint,
		"STRONGROOM_CACHE=" + cacheDir(r.Dir, ""),
	}}
	if err := installPlugin(ctx, r, packer, filepath.Join(home, pluginAddress)); err != nil {
		return clusterdir.Command{}, fmt.Errorf("install imagebuild as Packer's plugin: %w", err)
	}
	return packer, nil
}

// installPlugin starts from nothing, so that neither another version nor half a copy can remain.
func installPlugin(ctx context.Context, r *clusterdir.Run, packer clusterdir.Command, dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var printed strings.Builder
	packer.Arguments = []string{"plugins", "install", "--path", r.Program, pluginAddress}
	packer.Result = &printed
	if err := r.Execute(ctx, packer); err != nil {
		return fmt.Errorf("%w\n%s", err, strings.TrimSpace(printed.String()))
	}
	if runtime.GOOS != "linux" {
		return nil // Only a bake needs hostcheck.
	}
	c, err := readRecipe(r.Dir)
	if err != nil {
		return err
	}
	hostcheck, err := c.findHostcheck(r)
	if err != nil {
		return err
	}
	return os.Symlink(hostcheck, filepath.Join(dir, "hostcheck"))
}
