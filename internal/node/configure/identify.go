package configure

import (
	"context"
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
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
)

// addresses are those of this node, without templates.
type addresses struct{ api, cluster string }

func (r *run) resolveAddresses(context.Context) error {
	api, apiErr := resolve(r.opts.Resolve, "api_addr", r.config.APIAddr, node.CheckURL)
	cluster, clusterErr := resolve(r.opts.Resolve, "cluster_addr", r.config.ClusterAddr, node.CheckClusterURL(r.opts.Baked.ClusterPort))
	r.own = addresses{api, cluster}
	return errors.Join(apiErr, clusterErr)
}

// identify completes the agent's part of node.hcl with the node's id and with what the templates and references stand
// for. A new node gets its id here.
func (r *run) identify(context.Context) error {
	nodeID, err := nodeIDFiles{r.opts.Root, r.opts.Random}.nodeID(r.machine, r.config.MovedFrom)
	if err != nil {
		return err
	}
	id := r.config.Identity
	id.NodeID = nodeID
	id.ConfigDigest = node.Digest(r.document.Content)
	id.APIAddr = r.own.api
	id.ClusterAddr = r.own.cluster
	id.CA = string(r.in.material.CA)
	id.Join.Leaders = r.in.leaders
	id.Telemetry = r.in.telemetry
	id.Audit = render.AuditDevices(r.opts.Server, r.config.Audit)
	id.DogStatsDRelay = render.DogStatsDRelay(*r.config, r.opts.Baked)
	r.config.Identity = id
	return nil
}

func resolve(expand func(string) (string, error), key, addr string, check func(string) error) (string, error) {
	if !node.Templated(addr) {
		return addr, nil
	}
	resolved, err := expand(addr)
	if err != nil {
		return "", fmt.Errorf("cannot resolve %s: %w", key, err)
	}
	resolved = node.TrimURL(resolved)
	if err := check(resolved); err != nil {
		hint := "correct the port in " + key
		if node.CheckURL(resolved) != nil {
			hint = interfaceHint(expand)
		}
		return "", hints.With(fmt.Errorf("%s: %q resolves to %q on this node: %w", key, addr, resolved, err), hint)
	}
	return resolved, nil
}

// interfaceHint returns a template that can be written into node.hcl as it stands, because backquotes need no escape.
func interfaceHint(expand func(string) (string, error)) string {
	found, _ := expand("{{ GetAllInterfaces | include `flags` `forwardable` | join `name` ` ` }}") // The hint is useful without them.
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
