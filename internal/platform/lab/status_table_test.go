package lab

import (
	"bytes"
	"testing"
)

func TestWriteStatus(t *testing.T) {
	var b bytes.Buffer
	if err := WriteStatus(&b, Status{
		Image: "strongroom-vault 0.1.0", Seal: "transit", Initialised: true, Healthy: true, FailureTolerance: 1,
		Nodes: []NodeStatus{
			{Name: "node-1", State: StateRunning, Verdict: "pass at run", Role: "leader", Join: "ready", API: "127.0.0.1:1", Report: "https://127.0.0.1:2/report"},
			{Name: "node-2", State: StateOff, Role: "follower"},
		},
	}); err != nil {
		t.Fatal(err)
	}
	want := `NODE    STATE    VERDICT      RAFT      JOIN   API                  REPORT
node-1  running  pass at run  leader    ready  https://127.0.0.1:1  https://127.0.0.1:2/report
node-2  off      -            follower  -      -                    -

image strongroom-vault 0.1.0; seal transit; cluster healthy, failure tolerance 1
`
	if b.String() != want {
		t.Errorf("got\n%s\nwant\n%s", b.String(), want)
	}
}
