package lockout

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	agentPolicyPath = "sys/policies/acl/" + policies.Agent
	// updatePolicy allows one change that the admins' own policy refuses. Its name must not begin with [policies.Prefix].
	updatePolicy = "imagebuild-update"
	updateText   = `path "` + agentPolicyPath + `" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`
)

// UpdateAgentPolicy returns a step if the agents' policy lacks rules of this release, so that they cannot lock removed
// machines out, for example. It only adds rules. The cluster must serve, and the person must be an admin.
func UpdateAgentPolicy(ctx context.Context, r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Step, error) {
	admin, err := r.Access.Login(ctx, v, clusterdir.AdminLogin)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	_, added, err := completeAgentPolicy(ctx, admin, authMount(r))
	if err != nil || len(added) == 0 {
		return nil, err
	}
	title := "Add the rules of this release to the policy " + policies.Agent + ", for " + strings.Join(added, ", ") + "."
	return []clusterdir.Step{{Title: title, Do: func(ctx context.Context) error {
		v, err := r.Observe(ctx)
		if err != nil {
			return err
		}
		return updateAgentPolicy(ctx, authMount(r), func(ctx context.Context) (*clusterdir.Login, error) {
			return r.Access.Login(ctx, v, clusterdir.AdminLogin)
		})
	}}}, nil
}

// completeAgentPolicy returns the text that the policy should have, and the paths that it gains.
func completeAgentPolicy(ctx context.Context, admin *clusterdir.Login, mount string) (text string, added []string, _ error) {
	stored, err := readPolicy(ctx, admin, agentPolicyPath)
	if err != nil {
		return "", nil, fmt.Errorf("read the policy %s: %w", policies.Agent, err)
	}
	if stored == "" { // The agents have a policy of somebody else's.
		return "", nil, nil
	}
	text, added = policies.CompleteAgent(stored, mount)
	if len(added) == 0 {
		return text, nil, nil
	}
	all, err := roles.Read(ctx, admin.Client.Do, mount)
	return policies.WithBinding(text, mount, all.NodeRoles()), added, err
}

func updateAgentPolicy(ctx context.Context, mount string, logIn func(context.Context) (*clusterdir.Login, error)) error {
	admin, err := logIn(ctx)
	if err != nil {
		return err
	}
	defer admin.Close()
	text, added, err := completeAgentPolicy(ctx, admin, mount)
	if err != nil || len(added) == 0 {
		return err
	}
	editor, err := logInWithPolicy(ctx, logIn, updatePolicy, updateText)
	if err != nil {
		return err
	}
	err = editor.Client.Write(ctx, agentPolicyPath, map[string]string{"policy": text}, nil)
	editor.Close() // It needs its policy to revoke its token.
	if err != nil {
		return fmt.Errorf("write the policy %s: %w", policies.Agent, err)
	}
	return admin.Client.Do(ctx, http.MethodDelete, "sys/policies/acl/"+updatePolicy, nil, nil)
}

// logInWithPolicy writes a policy as an admin, and returns a token that has only that policy.
func logInWithPolicy(ctx context.Context, logIn func(context.Context) (*clusterdir.Login, error), name, text string) (*clusterdir.Login, error) {
	login, err := logIn(ctx)
	if err != nil {
		return nil, err
	}
	err = login.Client.Write(ctx, "sys/policies/acl/"+name, map[string]string{"policy": text}, nil)
	if err == nil {
		err = login.Client.SwitchToOrphan(ctx, map[string]any{"policies": []string{name}, "no_default_policy": true, "ttl": "10m"})
	}
	if err != nil {
		login.Close()
		return nil, fmt.Errorf("get a token with the policy %s: %w", name, err)
	}
	return login, nil
}

// readPolicy returns "" if there is none.
func readPolicy(ctx context.Context, admin *clusterdir.Login, path string) (string, error) {
	var stored struct{ Data struct{ Policy string } }
	err := admin.Client.Read(ctx, path, &stored)
	if vault.IsNotFound(err) {
		return "", nil
	}
	return stored.Data.Policy, err
}
