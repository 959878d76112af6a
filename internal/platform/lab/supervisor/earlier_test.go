package supervisor

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDirectoryOfAnEarlierReleaseCanBeUsedAndStopped(t *testing.T) {
	type earlierRequest struct {
		SwitchOn *struct{ Name string }
		CutPower string
		Quit     bool
	}
	dir := t.TempDir()
	listener := must.Get(listen(dir))
	defer listener.Close()
	exchange := func(r Request) (got earlierRequest, reply Reply, err error) {
		var process sync.WaitGroup
		process.Go(func() {
			conn := must.Get(listener.Accept())
			defer conn.Close()
			must.Do(json.NewDecoder(conn).Decode(&got))
			fmt.Fprintln(conn, `{"Status":{"Proxy":"http://127.0.0.1:1","On":["a"],"Restarts":{"a":2}},"Error":""}`)
		})
		reply, err = Send(t.Context(), dir, r, io.Discard)
		process.Wait()
		return got, reply, err
	}
	got, reply, err := exchange(Request{Verb: Status})
	if err != nil || got != (earlierRequest{}) || reply.Status.Proxy == "" || reply.Status.Restarts["a"] != 2 {
		t.Errorf("status: %+v, %+v, %v", got, reply.Status, err)
	}
	if got, _, err := exchange(Request{Verb: Start, Machine: Machine{Name: "a"}}); err != nil || got.SwitchOn.Name != "a" {
		t.Errorf("start: %+v, %v", got, err)
	}
	if got, _, err := exchange(Request{Verb: Kill, Node: "a"}); err != nil || got != (earlierRequest{CutPower: "a"}) {
		t.Errorf("kill: %+v, %v", got, err)
	}
	if got, _, err := exchange(Request{Verb: Down}); err != nil || !got.Quit {
		t.Errorf("down: %+v, %v", got, err)
	}
	if got, _, err := exchange(Request{Verb: Cut, Node: "a"}); err == nil || got != (earlierRequest{}) {
		t.Errorf("cut, which that release ignores: %+v, %v", got, err)
	}
}
