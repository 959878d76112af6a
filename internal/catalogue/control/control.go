// Package control defines hardening controls, their resources (the desired state), the observations of a check and their outcomes. The
// catalogue, the baseline, the image builder and the agent use these types.
package control

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// Control is a requirement for a hardened host, described by resources. The same resources render the image and verify the node.
type Control struct {
	ID        string   // unique and never reused: "memory-swap-off"
	Family    string   // name of the catalogue file: "memory"
	Title     string   // the desired state, in one sentence
	Severity  Severity // a failed Must control closes the gate
	Stage     Stage    // first stage at which the effective state is checked
	Guide     []string // items of the Vault production hardening guide: "B4", "E1"
	Refs      []string // identifiers of CIS, KSPP or STIG, or of a site's own rules
	Rationale string   // why it matters
	Fix       string   // what to do if it fails
	Resources []Resource
}

// Resource is a part of the desired state, such as a sysctl. It is immutable. Render and Verify use the same fields, so that images and checks
// cannot diverge.
type Resource interface {
	// Key is unique among the controls of the catalogue, and among those of a site.
	Key() Key
	// Validate checks the fields when the catalogue or a baseline is loaded.
	Validate() error
	// Render returns the files that implement the state. It is deterministic and reads nothing else. The bytes for given fields must never change,
	// not even a comment: a newer hostcheck renders the baseline of an older image again and compares the files of the node with the result.
	Render(p Profile) ([]overlay.Fragment, error)
	// Verify compares the host with the desired state, read-only. Package check compares the rendered files of all kinds; Verify adds the checks of
	// its kind: on-disk state at any stage, effective state only if stage.Runs().
	Verify(ctx context.Context, h host.Host, stage Stage) []Observation
}

// Completer is a resource about the files of the overlay, which are known only when all controls have been resolved.
type Completer interface {
	Resource
	// Complete returns the resource with what it needs of these files, which are sorted by path.
	Complete(files []overlay.Fragment) Resource
}

// Key identifies a resource. The name is unique for the kind.
type Key struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

func (k Key) String() string { return k.Kind + ":" + k.Name }

// Profile selects the controls of a baseline and their values.
type Profile struct {
	Server       string            `json:"server"`       // "vault", "openbao"
	Platform     string            `json:"platform"`     // "cloud", "vm", "metal" or [Container]
	Layout       string            `json:"layout"`       // distribution.Immutable or distribution.Installed
	Distribution string            `json:"distribution"` // "debian/trixie"
	Parameters   map[string]string `json:"parameters"`   // all parameters, resolved
}

// Container is the platform of the lab's containers. Its images lack all that only a machine can have.
const Container = "container"

// ContainerWarning accompanies every report and status of the platform [Container].
const ContainerWarning = "A container is no place for real secrets: its host can read its memory and change its files."

// Observation is the result of one comparison.
type Observation struct {
	Resource Key
	Layer    Layer
	Outcome  Outcome
	Want     string
	Got      string
	Source   string // "/proc/sys/kernel/kptr_restrict", "org.freedesktop.systemd1 vault.service LimitCORE"
	Err      error  // why Outcome is Unknown
	Fix      string // what mends this finding, if it says more than the control's: commands, one per line
	// Needed marks a pending or not applicable observation without which the control does not pass. The parts that wait for
	// a later stage of a baked node are not marked: the node is verified again at that stage.
	Needed bool
	// Moot marks a not applicable observation for which there is nothing to check, such as the settings of SSH on a host
	// without SSH. Every other one is a gap in the evidence.
	Moot bool
}

// Layer is the kind of state that was checked.
type Layer string

const (
	OnDisk    Layer = "on-disk"   // files
	Effective Layer = "effective" // state of the running kernel, systemd, nftables or server
)

// Outcome is the result of an observation or, by [Worst], of a control.
type Outcome int

