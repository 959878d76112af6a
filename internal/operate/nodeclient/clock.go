package nodeclient

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

// ClockError is the refusal of a certificate that is valid by this computer's clock, but not by the node's.
type ClockError struct {
	// Offset is by how much the node's clock is ahead.
	Offset  time.Duration
	Refusal error
}

func (e *ClockError) Error() string { return e.Refusal.Error() }
func (e *ClockError) Unwrap() error { return e.Refusal }

// ErrorHint is for package hints.
func (e *ClockError) ErrorHint() string {
	return "check this computer's clock; if it is right, an admin corrects the node's: " + ClockGuide
}

// ClockGuide describes the remedies for a wrong clock.
const ClockGuide = "see imagebuild help wrong-clock"

// explainRefusal reads the node's time from the header Date, which all releases send.
func (n *Node) explainRefusal(response *http.Response, refusal *operator.Error) error {
	nodeTime, err := http.ParseTime(response.Header.Get("Date"))
	leaf := n.session.certificateFor(n.Address).Leaf
	if err != nil || leaf == nil || response.StatusCode != http.StatusUnauthorized {
		return refusal
	}
	isValidAt := func(t time.Time) bool { return !t.Before(leaf.NotBefore) && !t.After(leaf.NotAfter) }
	if isValidAt(nodeTime) || !isValidAt(time.Now()) {
		return refusal
	}
	refusal.Hint = "" // It blames the certificate.
	return &ClockError{Offset: time.Until(nodeTime), Refusal: refusal}
}

// greet requests a greeting. It tries once more if the session can issue a certificate that suits the node's clock.
func (n *Node) greet(ctx context.Context) (*http.Response, error) {
	response, err := n.do(ctx, http.MethodGet, operator.HelloPath, nil, 0)
	clock, clocksDiffer := errors.AsType[*ClockError](err)
	if !clocksDiffer || n.session.Reissue == nil {
		return response, err
	}
	certificate, err := n.session.Reissue(time.Now().Add(clock.Offset))
	if err != nil {
		return nil, errors.Join(clock, err)
	}
	n.session.reissued.Store(n.Address, &certificate)
	n.session.notice("the clock of %s differs from this computer's: %s", n.Address, ClockGuide)
	n.http.CloseIdleConnections()
	return n.do(ctx, http.MethodGet, operator.HelloPath, nil, 0)
}

// SetClock sets a node's clock to this computer's time.
func SetClock(ctx context.Context, n *Node) (operator.ClockTime, error) {
	hello, err := n.Hello(ctx)
	if err != nil {
		return operator.ClockTime{}, err
	}
	return Call[operator.ClockTime](ctx, n, operator.SetClock, operator.ClockTime{Time: time.Now()}, Options{Expect: hello.Node})
}
