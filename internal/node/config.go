package node

import (
	"net/netip"
	"reflect"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/text"
)

// Config is a valid node.hcl. It contains no secrets, only references to them ([Reference]).
type Config struct {
	ClusterName string
	APIAddr     string // URL; may contain a go-sockaddr template
	ClusterAddr string // URL; may contain a go-sockaddr template
	StopOnDrift bool   // stop the server when a must control fails, if the cluster keeps its quorum
	MovedFrom   string // identifier of the machine that the data partition was made on ([Machine.Names]); usually empty
	Join        JoinConfig
	Raft        Raft
	Seal        Seal
	License     *License // nil: Vault's community edition, or OpenBao
	TLS         TLSReferences
	Auth        *Auth // nil: the credential strongroom.agent.token, if present
	Telemetry   TelemetryConfig
	Recovery    Recovery
	Snapshot    *Snapshot     // nil: no snapshots
	Audit       []AuditDevice // in the order of the file
	Logs        *Logs         // nil: the journal is not shipped
	Retire      []Retire      // in the order of the file; empty: the node is never retired automatically
	Firewall    Firewall
	VirtualIPs  []netip.Prefix // of load balancers that forward packets unchanged; the node accepts them as its own
	Bootstrap   *Bootstrap     // nil: this node does not initialize a cluster
}

// maxConfigSize limits the parser's work; a node.hcl with a thousand networks is 30 KiB.
const maxConfigSize = 64 << 10

// fileSpec is the schema of the file. Its tags are the list of known keys.
type fileSpec struct {
	Cluster     clusterSpec    `hcl:"cluster,block"`
	APIAddr     string         `hcl:"api_addr"`
	ClusterAddr string         `hcl:"cluster_addr"`
	VirtualIPs  []string       `hcl:"virtual_ips,optional"`
	MemoryLock  string         `hcl:"memory_lock,optional"`
	MovedFrom   string         `hcl:"moved_from,optional"`
	OnDrift     string         `hcl:"on_drift,optional"`
	Join        *joinSpec      `hcl:"join,block"`
	Raft        *raftSpec      `hcl:"raft,block"`
	Seal        *sealSpec      `hcl:"seal,block"`
	License     *licenseSpec   `hcl:"license,block"`
	TLS         *tlsSpec       `hcl:"tls,block"`
	Auth        *authSpec      `hcl:"auth,block"`
	Telemetry   *telemetrySpec `hcl:"telemetry,block"`
	Recovery    *recoverySpec  `hcl:"recovery,block"`
	Snapshot    *snapshotSpec  `hcl:"snapshot,block"`
	Audit       []auditSpec    `hcl:"audit,block"`
	Logs        *logsSpec      `hcl:"logs,block"`
	Retire      []retireSpec   `hcl:"retire,block"`
	Firewall    firewallSpec   `hcl:"firewall,block"`
	Bootstrap   *bootstrapSpec `hcl:"bootstrap,block"`
}

type clusterSpec struct {
	Name string `hcl:"name"`
}

// Parse decodes and validates node.hcl for an image. name is the file name in messages. Errors in the content are [ConfigErrors]; they never
// quote a value that may be a secret.
func Parse(name string, src []byte, image Image) (*Config, error) {
	var errs ConfigErrors
	if len(src) > maxConfigSize {
		errs.add(hcl.Range{Filename: name, Start: hcl.InitialPos}, "merge networks into larger ones",
			"the file is %d bytes, the maximum is %d", len(src), maxConfigSize)
		return nil, errs
	}
	src, err := text.UTF8(withPlainComments(src))
	if err != nil {
		errs.addText(name, err)
		return nil, errs
	}
	if at, deep := tooDeep(name, src); deep {
		errs.add(at, "node.hcl needs no more than three levels", "brackets are nested too deeply")
		return nil, errs
	}
	file, diags := hclsyntax.ParseConfig(src, name, hcl.InitialPos)
	if diags.HasErrors() {
		errs.addDiagnostics(name, diags)
		return nil, errs.orNil()
	}
	body := file.Body.(*hclsyntax.Body)
	at := locator{name, body}
	spec := decodeChecked[fileSpec](at, &errs)
	config := check(spec, at, image, &errs)
	if err := errs.orNil(); err != nil {
		return nil, err
	}
	return config, nil
}

// decodeChecked decodes a block, and reports what its schema does not have.
func decodeChecked[T any](at locator, errs *ConfigErrors) (spec T) {
	schema := reflect.TypeFor[T]()
	rejectUnknown(at.body, schema, errs)
	rejected := rejectExpressions(at.body, schema, errs)
	for _, d := range decode(at.body, reflect.ValueOf(&spec).Elem()) {
		if !insideAny(d.Subject, rejected) {
			errs.addDiagnostics(at.file, hcl.Diagnostics{d})
		}
	}
	return spec
}
