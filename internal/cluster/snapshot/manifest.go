package snapshot

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/node/lineage"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// Schema is the schema of a manifest.
const Schema = "strongroom.snapshot/v1"

// Manifest is stored beside an archive. It is written last, so an archive without one was never verified and does not count as a backup.
type Manifest struct {
	Schema      string     `json:"schema"`
	Archive     string     `json:"archive"`
	Taken       time.Time  `json:"taken"`
	Verified    time.Time  `json:"verified"` // when it was read back from the sink
	ClusterName string     `json:"cluster_name"`
	ClusterID   string     `json:"cluster_id"`
	Lineage     lineage.ID `json:"lineage,omitempty"` // tells the clusters with that id apart
	NodeID      string     `json:"node_id"`
	Server      string     `json:"server"` // "vault", "openbao"
	Version     string     `json:"version"`
	Content     Content    `json:"content"`
	Snapshot    Sum        `json:"snapshot"`   // of the archive as received from the server
	Encrypted   Sum        `json:"encrypted"`  // of the encrypted archive in the sink
	Recipients  []string   `json:"recipients"` // Fingerprint of each age recipient
	// Keys identifies the shares that the data requires. It is zero in an old manifest.
	Keys raftdata.Keys `json:"key_shares,omitzero"`
	// Escrow lets the admins of a directory open the archive although the copy with their new keys is lost.
	Escrow certificates.Escrow `json:"key_escrow,omitzero"`
	// Audit are the devices that the active node of OpenBao declared. An old manifest lists none.
	Audit auditdevice.Table `json:"audit_devices,omitempty"`
	History

	unknown string // see [stored.Format.Unknown]
}

// manifestFields lacks the method UnmarshalJSON.
type manifestFields Manifest

var manifestFormat = stored.Format[manifestFields]{Schema: Schema}

// UnmarshalJSON remembers unknown fields for a copy of the archive, also if the manifest is part of a node's answer.
func (m *Manifest) UnmarshalJSON(content []byte) error {
	m.unknown = manifestFormat.Unknown(content)
	return json.Unmarshal(content, (*manifestFields)(m))
}

// Sum is a size and a checksum.
type Sum struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Fingerprint identifies a recipient: the first 16 digits of printf %s age1… | sha256sum.
func Fingerprint(recipient string) string {
	sum := sha256.Sum256([]byte(recipient))
	return hex.EncodeToString(sum[:8])
}

const (
	archiveSuffix   = ".snap.age"
	manifestSuffix  = ".json"
	rehearsalSuffix = ".restored.json"
	stampForm       = "20060102T150405Z"
	maxManifest     = 64 << 10
)

// The serial numbers of a process count up from a random start, so that no archive overwrites another of the same second.
var (
	firstSerial = rand.Uint32()
	usedSerials atomic.Uint32
)

// Owner returns the text from which a cluster derives the [mark] of its archives.
func Owner(clusterID string, l lineage.ID) string { return clusterID + string(l) }

// name returns the name of a new archive: cluster, time, the four digits of a serial number, and the four digits of [mark].
func name(cluster, owner string, at time.Time) string {
	serial := uint16(firstSerial + usedSerials.Add(1))
	stem := fmt.Sprintf("%s.%s.%04x", cluster, at.UTC().Format(stampForm), serial)
	return stem + mark(owner, stem)
}

// mark returns the end of a name. Its digits show which cluster wrote an archive that has no manifest. Those of an old archive are random.
func mark(owner, stem string) string {
	sum := sha256.Sum256([]byte(owner + " " + stem))
	return hex.EncodeToString(sum[:2]) + archiveSuffix
}

// NamedBy reports whether the name of an archive carries the mark of an [Owner].
func NamedBy(owner, archive string) bool {
	stem := archive[:max(0, len(archive)-len("0000"+archiveSuffix))]
	return owner != "" && archive == stem+mark(owner, stem)
}

var nameForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([A-Za-z0-9][A-Za-z0-9._-]*)\.([0-9]{8}T[0-9]{6}Z)\.[0-9a-f]{8}\.snap\.age$`)
})

// CheckName returns an error unless a text is the name of an archive, which is also safe as the name of a file.
func CheckName(archive string) error {
	if !nameForm().MatchString(archive) {
		return fmt.Errorf("%.80q is not the name of a backup", archive)
	}
	return nil
}

// takenAt parses the time in the name of an archive of this cluster. It reports false for any other name.
func takenAt(cluster, archive string) (time.Time, bool) {
	parts := nameForm().FindStringSubmatch(archive)
	if parts == nil || parts[1] != cluster {
		return time.Time{}, false
	}
	at, err := time.Parse(stampForm, parts[2])
	return at, err == nil
}

// ParseManifest parses and checks the manifest of an archive.
func ParseManifest(content []byte, archive string) (Manifest, error) {
	var m Manifest
	d := json.NewDecoder(bytes.NewReader(content))
	err := d.Decode(&m)
	if newer := manifestFormat.Check(m.Schema); errors.Is(newer, stored.ErrNewer) {
		err = newer
	}
	if err != nil {
		return m, fmt.Errorf("cannot read the manifest of %s: %w", archive, err)
	}
	switch {
	case m.Schema != Schema:
		return m, fmt.Errorf("cannot read the manifest of %s: schema %.40q, want %s", archive, m.Schema, Schema)
	case m.Archive != archive:
		return m, fmt.Errorf("the manifest of %s belongs to another backup", archive)
	case m.Encrypted.Size <= 0 || len(m.Encrypted.SHA256) != 64 || strings.Trim(m.Encrypted.SHA256, "0123456789abcdef") != "":
		return m, fmt.Errorf("the manifest of %s has no valid size and checksum", archive)
	case m.Verified.IsZero():
		return m, errors.New("the manifest of " + archive + " has no time of verification")
	}
	return m, nil
}

func (m Manifest) encode() ([]byte, error) {
	return manifestFormat.Encode(manifestFields(m), []byte(m.unknown))
}

// IsNamedAfter reports whether an archive carries a cluster's name.
func IsNamedAfter(cluster, archive string) bool {
	_, named := takenAt(cluster, archive)
	return named
}
