package adopt

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// Input is what is known of a cluster. It needs Cluster or Files, and is most complete with both.
type Input struct {
	Cluster *Cluster
	Files   *Files   // of one member
	Others  []*Files // of further members, which are compared with the first
	// Answers are values from the operator, by the subjects of the questions. They can also replace any key of node.hcl.
	// The elements of a list are separated by commas.
	Answers map[string]string
}

// Plan is the result for a cluster. It contains no secrets.
type Plan struct {
	// NodeHCL and Template are nil if the configuration could not be read.
	NodeHCL  []byte `json:"-"`
	Template []byte `json:"-"`

	Server     string            `json:"server"`            // "vault" or "openbao"
	Version    string            `json:"version,omitempty"` // with the edition: "2.0.1+ent"
	Profile    string            `json:"profile"`
	Parameters map[string]string `json:"parameters"` // of the bake
	Plugins    []plugins.Plugin  `json:"plugins"`
	Findings   []Finding         `json:"findings"`
}

// AnswerError is an answer that cannot be used.
type AnswerError struct {
	Name string
	Err  error
}

func (e *AnswerError) Error() string { return e.Name + ": " + e.Err.Error() }
func (e *AnswerError) Unwrap() error { return e.Err }

// planner holds the state of the steps.
type planner struct {
	*Plan
	in             Input
	answers        map[string]string // that no step has used yet
	old            *configuration    // what no step has taken yet
	node           *item             // node.hcl
	firewallBlock  *item             // becomes the last block of node.hcl
	product        server.Product
	platform       string
	table          settings.Image // with the parameters that the steps have set so far
	lostSeal       bool           // node.hcl cannot describe the cluster's seal
	original       *configuration // before any step has taken from it
	oldAPIAddr     string         // of the member whose configuration is adopted
	oldClusterAddr string
	needs          []*needs // of the configuration
	statedDefaults []string // the server's defaults that node.hcl spells out
}

// New makes the plan for a cluster.
func New(in Input) (*Plan, error) {
	if in.Cluster == nil && in.Files == nil {
		return nil, errors.New("there is neither a cluster nor a configuration file to adopt")
	}
	p := &planner{
		Plan: &Plan{Parameters: map[string]string{}, Plugins: []plugins.Plugin{}, Findings: []Finding{}},
		in:   in, answers: maps.Clone(in.Answers), node: &item{isBlock: true},
	}
	p.firewallBlock = &item{name: "firewall", parent: p.node, isBlock: true}
	p.reportUnread()
	if p.combine(); p.old != nil {
		if err := p.translate(); err != nil {
			return nil, err
		}
	}
	for i := range p.Findings { // an error of a server, or of a check, can quote anything
		p.Findings[i].Problem = secrets.Redact(p.Findings[i].Problem)
	}
	slices.SortStableFunc(p.Findings, func(a, b Finding) int {
		return cmp.Compare(slices.Index(levels, a.Level), slices.Index(levels, b.Level))
	})
	return p.Plan, nil
}

func (p *planner) translate() error {
	if err := p.flattenLists(); err != nil {
		return err
	}
	if err := p.release(); err != nil {
		return err
	}
	defaults, err := parametersOf(p.Profile, nil)
	if err != nil {
		return &AnswerError{"profile", err}
	}
	p.table = settings.Image{Server: p.Server, Parameters: defaults}
	p.original = p.old.clone()
	p.strayAuditBlocks()
	p.old.dropDefaults(func(name string) bool { // nobody knows the default of an unknown setting in a file
		return p.in.Files != nil && p.in.Files.config.has(name) && settings.Find(p.Server, name).Class == settings.Unknown
	})
	// The order is that of node.hcl. The last two steps depend on all others.
	for _, step := range []func(){
		p.clusterName, p.listeners, p.join, p.storage, p.seals, p.license, p.certificates, p.roles, p.audit, p.plugins,
		p.leases, p.nodeDefaults, p.members, p.reach, p.serverSettings, p.firewall,
	} {
		step()
	}
	if err := p.applyAnswers(); err != nil {
		return err
	}
	p.followAnswers()
	p.checkMeanings()
	p.egress()
	if err := p.validate(); err != nil {
		return err
	}
	if err := p.preflight(); err != nil {
		return err
	}
	p.explainValues()
	p.compareAuditDevices()
	p.renderNode()
	p.renderTemplate()
	return nil
}

func (p *planner) find(level Level, subject, problem, remedy string, commands ...string) {
	isRepeated := slices.ContainsFunc(p.Findings, func(f Finding) bool { return f.Subject == subject && f.Problem == problem })
	if isRepeated {
		return
	}
	p.Findings = append(p.Findings, Finding{level, subject, problem, remedy, commands})
}

// answer returns an answer that is not a key of node.hcl.
func (p *planner) answer(name string) string {
	defer delete(p.answers, name)
	return strings.TrimSpace(p.answers[name])
}

// combine sets the configuration to adopt. What the server shows is in effect, so it counts before the files.
func (p *planner) combine() {
	files, cluster := p.in.Files, p.in.Cluster
	running := cluster != nil && cluster.config != nil
	switch {
	case files != nil && running:
		p.old = overlay(files.config, cluster.config)
		if names := differences(files.config, p.old); len(names) > 0 {
			p.find(Blocker, "files", "The files and the running server differ in "+list(names)+". The server's values were used.",
				"Pass the files with which the active node was started, or restart the members with the edited files.")
		}
	case files != nil:
		p.old = files.config.clone()
	case running:
		p.old = cluster.config.clone()
		p.find(Change, "files", "The API hides the options of seals and of service registration, the licence, some "+
			"telemetry options, and settings that are newer than its list.",
			"Pass the configuration files of a member too: imagebuild adopt --cluster FILE.")
	default:
		return
	}
	if files != nil {
		p.Findings = append(p.Findings, files.findings...)
	}
	p.find(Change, "environment", "Neither the files nor the API show the server's flags and environment variables, "+
		"such as VAULT_UI, VAULT_LOG_LEVEL, HTTPS_PROXY or the credentials of a cloud.",
		"Look at the unit and its EnvironmentFile on a member, and add what they set to node.hcl.")
	p.find(Change, "trust store", "A node has neither the CA certificates that were installed on the old members nor their /etc/hosts.",
		"If the seal or a mount relies on a private CA there, bake it into /etc/ssl/certs (see imagebuild help packer). Put such names into DNS.")
}
