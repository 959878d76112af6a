package supervisor

import (
	"encoding/json"
	"io"
	"net/netip"
	"sync"

	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// Verb is the action of a request.
type Verb string

// The verbs of every lab.
const (
	Status   Verb = "status"
	Down     Verb = "down"
	Kill     Verb = "kill"
	Start    Verb = "start"
	Cut      Verb = "cut"
	Heal     Verb = "heal" // without a node: all nodes
	PowerOff Verb = "poweroff"
)

// The verbs that need the cluster's keys. Only the process of an image's lab has them.
const (
	Env        Verb = "env"
	Replace    Verb = "replace"
	StageDrill Verb = "drill"      // the drill in place of a node
	DrillStep  Verb = "drill-step" // the step in place of a node
	CheckDrill Verb = "drill-check"
)

// The verbs for a drill that runs in the user's commands, as it does on a directory.
const (
	LoadDrill Verb = "drill-load"
	SaveDrill Verb = "drill-save"
)

// maxRequest leaves room for the record of a long drill.
const maxRequest = 4 << 20

// Request is one line of JSON from a client. Up sends one when it has read the status, to leave the lab up.
type Request struct {
	Verb    Verb         `json:"verb"`
	Node    string       `json:"node,omitempty"`
	Machine Machine      `json:"SwitchOn,omitzero"` // for Start on a directory
	Drill   drill.Record `json:"drill,omitzero"`    // for SaveDrill
	Routes  Routes       `json:"routes,omitzero"`   // for Status on a directory
}

// Routes say which ports of a directory's machines need entrances on this computer's loopback.
type Routes struct {
	Machines    []netip.Addr
	Names       map[netip.Addr]string // of the machines
	AgentPort   uint16
	ServerPorts []uint16 // Each also gets an entrance that leads to the active node.
}

// Machine says how a machine of a directory is connected.
type Machine struct {
	Name        string
	Address     netip.Addr
	MAC         network.MAC
	Alone       bool // It is the only machine of its lab, so it may use all processors.
	WithoutSeed bool // Its seed is detached until it is switched off.
}

// Report is the result of [Status]. The lab of an image describes its cluster, and the lab of a directory its machines.
type Report struct {
	imagelab.Status
	Power
}

// Power describes the machines of a directory.
type Power struct {
	Proxy string   // the URL of the HTTP proxy that reaches the machines
	On    []string // the names of the machines that have power
	Cut   []string // those of them that are disconnected
	// Entrances are addresses on the loopback, by the ADDRESS:PORT to which they lead. That of the active node is :PORT.
	Entrances map[string]string
	// Restarts counts, by name, how often each of them has restarted by itself since it was switched on.
	Restarts map[string]int
}

// Reply is one line of JSON from the supervisor: a progress message, or, with Done, the result.
type Reply struct {
	Line   string       `json:"line,omitempty"` // progress message
	Done   bool         `json:"done,omitempty"`
	Error  string       `json:"error,omitempty"`
	Status *Report      `json:"status,omitempty"`
	Drill  drill.Record `json:"drill,omitzero"`
	Text   string       `json:"text,omitempty"` // for the user
	Env    *Environment `json:"env,omitempty"`
}

// Environment configures a client of the cluster's API.
type Environment struct {
	Address string `json:"address"`           // https://127.0.0.1:PORT, of the leader if known
	CA      string `json:"ca"`                // file
	Token   string `json:"token"`             // root
	Context string `json:"context,omitempty"` // file for `imagebuild node`; empty: the image has no operator's API
}

// replyWriter sends replies over a connection. As an io.Writer it sends progress messages.
type replyWriter struct {
	mu      sync.Mutex
	encoder *json.Encoder
}

func newReplyWriter(w io.Writer) *replyWriter { return &replyWriter{encoder: json.NewEncoder(w)} }

func (w *replyWriter) send(r Reply) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.encoder.Encode(r)
}

func (w *replyWriter) Write(p []byte) (int, error) {
	w.send(Reply{Line: string(p)}) // the client may have disconnected
	return len(p), nil
}

// broadcast writes to every client that is connected.
type broadcast struct {
	mu      sync.Mutex
	writers map[io.Writer]struct{}
}

func newBroadcast() *broadcast { return &broadcast{writers: map[io.Writer]struct{}{}} }

func (b *broadcast) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for w := range b.writers {
		w.Write(p)
	}
	return len(p), nil
}

// add includes w until the returned function is called.
func (b *broadcast) add(w io.Writer) (remove func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writers[w] = struct{}{}
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.writers, w)
	}
}
