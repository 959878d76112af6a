package operator

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/netip"
	"strings"
)

// DefaultPort is the default of the image's parameter operator_port.
const DefaultPort = 9811

// HelloPath answers GET with a [Hello].
const HelloPath = "/v1/hello"

// MaxRequest is the maximum size of a [Request] in JSON.
const MaxRequest = 128 << 10

// NoNodeID stands for the id of a node that has none yet, or a damaged one. Such a node can still be reset.
const NoNodeID = "none"

// Node identifies one boot of one node.
type Node struct {
	NodeID string `json:"node_id,omitempty"`
	BootID string `json:"boot_id,omitempty"`
}

// Hello tells a client which node it has reached, and gives it the id for one request.
type Hello struct {
	Node
	Client Client `json:"client"`
	// RequestID is valid for one request of this client. The service keeps the unused ids only in memory, so it
	// refuses a repeated request also after a restart, and needs neither a disk nor a correct clock for that.
	RequestID string `json:"request_id"`
	// Key is the fingerprint of the node's own key, which identifies it when its certificate cannot.
	Key string `json:"key"`
}

// Request is the body of a POST to an operation's [Path].
type Request struct {
	ID string `json:"request_id"` // from a [Hello]
	// Node is the node and the boot that the request is meant for. It is optional unless the operation [Destroys].
	Node
	Parameters json.RawMessage `json:"parameters,omitempty"` // an object, whose type depends on the operation
}

// Order is a request as the listener passes it to a worker, in one line.
type Order struct {
	Operation string  `json:"operation"`
	Client    Client  `json:"client"`
	Origin    Origin  `json:"origin,omitzero"`
	Request   Request `json:"request"`
	NodeKey   string  `json:"node_key,omitempty"` // as in [Hello]
}

// Origin is what a client needs in order to be admitted again.
type Origin struct {
	Address netip.Addr `json:"address"`
	Issuers []string   `json:"issuers"` // the fingerprints of the keys of its certificate's CAs
}

// ParseRequest reads a request. It reads at most one byte more than [MaxRequest].
func ParseRequest(r io.Reader) (Request, error) {
	var q Request
	body, err := io.ReadAll(io.LimitReader(r, MaxRequest+1))
	switch {
	case len(body) > MaxRequest:
		return q, Errorf(TooLarge, "", "the request is larger than %d KiB", MaxRequest>>10)
	case err != nil:
		return q, Errorf(Malformed, "", "cannot read the request: %w", err)
	}
	if err := Decode(body, &q); err != nil {
		return Request{}, err
	}
	if err := q.validate(); err != nil {
		return Request{}, err
	}
	return q, nil
}

func (q Request) validate() error {
	if q.ID == "" {
		return Errorf(Malformed, "get one from "+HelloPath, "the request has no request_id")
	}
	for _, id := range []string{q.ID, q.NodeID, q.BootID} {
		if len(id) > 128 || strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return Errorf(Malformed, "", "%.40q is not a valid id", id)
		}
	}
	if len(q.Parameters) > 0 && q.Parameters[0] != '{' {
		return Errorf(Malformed, "", "the parameters are not a JSON object")
	}
	return nil
}

// Decode decodes exactly one JSON value. An unknown field is an error, because a node that ignored a parameter of a
// newer client would do something else than it was asked to.
func Decode(data []byte, target any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(target); err != nil {
		return Errorf(Malformed, "", "the request is invalid: %.200w", err)
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return Errorf(Malformed, "", "the request is invalid: it continues after its end")
	}
	return nil
}

// Permit returns an error unless a client may request the operation.
func (o Operation) Permit(c Client) error {
	if !c.Role.Includes(o.Role) {
		return Errorf(Forbidden, "use a certificate with the role "+string(o.Role),
			"%s requires the role %s, and the certificate of %q has the role %q", o.Name, o.Role, c.Name, c.Role)
	}
	return nil
}

// Check returns the operation of an order, if the order may be executed on this node. The listener and the worker both
// call it.
func (o Order) Check(here Node) (Operation, error) {
	op, err := Find(o.Operation)
	if err == nil {
		err = op.Permit(o.Client)
	}
	if err == nil {
		err = o.Request.validate()
	}
	const look = "look at the node's status, and decide again"
	switch q := o.Request; {
	case err != nil:
	case op.Effect == Destroys && (q.NodeID == "" || q.BootID == ""):
		err = Errorf(Malformed, "", "%s must name the node's id and the current boot", op.Name)
	case q.NodeID != "" && q.NodeID != here.NodeID:
		err = Errorf(WrongNode, look, "the request is for node %s, but this is node %s", q.NodeID, here.NodeID)
	case q.BootID != "" && q.BootID != here.BootID:
		err = Errorf(WrongNode, look, "the request is for boot %s, but this is boot %s", q.BootID, here.BootID)
	}
	return op, err
}
