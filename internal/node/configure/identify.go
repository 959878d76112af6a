package configure

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
)

// addresses are those of this node, without templates.
type addresses struct{ api, cluster string }

func (o Options) resolveAddresses(config *node.Config) (addresses, error) {
	api, apiErr := o.resolve("api_addr", config.APIAddr, node.CheckURL)
	cluster, clusterErr := o.resolve("cluster_addr", config.ClusterAddr, node.CheckClusterURL(o.Baked.ClusterPort))
	return addresses{api, cluster}, errors.Join(apiErr, clusterErr)
}

// identify completes the agent's part of node.hcl with the node's id and with what the templates and references stand
// for.
func (o Options) identify(config *node.Config, own addresses, in inputs, machine cloud.MachineID) (node.Identity, error) {
	id := config.Identity
	id.APIAddr, id.ClusterAddr, id.CA = own.api, own.cluster, string(in.material.CA)
	id.Join.Leaders, id.Telemetry, id.Audit = in.leaders, in.telemetry, render.AuditDevices(o.Server, config.Audit)
	id.DogStatsDRelay = render.DogStatsDRelay(*config, o.Baked)
	var err error
	id.NodeID, err = nodeIDFiles{o.Root, o.Random}.nodeID(machine, config.MovedFrom)
	return id, err
}

func (o Options) resolve(key, addr string, check func(string) error) (string, error) {
	if !node.Templated(addr) {
		return addr, nil
	}
	resolved, err := o.Resolve(addr)
	if err != nil {
		return "", fmt.Errorf("cannot resolve %s: %w", key, err)
	}
	resolved = node.TrimURL(resolved)
	if err := check(resolved); err != nil {
		hint := "correct the port in " + key
		if node.CheckURL(resolved) != nil {
			hint = o.interfaceHint()
		}
		return "", hints.With(fmt.Errorf("%s: %q resolves to %q on this node: %w", key, addr, resolved, err), hint)
	}
	return resolved, nil
}

// interfaceHint returns a template that can be written into node.hcl as it stands, because backquotes need no escape.
func (o Options) interfaceHint() string {
	found, _ := o.Resolve("{{ GetAllInterfaces | include `flags` `forwardable` | join `name` ` ` }}") // The hint is useful without them.
	names := slices.Compact(slices.Sorted(strings.FieldsSeq(found)))
	if len(names) == 0 {
		return "the template must match exactly one address; check the node's network, and select the interface, as in {{ GetInterfaceIP `eth0` }}"
	}
	return "the template must match exactly one address; select an interface (" + strings.Join(names, ", ") +
		"), as in {{ GetInterfaceIP `" + names[0] + "` }}"
}

// documentPath is the node.hcl of this boot. Later runs of configure renew what it refers to, without searching for node.hcl again.
const documentPath = "/run/hostcheck/node.hcl"

func writeDocument(root string, d source.Document) error {
	path := filepath.Join(root, documentPath)
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = atomicfile.WriteFile(path, d.Content, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", documentPath, err)
	}
	return nil
}

func readDocument(root string) (source.Document, error) {
	content, err := text.ReadFile(filepath.Join(root, documentPath))
	if err != nil {
		return source.Document{}, fmt.Errorf("cannot read node.hcl of this boot: %w", err)
	}
	return source.Document{Source: documentPath, Content: content}, nil
}

// writeIdentity writes the agent's input. Only root can read it, because it contains users and roles.
func writeIdentity(root string, id node.Identity) error {
	content, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	if len(content) >= node.MaxIdentity {
		return hints.With(fmt.Errorf("node.hcl and its CA certificates are %d bytes, the maximum is %d", len(content), node.MaxIdentity), "refer to fewer CA certificates")
	}
	path := filepath.Join(root, node.IdentityPath)
	err = os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = atomicfile.WriteFile(path, append(content, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", node.IdentityPath, err)
	}
	if err := id.AuditTrail().Write(root); err != nil {
		return fmt.Errorf("cannot write %s: %w", node.AuditTrailPath, err)
	}
	return nil
}
