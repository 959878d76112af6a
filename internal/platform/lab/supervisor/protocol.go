package supervisor

import (
	"encoding/json"
	"io"
	"sync"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
)

// Verb is the action of a request.
type Verb string

// Verbs, and which of them act on a node.
const (
	Status   Verb = "status"
	Down     Verb = "down"
	Env      Verb = "env"
	Kill     Verb = "kill"     // node
	Start    Verb = "start"    // node
	Cut      Verb = "cut"      // node
	Heal     Verb = "heal"     // node, or all
	Replace  Verb = "replace"  // node
	PowerOff Verb = "poweroff" // node

	StageDrill Verb = "drill"      // the drill in place of a node
	DrillStep  Verb = "drill-step" // the step in place of a node
	CheckDrill Verb = "drill-check"
)

// request is one line of JSON from a client. Up sends one when it has read the status, to leave the lab up.
type request struct {
	Verb Verb   `json:"verb"`
	Node string `json:"node,omitempty"`
}

// Reply is one line of JSON from the supervisor: a progress message, or, with Done, the result.
type Reply struct {
	Line   string           `json:"line,omitempty"` // progress message
	Done   bool             `json:"done,omitempty"`
	Error  string           `json:"error,omitempty"`
	Status *imagelab.Status `json:"status,omitempty"`
	Text   string           `json:"text,omitempty"` // for the user
	Env    *Environment     `json:"env,omitempty"`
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
