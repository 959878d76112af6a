// Package statement signs and verifies the output of a bake with an in-toto attestation (Statement v1) in a DSSE envelope. It binds every file of the
// output to the root hash, the baseline, the report, the SBOMs, the expected measurements and the lock. docs/development/code.md#design-decisions explains the predicate.
package statement

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	intoto "github.com/in-toto/attestation/go/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/image/measure"
)

// FileName is the file of the statement in the output directory.
const FileName = "statement.dsse.json"

// PayloadType is the DSSE payload type of in-toto statements.
const PayloadType = "application/vnd.in-toto+json"

// PredicateType identifies the predicate. Increment the version with a change that an older program would misinterpret.
const PredicateType = "https://github.com/strongroom/strongroom/attestation/image/v1"

// Builder is the program that has baked the image.
type Builder struct {
	ID      string `json:"id"`
	Version string `json:"version"`
}

// BuilderID names this project's builder.
const BuilderID = "https://github.com/strongroom/strongroom"

// Predicate has the properties of the image.
type Predicate struct {
	Name         string            `json:"name"`    // IMAGE_ID of os-release
	Version      string            `json:"version"` // IMAGE_VERSION
	Distribution string            `json:"distribution"`
	Snapshot     string            `json:"snapshot,omitempty"`
	Profile      string            `json:"profile,omitempty"`
	Parameters   map[string]string `json:"parameters,omitempty"`
	Time         time.Time         `json:"time"`                 // SOURCE_DATE_EPOCH, not the time of the bake
	ValidUntil   time.Time         `json:"valid_until,omitzero"` // zero means no expiry
	Builder      Builder           `json:"builder"`

	RootHash string            `json:"root_hash"`       // dm-verity
	Overlay  string            `json:"overlay_sha256"`  // tar of the overlay
	Baseline string            `json:"baseline_sha256"` // baseline that hostcheck verifies a node against
	Report   string            `json:"report_sha256"`   // file ReportName
	SBOMs    map[string]string `json:"sbom_sha256"`     // by file name
	Lock     *Lock             `json:"lock,omitempty"`  // nil without a lock
	// Measurements are the expected PCR values, as in measurements.json.
	Measurements measure.Statement `json:"measurements"`
}

// ReportName is the file with hostcheck's report on the finished tree.
const ReportName = "image-report.json"

// Lock is the lock file of a bake.
type Lock struct {
	Path   string `json:"path"`
	SHA256 string `json:"sha256"`
}

// Subject is one file of the output.
type Subject struct {
	Name   string `json:"name"` // relative to the output directory, with slashes
	SHA256 string `json:"sha256"`
	Size   int64  `json:"size"`
}

// Statement is the payload.
type Statement struct {
	Subjects  []Subject
	Predicate Predicate
}

// marshal returns the payload, reproducibly.
func (s Statement) marshal() ([]byte, error) {
	predicate, err := json.Marshal(s.Predicate)
	if err != nil {
		return nil, err
	}
	var fields structpb.Struct
	if err := protojson.Unmarshal(predicate, &fields); err != nil {
		return nil, err
	}
	out := &intoto.Statement{Type: intoto.StatementTypeUri, PredicateType: PredicateType, Predicate: &fields}
	for _, subject := range s.Subjects {
		size, err := structpb.NewStruct(map[string]any{"size": subject.Size})
		if err != nil {
			return nil, err
		}
		out.Subject = append(out.Subject, &intoto.ResourceDescriptor{Name: subject.Name, Digest: map[string]string{"sha256": subject.SHA256}, Annotations: size})
	}
	if err := out.Validate(); err != nil {
		return nil, err
	}
	text, err := protojson.Marshal(out)
	if err != nil {
		return nil, err
	}
	var compact bytes.Buffer // protojson randomizes its white space
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}

// parse parses a payload. An unknown field is an error, because it could change the meaning of others.
func parse(payload []byte) (Statement, error) {
	var in intoto.Statement
	if err := protojson.Unmarshal(payload, &in); err != nil {
		return Statement{}, fmt.Errorf("not an in-toto statement: %w", err)
	}
	if err := in.Validate(); err != nil {
		return Statement{}, fmt.Errorf("not an in-toto statement: %w", err)
	}
	if in.GetType() != intoto.StatementTypeUri || in.GetPredicateType() != PredicateType {
		return Statement{}, fmt.Errorf("unsupported statement type %s with predicate %s", in.GetType(), in.GetPredicateType())
	}
	predicate, err := protojson.Marshal(in.GetPredicate())
	if err != nil {
		return Statement{}, err
	}
	var s Statement
	if err := strictjson.Document(predicate, &s.Predicate); err != nil {
		return Statement{}, fmt.Errorf("invalid predicate: %w", err)
	}
	seen := map[string]bool{}
	for _, r := range in.GetSubject() {
		subject := Subject{Name: r.GetName(), SHA256: r.GetDigest()["sha256"], Size: int64(r.GetAnnotations().GetFields()["size"].GetNumberValue())}
		switch {
		case !plain(subject.Name) || subject.Name == FileName:
			return Statement{}, fmt.Errorf("subject %q: invalid file name", subject.Name)
		case seen[subject.Name]:
			return Statement{}, fmt.Errorf("duplicate subject %s", subject.Name)
		case len(subject.SHA256) != 64 || subject.Size < 0:
			return Statement{}, fmt.Errorf("subject %s: missing SHA-256 or size", subject.Name)
		}
		seen[subject.Name] = true
		s.Subjects = append(s.Subjects, subject)
	}
	return s, s.Predicate.check()
}

func (p Predicate) check() error {
	for what, value := range map[string]string{"name": p.Name, "version": p.Version, "root_hash": p.RootHash, "baseline_sha256": p.Baseline, "report_sha256": p.Report} {
		if value == "" {
			return fmt.Errorf("predicate: missing %s", what)
		}
	}
	if len(p.SBOMs) == 0 || p.Time.IsZero() {
		return errors.New("predicate: missing sbom_sha256 or time")
	}
	return nil
}

// plain reports whether a name is a clean relative path.
func plain(name string) bool {
	return name != "" && name == path.Clean(name) && !path.IsAbs(name) && name != "." && name != ".." && !strings.HasPrefix(name, "../") && !strings.ContainsAny(name, "\\\x00")
}