const (
	Unknown       Outcome = iota // could not be read; never passes
	Fail                         // not as wanted
	Waived                       // failed, with a valid waiver
	Pending                      // cannot be checked at this stage yet
	Pass                         // as wanted
	NotApplicable                // does not apply to this host
)

var outcomeNames = [...]string{"unknown", "fail", "waived", "pending", "pass", "not-applicable"}

func (o Outcome) String() string {
	if o < 0 || int(o) >= len(outcomeNames) {
		return "unknown"
	}
	return outcomeNames[o]
}

// MarshalText writes the outcome's name.
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText parses an outcome's name.
func (o *Outcome) UnmarshalText(b []byte) error {
	for i, n := range outcomeNames {
		if n == string(b) {
			*o = Outcome(i)
			return nil
		}
	}
	return fmt.Errorf("unknown outcome %q", b)
}

// Worst returns the outcome of a control from its observations. Fail outranks unknown, because it is certain; unknown outranks the others, because
// it may hide a failure. A pass outranks a pending or not applicable observation, unless that is needed.
func Worst(obs []Observation) Outcome {
	outcomes := make([]Outcome, len(obs))
	for i, o := range obs {
		outcomes[i] = o.Outcome
	}
	worst := WorstOutcome(outcomes)
	if (worst == Pass || worst == Pending) && Unmet(obs) {
		return NotApplicable
	}
	if worst == Pass && Incomplete(obs) {
		return Pending
	}
	return worst
}

// Incomplete reports whether a needed observation is pending.
func Incomplete(obs []Observation) bool {
	return slices.ContainsFunc(obs, func(o Observation) bool { return o.Outcome == Pending && o.Needed })
}

// Unmet reports whether a needed observation can never be made on this host.
func Unmet(obs []Observation) bool {
	return slices.ContainsFunc(obs, func(o Observation) bool { return o.Outcome == NotApplicable && o.Needed })
}

// WorstOutcome is [Worst] for outcomes, such as those of all controls for an item of the guide.
func WorstOutcome(outcomes []Outcome) Outcome {
	if len(outcomes) == 0 {
		return Unknown // no check, no proof
	}
	worst := NotApplicable
	for _, o := range outcomes {
		if o < 0 || int(o) >= len(ranks) {
			o = Unknown
		}
		if ranks[o] > ranks[worst] {
			worst = o
		}
	}
	return worst
}

var ranks = [...]int{Fail: 5, Unknown: 4, Waived: 3, Pass: 2, Pending: 1, NotApplicable: 0}

// Severity is the effect of a failure.
type Severity string

const (
	Must   Severity = "must"   // closes the gate
	Should Severity = "should" // is only reported
)

// Stage is a phase in the life of a node. Stages are ordered.
type Stage int

const (
	StageImage  Stage = iota // the files of an image; nothing runs
	StageBoot                // before the server starts; needs no network, synchronised clock or server
	StageRun                 // the server runs, sealed or not
	StageMember              // joined and unsealed, with a token for the agent; only reported
)

var stageNames = [...]string{"image", "boot", "run", "member"}

func (s Stage) String() string {
	if s < 0 || int(s) >= len(stageNames) {
		return "invalid"
	}
	return stageNames[s]
}

// Runs reports whether the node is running at this stage, so that it has effective state.
func (s Stage) Runs() bool { return s >= StageBoot }

// ParseStage parses a stage's name.
func ParseStage(name string) (Stage, error) {
	for i, n := range stageNames {
		if n == name {
			return Stage(i), nil
		}
	}
	return 0, fmt.Errorf("unknown stage %q (supported: image, boot, run, member)", name)
}

// MarshalText writes the stage's name.
func (s Stage) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses a stage's name.
func (s *Stage) UnmarshalText(b []byte) error {
	v, err := ParseStage(string(b))
	if err != nil {
		return err
	}
	*s = v
	return nil
}

var slug = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)+$`)

// ValidID reports whether an ID consists of two or more lower-case words with hyphens.
func ValidID(id string) bool { return slug.MatchString(id) }
