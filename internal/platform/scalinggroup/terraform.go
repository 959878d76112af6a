package scalinggroup

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/modules"
)

const (
	modulesDir = clusterdir.OutDir + "/modules"
	workDir    = clusterdir.OutDir + "/cloud"
)

// terraform runs Terraform or OpenTofu in the directory.
type terraform struct {
	run       *clusterdir.Run
	module    string
	program   string
	connected bool // to its backend
}

// outputs are those of the module.
type outputs struct {
	NodeConfig   string `json:"node_config"`
	LoadBalancer string `json:"load_balancer"`
	Add          string `json:"add"`
	Remove       string `json:"remove"`
}

func (t *terraform) command(arguments []string) clusterdir.Command {
	own := []string{
		"TF_IN_AUTOMATION=1", "TF_INPUT=0", "TF_WORKSPACE=default", "CHECKPOINT_DISABLE=1",
		// The user's own flags could turn the lock off, or apply only a part.
		"TF_CLI_ARGS=-no-color", "TF_CLI_ARGS_plan=", "TF_CLI_ARGS_apply=",
	}
	return clusterdir.Command{Program: t.program, Arguments: arguments, Environment: own}
}

// do shows the command and its output.
func (t *terraform) do(ctx context.Context, arguments ...string) error {
	return t.run.Execute(ctx, t.command(arguments))
}

// ask returns the output, and shows nothing.
func (t *terraform) ask(ctx context.Context, arguments ...string) ([]byte, error) {
	var result, log bytes.Buffer
	command := t.command(arguments)
	command.Result = &result
	command.Log = &log
	if err := t.run.Execute(ctx, command); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, bytes.TrimSpace(log.Bytes()))
	}
	return result.Bytes(), nil
}

func (t *terraform) decode(ctx context.Context, result any, arguments ...string) error {
	printed, err := t.ask(ctx, arguments...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(printed, result); err != nil {
		return fmt.Errorf("read the output of terraform %s: %w", arguments[0], err)
	}
	return nil
}

func (t *terraform) install(ctx context.Context, flags ...string) (err error) {
	t.program, err = bake.Tool(ctx, t.run, "terraform")
	if err != nil {
		return err
	}
	if err := unpack(t.run.Dir, t.module); err != nil {
		return err
	}
	_, err = t.ask(ctx, append([]string{"init"}, flags...)...)
	// Terraform keeps the providers that its lock file names, even if the modules of this release require newer ones.
	if err != nil && strings.Contains(err.Error(), "-upgrade") {
		upgrade := hints.Quote(t.program, "-chdir="+string(t.run.Dir), "init", "-upgrade", "-backend=false")
		return hints.With(err, "select providers that suit this release with "+upgrade+", and commit .terraform.lock.hcl")
	}
	return err
}

// validate works before the store exists.
func (t *terraform) validate(ctx context.Context, root *Root) error {
	if err := t.install(ctx, "-backend=false"); err != nil {
		return err
	}
	if _, err := t.ask(ctx, "validate"); err != nil {
		return err
	}
	return t.validateArguments(ctx, root)
}

func (t *terraform) connect(ctx context.Context) error {
	if t.connected {
		return nil
	}
	err := t.install(ctx)
	t.connected = err == nil
	return err
}

func (t *terraform) outputs(ctx context.Context) (outputs, error) {
	var o outputs
	if err := t.connect(ctx); err != nil {
		return o, err
	}
	err := t.decode(ctx, &o, "output", "-json", "vault")
	return o, err
}

func moduleFiles(module string) []string {
	own, _ := fs.Glob(modules.Files, module+"/*") // The patterns are valid.
	shared, _ := fs.Glob(modules.Files, "node-config/*")
	return append(own, shared...)
}

// unpack replaces single files, because a dry run may unpack them while another run's Terraform reads them.
func unpack(dir clusterdir.Directory, module string) error {
	wanted := map[string][]byte{}
	for _, name := range moduleFiles(module) {
		wanted[name], _ = modules.Files.ReadFile(name) // It is embedded.
	}
	maps.Copy(wanted, overrideFiles(dir, module))
	for name, content := range wanted {
		if err := writeFile(dir, modulesDir+"/"+name, content); err != nil {
			return err
		}
	}
	present, _ := fs.Glob(os.DirFS(dir.Path(modulesDir)), "*/[^.]*.tf")
	for _, name := range present {
		if _, isWanted := wanted[name]; isWanted {
			continue
		}
		if err := os.Remove(dir.Path(modulesDir + "/" + name)); err != nil { // It is from another release.
			return err
		}
	}
	return nil
}

func writeFile(dir clusterdir.Directory, name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(dir.Path(name)), 0o755); err != nil {
		return err
	}
	return atomicfile.WriteFile(dir.Path(name), content, 0o644)
}
