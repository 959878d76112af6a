package expiry

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// The files in which other units leave their entries for the agent.
const (
	ConfigurePath = "/run/hostcheck/expiry-configure.json"
	SnapshotPath  = "/run/hostcheck/expiry-snapshot.json"
)

// The entries that configure lists without a date, which another unit determines.
const (
	LicenseName       = "license.key"
	SnapshotTokenName = "snapshot.token"
)

// ClientListenerName is the entry of the certificate that the listener for clients presents.
const ClientListenerName = "client_listener.cert"

// MaxEntries bounds a node's list, and with it the number of series.
const MaxEntries = 200

const maxFile = 4 << 20

// Write replaces a file of entries.
func Write(path string, entries []Entry) error {
	content, err := json.Marshal(entries)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content, 0o600)
}

// Read returns the entries that [Write] has left.
func Read(path string) ([]Entry, error) {
	content, err := text.ReadFileUpTo(path, maxFile)
	if err != nil {
		return nil, err
	}
	var entries []Entry
	if err := json.Unmarshal(content, &entries); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return entries, nil
}

// Named returns the entry with a name and those that belong to it, such as the issuers of a certificate.
func Named(entries []Entry, name string) []Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool {
		return e.Name != name && !strings.HasPrefix(e.Name, name+"/")
	})
}

// orLast returns the last entries with the name of e if they had a date, and otherwise e with the reason. An outage thus
// neither ends an alert nor prevents one.
func (e Entry) orLast(last []Entry, reason string) []Entry {
	known := Named(last, e.Name)
	if len(known) == 0 || known[0].Unknown != "" {
		return []Entry{e.ExpiryUnknown(reason)}
	}
	known[0].Note = "this is the last known date: " + shorten(reason)
	return known
}

// Unreadable returns the entries for a certificate that cannot be read. That needs attention by itself, so the last dates
// stay only if they are due.
func (e Entry) Unreadable(last []Entry, reason string, now time.Time) []Entry {
	due := func(known Entry) bool { return known.StateAt(now).Due() }
	if slices.ContainsFunc(Named(last, e.Name), due) {
		return e.orLast(last, reason)
	}
	return []Entry{e.ExpiryUnknown(reason)}
}

// Limit shortens the result of [Judge] to [MaxEntries], and says so in the last entry.
func Limit(judged []Entry) []Entry {
	if len(judged) <= MaxEntries {
		return judged
	}
	kept := slices.Clone(judged[:MaxEntries-1])
	return append(kept, Entry{
		Kind: Other, Name: "more", State: Unknown,
		Unknown: fmt.Sprintf("%d less urgent entries are left out", len(judged)-len(kept)),
		Remedy:  "remove the waivers, roles and CAs that are no longer needed",
	})
}

// Shared is an entry with the nodes that have it.
type Shared struct {
	Entry
	Nodes []string
}

// Merge adds a node's judged entries to those of other nodes. Entries that agree become one.
func Merge(all []Shared, node string, judged []Entry) []Shared {
	for _, e := range judged {
		i := slices.IndexFunc(all, func(s Shared) bool { return agree(s.Entry, e) })
		if i < 0 {
			all = append(all, Shared{Entry: e, Nodes: []string{node}})
			continue
		}
		all[i].Nodes = append(all[i].Nodes, node)
	}
	slices.SortStableFunc(all, func(a, b Shared) int { return compare(a.Entry, b.Entry) })
	return all
}

func agree(a, b Entry) bool {
	sameThing := a.Name == b.Name && a.Subject == b.Subject && a.Expires.Equal(b.Expires)
	sameAdvice := a.State == b.State && a.Unknown == b.Unknown && a.Note == b.Note && a.Remedy == b.Remedy
	return sameThing && sameAdvice
}
