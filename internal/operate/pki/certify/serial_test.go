package certify

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *site) addWithSerial(system, board string) *machine {
	m := s.add("a.vault.test")
	m.offer.SystemSerial = system
	m.offer.BoardSerial = board
	return m
}

// recognise returns the machines that a new context accepts afterwards.
func (s *site) recognise(patience time.Duration, serials ...string) (accepted []*machine, err error) {
	session := s.newSession()
	var nodes []*nodeclient.Node
	for _, m := range s.machines {
		nodes = append(nodes, must.Get(session.Nodes(m.Address))...)
	}
	err = s.Recognise(s.t.Context(), session, nodes, must.Get(ParseSerials(serials)), patience)
	for i, n := range nodes {
		if _, err := n.Hello(s.t.Context()); !nodeclient.IsUnverified(err) {
			accepted = append(accepted, s.machines[i])
		}
	}
	return accepted, err
}

func TestMachinesAreRecognisedBySystemOrBoard(t *testing.T) {
	s := newSite(t)
	s.addWithSerial("Cz2d1a07xk", "")
	s.addWithSerial("0123456789", "WM21AS004711")
	if accepted, err := s.recognise(0, " wm21as004711", "CZ2D1A07XK"); err != nil || !slices.Equal(accepted, s.machines) {
		t.Errorf("%d machines are accepted: %v", len(accepted), err)
	}
}

func TestNoMachineIsAcceptedBesideAStranger(t *testing.T) {
	for stated, want := range map[string]string{
		"STRANGER1":   "has none of the given serial numbers",
		"CZ2D1A09PBX": "has none of the given serial numbers",
		"":            "states no serial number",
		"CZ2D1A07XK":  "both 127.0.0.1",
	} {
		s := newSite(t)
		s.addWithSerial("CZ2D1A07XK", "")
		s.addWithSerial(stated, "")
		accepted, err := s.recognise(time.Minute, "CZ2D1A07XK", "CZ2D1A09PB")
		wantError(t, err, want)
		if len(accepted) > 0 || strings.Contains(hints.Render(err), "STRANGER1") {
			t.Errorf("%q: %d machines are accepted: %v", stated, len(accepted), err)
		}
	}
}

func TestMissingMachineIsNamed(t *testing.T) {
	s := newSite(t)
	s.addWithSerial("CZ2D1A07XK", "")
	accepted, err := s.recognise(time.Minute, "CZ2D1A07XK", "CZ2D1A09PB")
	wantError(t, err, "no node has stated the serial number CZ2D1A09PB")
	if len(accepted) > 0 {
		t.Error("a machine is accepted")
	}
}

func TestBootingMachineIsAwaitedAndHasOneTry(t *testing.T) {
	for first, isAccepted := range map[string]bool{"CZ2D1A07XK": true, "CZ2D1A07XJ": false} {
		s := newSite(t)
		var requests atomic.Int32
		m := &machine{Node: s.api.Start("n", worker.Handlers{
			operator.RequestCertificate: func(context.Context, *worker.Call) (any, error) {
				switch requests.Add(1) {
				case 1:
					return nil, operator.Errorf(operator.Busy, "", "still starting")
				case 2:
					return messages.SigningRequest{SystemSerial: first}, nil
				}
				return messages.SigningRequest{SystemSerial: "CZ2D1A07XK"}, nil
			},
		})}
		m.Endorse(nil, nil)
		s.machines = append(s.machines, m)
		if accepted, err := s.recognise(time.Minute, "CZ2D1A07XK"); (len(accepted) == 1) != isAccepted || requests.Load() != 2 {
			t.Errorf("%s: %d machines are accepted after %d requests: %v", first, len(accepted), requests.Load(), err)
		}
	}
}

func TestSerialsThatStrangersKnowAreRefused(t *testing.T) {
	for _, serial := range []string{"", "7XK", "XXXXXXXX", "0123456789", "To Be Filled By O.E.M.", "Default string", "System Serial Number",
		"3c:ec:ef:00:00:01", "4c4c4544-0042-3510-8052-b4c04f4e3332", "VMware-42 1a 5c 7e 11 22 33 44-55 66 77 88 99 aa bb cc"} {
		if _, err := ParseSerials([]string{serial}); err == nil {
			t.Errorf("%q is accepted", serial)
		}
	}
	_, err := ParseSerials([]string{"7XK2M93", "210412345678", "7xk2m93"})
	wantError(t, err, `"7xk2m93" is given twice`)
}
