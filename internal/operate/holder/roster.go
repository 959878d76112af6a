package holder

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// ParseHolder reads NAME=KEY, where KEY is a public key or a file that contains one. NAME alone has an empty key.
func ParseHolder(argument string) (keyshares.Holder, error) {
	name, key, hasKey := strings.Cut(argument, "=")
	if !names.IsName(name) || len(name) > 48 { // A longer one is a key without a name.
		return keyshares.Holder{}, hints.With(errors.New("a holder has no valid name"), "write NAME=FILE or NAME=KEY, as in alice=alice.pub")
	}
	if !hasKey {
		return keyshares.Holder{Name: name}, nil
	}
	key, err := ReadPublicKey(strings.TrimSpace(key))
	if err != nil {
		return keyshares.Holder{}, fmt.Errorf("holder %s: %w", name, err)
	}
	return keyshares.Holder{Name: name, Key: agekey.Bare(key)}, nil
}

// ReadPublicKey takes a public key, or a file that contains one.
func ReadPublicKey(keyOrFile string) (string, error) {
	_, invalid := agekey.Parse(keyOrFile)
	if invalid == nil {
		return keyOrFile, nil
	}
	content, err := text.ReadFile(keyOrFile)
	if failure, ok := errors.AsType[*fs.PathError](err); ok { // Its path is not quoted, because it may be a private key.
		return "", fmt.Errorf("as a file: %w; as a key: %w", failure.Err, invalid)
	}
	if err == nil {
		content, err = text.UTF8(content)
	}
	if err != nil {
		return "", err
	}
	var keys []string
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			keys = append(keys, line)
		}
	}
	key := strings.Join(keys, "\n")
	_, err = agekey.Parse(key)
	return key, err
}

// Complete fills in what a wish leaves out from the present holders: the keys of holders who stay, the threshold, or all
// holders.
func Complete(wish, present keyshares.Roster) (keyshares.Roster, error) {
	const hint = "name each holder as --holder NAME=KEY, and set --threshold"
	if len(wish.Holders) == 0 {
		wish.Holders = present.Holders
	}
	if wish.Threshold == 0 {
		wish.Threshold = present.Threshold
	}
	if len(wish.Holders) == 0 || wish.Threshold == 0 {
		return wish, hints.With(errors.New("you have no valid share that lists the present holders and their threshold"), hint)
	}
	wish.Holders = slices.Clone(wish.Holders)
	for i, h := range wish.Holders {
		if h.Key == "" {
			wish.Holders[i].Key = present.KeyOf(h.Name)
		}
		if wish.Holders[i].Key == "" {
			return wish, hints.With(fmt.Errorf("you have no valid share that lists a key of %s", h.Name), hint)
		}
	}
	return wish, wish.Validate()
}
