package leftout

import (
	"errors"
	"io/fs"

	"github.com/strongroom/strongroom/internal/base/stored"
)

const (
	// Path contains a node's copy of the record. It outlasts a reset.
	Path = "/var/lib/hostcheck/recoveries.json"
	// Endpoint is where the agent publishes that copy.
	Endpoint = "/recoveries"
	// MaxSize limits what is read from there.
	MaxSize = 128 << 10
)

type document struct {
	Members Record `json:"members,omitempty"`
}

var format = stored.Format[document]{Schema: "strongroom.recoveries/v1"}

// Encode returns the record as the agent publishes it.
func (r Record) Encode() ([]byte, error) { return format.Encode(document{r}, nil) }

// Decode reads what an agent has published.
func Decode(content []byte) (Record, error) {
	d, err := format.Decode(content)
	return d.Members, err
}

// Read returns the record in a file, which is empty if the file does not exist.
func Read(path string) (Record, error) {
	d, err := format.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return d.Members, err
}

// Update changes the record in a file. It returns the changed record even if it cannot store it. A damaged file is
// replaced once there is something to store, because the other copies bring its content back.
func Update(path string, change func(Record) Record) (Record, error) {
	before, unreadable := Read(path)
	after := change(before)
	if after.Equal(before) {
		return after, unreadable
	}
	return after, format.WriteFile(path, document{after}, 0o644)
}
