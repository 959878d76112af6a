package operator_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

const usualRequest = `{"request_id":"ABC","node_id":"n1","boot_id":"b1","parameters":{"unit":"vault.service"}}`

func TestTableHasTheRolesOfTheManual(t *testing.T) {
	got := map[operator.Role]string{}
	for _, op := range operator.Operations() {
		got[op.Role] += op.Name + " "
		adminChanges := op.Role == operator.Admin && op.Effect != operator.Reads
		if op.Role != operator.Fetcher && (op.Effect == operator.Destroys) != adminChanges {
			t.Errorf("%s: exactly the changes of an admin must name the node and the boot", op.Name)
		}
		if op.Role == operator.Reader && op.Effect != operator.Reads {
			t.Errorf("%s lets a reader change the node", op.Name)
		}
	}
	for role, want := range map[operator.Role]string{
		operator.Reader:   "status logs support probe latest-stored ",
		operator.Operator: "snapshot restart reboot reload connect confirm survey stage upgrade csr certify renew ",
		operator.Admin:    "convene recover reset stop expect-init set-clock announce escrow unlock ",
		operator.Fetcher:  "archives download record seal-audit audit-months list-pieces download-pieces note-fetched ",
		operator.Holder:   "seal attest identify shares receipt deposit deposits unseal ceremony approve remember forget rekey-backup expect-rekey ",
	} {
		if got[role] != want {
			t.Errorf("%s: got %q, want %q", role, got[role], want)
		}
	}
}

func TestOnlyAnAdminIncludesAFetcher(t *testing.T) {
	for role, want := range map[operator.Role]string{
		operator.Reader:   "reader ",
		operator.Fetcher:  "reader fetcher ",
		operator.Holder:   "reader holder ",
		operator.Operator: "reader holder operator ",
		operator.Admin:    "reader fetcher holder operator admin ",
		"auditor":         "",
	} {
		got := ""
		for _, other := range append(operator.Roles(), "auditor") {
			if role.Includes(other) {
				got += string(other) + " "
			}
		}
		if got != want {
			t.Errorf("%s includes %q, want %q", role, got, want)
		}
	}
}

func FuzzParseRequest(f *testing.F) {
	for _, seed := range []string{usualRequest, `{"request_id":"a","parameters":null}`, `{"request_id":"a"}{}`, `[]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		q, err := operator.ParseRequest(bytes.NewReader(body))
		if err != nil {
			if code := operator.ErrorOf(err).Code; code != operator.Malformed && code != operator.TooLarge {
				t.Fatalf("the error has the code %s", code)
			}
			return
		}
		// The worker must see the request that the listener has checked.
		line, err := json.Marshal(operator.Order{Operation: operator.Reset, Request: q})
		var order operator.Order
		if err != nil || bytes.ContainsRune(line, '\n') || operator.Decode(line, &order) != nil {
			t.Fatalf("%q is not an order: %v", line, err)
		}
		if order.Request.ID != q.ID || order.Request.Node != q.Node {
			t.Fatalf("got %+v, want %+v", order.Request, q)
		}
		order.Client.Role = operator.Admin
		here := operator.Node{NodeID: "n1", BootID: "b1"}
		if _, err := order.Check(here); (err == nil) != (q.Node == here) {
			t.Fatalf("a reset of %+v gives %v", q.Node, err)
		}
	})
}

func FuzzReadEvents(f *testing.F) {
	f.Add([]byte("{}\n{\"progress\":\"a\"}\n{\"data\":\"AA==\"}\n{\"result\":null}\n{}\n"))
	f.Add([]byte(`{"error":{"code":"busy"}}`))
	f.Add([]byte(`{"item":{"a":`))
	f.Fuzz(func(t *testing.T, answer []byte) {
		last := 0
		err := operator.ReadEvents(bytes.NewReader(answer), func(e operator.Event) error {
			if e.Last() {
				last++
			}
			return nil
		})
		if (err == nil) != (last == 1) || err != nil && !errors.Is(err, operator.ErrCutOff) {
			t.Fatalf("%d last events, and the error %v", last, err)
		}
	})
}

func BenchmarkParseRequest(b *testing.B) {
	for name, parameter := range map[string]int{"usual": 4 << 10, "ten times": 40 << 10} {
		body := strings.Replace(usualRequest, "vault.service", strings.Repeat("a", parameter), 1)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(body)))
			for b.Loop() {
				if _, err := operator.ParseRequest(strings.NewReader(body)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestWorkerWithOneChangingOperationIsNoReadingUnit(t *testing.T) {
	units := operator.ReadingUnits()
	if !slices.Contains(units, "hostcheck-operator-status@.service") || slices.Contains(units, "hostcheck-operator-archive@.service") {
		t.Errorf("the reading units are %v", units)
	}
}

func TestEventsAreLimited(t *testing.T) {
	if operator.WriteEvent(io.Discard, operator.Event{Progress: strings.Repeat("a", operator.MaxEvent)}) == nil {
		t.Error("an event that no client can read was written")
	}
	endless := strings.NewReader(`{"progress":"` + strings.Repeat("a", 2*operator.MaxEvent))
	if err := operator.ReadEvents(endless, nil); !errors.Is(err, operator.ErrCutOff) || endless.Len() == 0 {
		t.Errorf("got %v with %d bytes left", err, endless.Len())
	}
}
