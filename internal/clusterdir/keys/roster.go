package keys

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Roster returns the holders of a directory by name, without validating them as a set. The threshold is 0 if the directory
// states none, as that of an adopted cluster.
func Roster(dir clusterdir.Directory) (keyshares.Roster, error) {
	holders, err := readFolder(dir, operator.Holder)
	if err != nil {
		return keyshares.Roster{}, err
	}
	var roster keyshares.Roster
	for _, p := range holders {
		roster.Holders = append(roster.Holders, keyshares.Holder{Name: p.Name, Key: p.Key})
	}
	slices.SortFunc(roster.Holders, byName)
	roster.Threshold, err = readThreshold(dir)
	return roster, err
}

func byName(a, b keyshares.Holder) int { return strings.Compare(a.Name, b.Name) }

func readThreshold(dir clusterdir.Directory) (int, error) {
	path := dir.Path(clusterdir.ThresholdFile)
	words, err := readWords(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	threshold, err := strconv.Atoi(strings.Join(words, " "))
	if err != nil || threshold < 1 {
		return 0, hints.With(fmt.Errorf("%s does not contain one positive number", path), thresholdHint)
	}
	return threshold, nil
}

const thresholdHint = "write the number of key holders who must act together into that file"

// readWords returns the words of a text file, without its comments.
func readWords(path string) ([]string, error) {
	content, err := text.ReadFile(path)
	if err != nil {
		return nil, err
	}
	content, err = text.UTF8(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	var words []string
	for line := range strings.Lines(string(content)) {
		line, _, _ = strings.Cut(line, "#")
		words = append(words, strings.Fields(line)...)
	}
	return words, nil
}

// SetThreshold states how many holders must act together.
func (s *Set) SetThreshold(threshold int) {
	s.Files[clusterdir.ThresholdFile] = thresholdFile(threshold)
}

// WriteThreshold is [Set.SetThreshold] for an existing directory.
func WriteThreshold(dir clusterdir.Directory, threshold int) error {
	return atomicfile.WriteFile(dir.Path(clusterdir.ThresholdFile), thresholdFile(threshold), 0o644)
}

func thresholdFile(threshold int) []byte { return fmt.Appendln(nil, threshold) }

// FirstShares says who gets the secrets of a cluster's first start.
type FirstShares struct {
	Roster keyshares.Roster `json:"roster"`
	// Provisioner is the public key that gets the provisioner's token.
	Provisioner string `json:"provisioner"`
}

// Equal reports whether the same keys get the same secrets.
func (f FirstShares) Equal(other FirstShares) bool {
	return f.Roster.Equal(other.Roster) && f.Provisioner == other.Provisioner
}

// FirstSharesOf returns those of a cluster that starts now. The provisioner is the first admin by name.
func FirstSharesOf(dir clusterdir.Directory) (FirstShares, error) {
	roster, err := Roster(dir)
	if err != nil {
		return FirstShares{}, err
	}
	path := dir.Path(clusterdir.ThresholdFile)
	if roster.Threshold == 0 {
		return FirstShares{}, hints.With(fmt.Errorf("the first shares need %s, which is missing", path), thresholdHint)
	}
	if err := roster.Validate(); err != nil {
		return FirstShares{}, fmt.Errorf("no shares can be made for %s and %s: %w", dir.Path(folderOf(operator.Holder)), path, err)
	}
	admins, err := AdminKeys(dir)
	if err != nil {
		return FirstShares{}, err
	}
	return FirstShares{roster, admins[0]}, nil
}

// AdminKeys returns the public keys of the admins, of whom there is at least one.
func AdminKeys(dir clusterdir.Directory) ([]string, error) {
	people, err := readPeople(dir)
	var all []string
	for _, p := range people {
		if p.Role == operator.Admin {
			all = append(all, p.Key)
		}
	}
	return all, err
}
