package rollout

import (
	"context"
	"fmt"
	"strconv"
)

// Replacement says how a rollout gets new machines.
type Replacement struct {
	// Add is a shell command that starts one machine. If it is set, each new node joins before an old one is removed.
	Add string
	// Destroy is a program and its arguments. Without Add, it also starts the successor of the machine that it destroys.
	Destroy []string
	// SmokeTest is a shell command for [Rollout.Check]. It may be empty.
	SmokeTest string
	// NodeConfig is the path of the new machines' node.hcl, which no member may have yet. It may be empty.
	NodeConfig string
	// Login returns further variables for Add and Destroy. It precedes each run, because a rollout can outlast a token. It may be nil.
	Login func(context.Context) ([]string, error)
}

// Exec runs a program with its arguments. It adds the variables, which are NAME=VALUE, to the program's environment.
type Exec func(ctx context.Context, argv, variables []string) error

// ReplaceWith has the rollout replace machines by running commands.
func (r *Rollout) ReplaceWith(commands Replacement, exec Exec) {
	version := "STRONGROOM_IMAGE_VERSION=" + r.Target.Version
	about := func(m Member) []string {
		return []string{"STRONGROOM_NODE_ID=" + m.ID, "STRONGROOM_NODE_HOST=" + m.Host, version}
	}
	execLoggedIn := func(ctx context.Context, argv, variables []string) error {
		if commands.Login == nil {
			return exec(ctx, argv, variables)
		}
		login, err := commands.Login(ctx)
		if err != nil {
			return err
		}
		return exec(ctx, argv, append(login, variables...))
	}
	r.Replace = func(ctx context.Context, m Member) error { return execLoggedIn(ctx, commands.Destroy, about(m)) }
	if commands.Add != "" {
		r.Add = func(ctx context.Context, members int) error {
			return execLoggedIn(ctx, inShell(commands.Add), []string{"STRONGROOM_SIZE=" + strconv.Itoa(members), version})
		}
	}
	if commands.SmokeTest != "" {
		r.Check = func(ctx context.Context, active Member) error {
			if err := exec(ctx, inShell(commands.SmokeTest), about(active)); err != nil {
				return fmt.Errorf("the smoke test: %w", err)
			}
			return nil
		}
	}
}

func inShell(command string) []string { return []string{"sh", "-c", command} }
