package scaffold

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node"
)

// moveAdvice returns what only the owner of an existing cluster can do before up.
func (d *draft) moveAdvice(dir clusterdir.Directory) []string {
	c := d.adopted.Config
	advice := []string{"Save a snapshot of the existing cluster. Keep its backup job until the old servers have left."}
	root := dir.Path(clusterdir.ClusterCA)
	if d.settings.Answer(caKeyFlag) == "" {
		root = dir.Path(newCAFile)
		advice = append(advice, "Have all clients, load balancers and old servers trust the nodes' new CA, which is in "+root+".")
	}
	install := []string{"imagebuild", "roles", "install", "--issuer", "--ca", root, "--nodes", d.settings.Hostname,
		"--admins", "*." + node.AdminDomain, "--break-glass", "*." + node.BreakGlassDomain}
	if c.Auth != nil {
		install = append(install, "--mount", c.Auth.Mount, "--agent-role", c.Auth.Role)
	}
	advice = append(advice,
		"With a root token of the existing cluster, create the roles:"+indented(hints.Quote(install...)),
		"Let the old servers' firewalls admit the new nodes at the API port and the cluster port.")
	if !node.Templated(c.APIAddr) {
		advice = append(advice, "Each node announces its own address instead of "+c.APIAddr+". Until the old servers have left, let clients that follow redirects reach it.")
	}
	if name := d.clientCAWithoutAdmins(); name != "" {
		advice = append(advice, "The API requires a client certificate (tls_require_and_verify_client_cert). So that the admins can log in, "+
			"init has added the CA in "+root+" to the credential "+name+". Keep it there when you replace that credential.")
	}
	if further := d.adopted.Further; len(further) > 0 {
		advice = append(advice, fmt.Sprintf("Copy what you have added to the template of adopt into %s, if you still need it: %s.",
			dir.Path(bake.TemplateFile), strings.Join(further, ", ")))
	}
	return advice
}

// afterUp returns the rest of the move.
func (d *draft) afterUp(dir clusterdir.Directory) []string {
	var advice []string
	if d.adopted.Config.Seal.Type == "shamir" {
		advice = append(advice, "The nodes join when enough key holders have typed their present shares:"+
			indented(dir.Command("unseal", "--share", "-")))
	}
	task := machines.MoveTask(dir, d.settings.Nodes, machines.APIPort(d.settings.Parameters))
	return append(advice, task.Text+indented(task.Commands...))
}

// indented puts commands on lines of their own, below an item of a list.
func indented(commands ...string) string {
	const start = "\n      "
	return start + strings.Join(commands, start)
}
