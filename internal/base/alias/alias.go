// Package alias gives a node one name on the screen. Nodes, servers and this program's own operations write a node's id
// or the address of its operator API into their messages, and a [Table] replaces both where the message is shown.
package alias

import (
	"context"
	"regexp"
	"strings"
	"sync"
)

// Table knows the names of nodes. It is safe for concurrent use. A nil Table knows none, and learns none.
type Table struct {
	mu    sync.Mutex
	names map[string]string // by address and by id
	ids   map[string]string // by name
}

// New returns an empty table.
func New() *Table { return &Table{names: map[string]string{}, ids: map[string]string{}} }

// SetName names the machine at an address in the form HOST:PORT.
func (t *Table) SetName(address, name string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.names[address] = name
}

// nodeID is the form of the ids that nodes make. A node that claims a plain word must not change that word in every message.
var nodeID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w-]+-[0-9a-f]{8,12}$`) })

// SetID notes which node runs on the machine at an address. The machine's earlier node loses the name, so that a
// message about that node does not accuse its replacement.
func (t *Table) SetID(address, id string) {
	if t == nil || !nodeID().MatchString(id) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	name, isNamed := t.names[address]
	if !isNamed {
		return
	}
	delete(t.names, t.ids[name])
	t.ids[name] = id
	t.names[id] = name
}

// Name returns the name of the node with an address or an id, or else its argument.
func (t *Table) Name(addressOrID string) string {
	if t == nil {
		return addressOrID
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if name, isNamed := t.names[addressOrID]; isNamed {
		return name
	}
	return addressOrID
}

// word matches an id or an address, together with what would show that it must stay: it is then part of a URL, a path
// or an error of the network, or an argument of a command that may not know the names.
var word = sync.OnceValue(func() *regexp.Regexp {
	const literal = `(/|=|->|\btcp |--[a-z-]+ |\bremove-peer |\bserver_id )?`
	return regexp.MustCompile(literal + `((?:\[[0-9a-f:.]+\]|\w(?:[\w.-]*\w)?)(?::\d+)?)`)
})

// activeNode matches where a node says which server leads. It knows only that server's URL.
var activeNode = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(active node is )https://(\[[0-9a-f:.]+\]|[\w.-]+):\d+`)
})

// nameOfHost returns "" unless exactly one machine has the host.
func (t *Table) nameOfHost(host string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var found []string
	for address, name := range t.names {
		if strings.HasPrefix(address, host+":") {
			found = append(found, name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// Replace returns a message in which the nodes have their names.
func (t *Table) Replace(message string) string {
	if t == nil {
		return message
	}
	message = activeNode().ReplaceAllStringFunc(message, func(phrase string) string {
		parts := activeNode().FindStringSubmatch(phrase)
		if name := t.nameOfHost(parts[2]); name != "" {
			return parts[1] + name
		}
		return phrase
	})
	var b strings.Builder
	copied := 0
	for _, at := range word().FindAllStringSubmatchIndex(message, -1) {
		isLiteral := at[2] >= 0
		if isLiteral {
			continue
		}
		start, end := at[4], at[5]
		b.WriteString(message[copied:start])
		b.WriteString(t.Name(message[start:end]))
		copied = end
	}
	return b.String() + message[copied:]
}

type contextKey struct{}

// NewContext returns a context with an empty table, which all output of one command shares.
func NewContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, New())
}

// From returns the table of a context, or nil.
func From(ctx context.Context) *Table {
	t, _ := ctx.Value(contextKey{}).(*Table)
	return t
}
