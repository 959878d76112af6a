package scalinggroup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// The files with the module's outputs.
const (
	addScript      = workDir + "/add.sh"
	removeScript   = workDir + "/remove.sh"
	nodeConfigFile = workDir + "/node.hcl"
)

func (p *driver) writeScripts(ctx context.Context) error {
	if err := p.checkProgram(); err != nil {
		return err
	}
	o, err := p.terraform.outputs(ctx)
	if err != nil {
		return err
	}
	files := map[string]string{addScript: o.Add, removeScript: o.Remove, nodeConfigFile: o.NodeConfig}
	for name, content := range files {
		if content == "" {
			return fmt.Errorf("the output \"vault\" in %s lacks the content of %s", RootFile, name)
		}
		if err := writeFile(p.dir, name, []byte(content)); err != nil {
			return err
		}
	}
	return nil
}

// rollout returns the module's scripts, and the node.hcl of new machines.
func (p *driver) rollout(ctx context.Context) (rollout.Replacement, error) {
	if _, err := p.freshState(ctx, p.run); err != nil {
		return rollout.Replacement{}, err
	}
	if err := p.awaitRefresh(ctx); err != nil {
		return rollout.Replacement{}, err
	}
	scripts := rollout.Replacement{
		Add: "sh " + addScript, Destroy: []string{"sh", removeScript}, NodeConfig: p.dir.Path(nodeConfigFile), Login: p.scriptLogin,
	}
	return scripts, p.writeScripts(ctx)
}

func (p *driver) scriptLogin(ctx context.Context) ([]string, error) {
	if account, ok := p.account.(ProgramLogin); ok {
		return account.ProgramCredentials(ctx)
	}
	return nil, nil
}

func (p *driver) runScript(ctx context.Context, script, variable string) error {
	login, err := p.scriptLogin(ctx)
	if err != nil {
		return err
	}
	return p.run.Execute(ctx, clusterdir.Command{Program: "sh", Arguments: []string{script}, Environment: append(login, variable)})
}

// refill starts the machines that the group lacks. up does not use the module's output "replace", because on Google Cloud
// its successor has the same name, so that a repeated command would destroy it.
func (p *driver) refill(ctx context.Context) error {
	return p.runScript(ctx, addScript, "STRONGROOM_SIZE="+strconv.Itoa(p.cluster.Size))
}

// destroy removes a machine, and waits until the group no longer lists it.
func (p *driver) destroy(ctx context.Context, m Machine) error {
	// The script takes the machine's id from a node id.
	if err := p.runScript(ctx, removeScript, "STRONGROOM_NODE_ID="+m.ID+"-0"); err != nil {
		return err
	}
	err := p.run.Retry(ctx, wait.Every(pace).For(p.run.Options.Timeout), func() error {
		seen, err := p.freshState(ctx, p.run)
		if err == nil && seen.has(m) {
			return fmt.Errorf("the cloud has not destroyed %s", m.Name)
		}
		return err
	})
	return cmp.Or(ctx.Err(), err)
}

func (s accountState) has(m Machine) bool {
	return slices.ContainsFunc(s.machines, func(other Machine) bool { return other.ID == m.ID })
}
