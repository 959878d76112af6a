//go:build bake

package story

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const (
	numberedFolder = "secret/numbered"
	numberedData   = "secret/data/numbered/"
	writePause     = 500 * time.Millisecond
)

// writer is an application that writes one new secret after the other, and remembers which were acknowledged. It follows
// no redirect, so it never leaves this computer.
type writer struct {
	cluster   string // the name of the directory
	directory string
	token     string
	stop      func()

	mu           sync.Mutex
	acknowledged []string
	read         int // so many of them were read back
}

func startWriter(u *user, cluster string) *writer {
	u.types(`variables=$(imagebuild login ` + cluster + `); eval "$variables"
		echo 'path "secret/*" { capabilities = ["create", "read", "list"] }' | vault policy write writer -
		vault token create -orphan -policy=writer -ttl=24h -field=token >writer-token`)
	w := &writer{cluster: cluster, directory: filepath.Join(u.home, cluster), token: u.read("writer-token")}
	ctx, cancel := context.WithCancel(u.t.Context())
	var writing sync.WaitGroup
	writing.Go(func() { w.write(ctx) })
	w.stop = func() {
		cancel()
		writing.Wait()
	}
	u.t.Cleanup(w.stop)
	return w
}

// connect returns a client of the lab's entrance to the active node. The port and the CA change in some chapters, and while
// the lab has no port, the client's requests fail.
func (w *writer) connect() *servertest.Client {
	port, _ := os.ReadFile(filepath.Join(w.directory, stateDir, "port-to-:8200"))
	ca, _ := os.ReadFile(filepath.Join(w.directory, "keys/ca.pem"))
	client := servertest.NewClient("https://127.0.0.1:"+string(port), ca)
	client.HTTP.Timeout = 15 * time.Second
	client.TLS.ServerName = "vault.lab"
	client.Token = w.token
	return client
}

// numbered is a secret, whose value is its name.
type numbered struct {
	Data struct {
		Name string `json:"name"`
	} `json:"data"`
}

func (w *writer) write(ctx context.Context) {
	client := w.connect()
	count := 0
	for range wait.Every(writePause).Attempts(ctx) {
		count++
		var secret numbered
		secret.Data.Name = fmt.Sprint(count)
		if client.Try(http.MethodPut, numberedData+secret.Data.Name, secret, nil) != nil {
			client.HTTP.CloseIdleConnections()
			client = w.connect()
			continue
		}
		w.mu.Lock()
		w.acknowledged = append(w.acknowledged, secret.Data.Name)
		w.mu.Unlock()
	}
}

// sendLongRequest makes the audit log grow by about 80 kB, because the server hashes each value.
func (w *writer) sendLongRequest(t testing.TB, client *servertest.Client) {
	values := map[string]any{"data": map[string]any{"list": slices.Repeat([]string{"a"}, 1000)}}
	client.Write(t, "secret/data/long/"+rand.Text(), values, nil)
}

func (w *writer) written() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// requireWrites waits until further writes are acknowledged.
func (w *writer) requireWrites(t testing.TB) {
	t.Helper()
	want := len(w.written()) + 3
	eventually.True(t, "further writes are acknowledged", lookingTime, func() bool { return len(w.written()) >= want })
}

// absent returns those of the acknowledged writes that the cluster does not list.
func (w *writer) absent(t testing.TB, acknowledged []string) []string {
	var list struct{ Data struct{ Keys []string } }
	eventually.Succeeds(t, "list the secrets", lookingTime, func() error {
		return w.connect().Try("LIST", "secret/metadata/numbered", nil, &list)
	})
	slices.Sort(list.Data.Keys)
	return slices.DeleteFunc(slices.Clone(acknowledged), func(name string) bool {
		_, isListed := slices.BinarySearch(list.Data.Keys, name)
		return isListed
	})
}

// requireAllKept requires that the cluster lists every acknowledged write, and reads those that it has not read before.
func (w *writer) requireAllKept(t testing.TB) {
	t.Helper()
	w.requireWrites(t)
	all := w.written()
	if lost := w.absent(t, all); len(lost) > 0 {
		t.Fatalf("these acknowledged writes are lost: %v", lost)
	}
	client := w.connect()
	defer client.HTTP.CloseIdleConnections()
	for _, name := range all[w.read:] {
		var response struct{ Data numbered }
		client.Call(t, http.MethodGet, numberedData+name, nil, &response)
		if response.Data.Data.Name != name {
			t.Fatalf("the acknowledged write %s reads as %+v", name, response)
		}
	}
	t.Logf("the cluster has all %d acknowledged writes, of which %d are new", len(all), len(all)-w.read)
	w.read = len(all)
}

// forgetUnsaved is for a return to earlier data. That may lose one run of writes, which began after the last reading.
func (w *writer) forgetUnsaved(t testing.TB) {
	t.Helper()
	w.requireWrites(t)
	recent := w.written()[w.read:]
	lost := w.absent(t, recent)
	if len(lost) == 0 {
		return
	}
	first := slices.Index(recent, lost[0])
	end := first + len(lost)
	if end == len(recent) || !slices.Equal(recent[first:end], lost) {
		t.Fatalf("these acknowledged writes are lost, and some came after the return: %v", lost)
	}
	t.Logf("%d writes were newer than the data to which the cluster has returned", len(lost))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acknowledged = slices.Delete(w.acknowledged, w.read+first, w.read+end)
}

// mark is a moment, and the number of writes that were acknowledged before it. The zero value is the beginning.
type mark struct {
	time   time.Time
	writes int
}

// mark leaves out the next write too, which may have been answered already.
func (w *writer) mark() mark { return mark{time.Now(), len(w.written()) + 1} }

// requireInLog requires that the audit search is complete since a mark, and finds the answer to each write exactly once.
func (w *writer) requireInLog(u *user, since mark) {
	u.t.Helper()
	all := w.written()
	search := "imagebuild audit " + w.cluster + " --path " + numberedFolder + " --operation write --format json"
	if !since.time.IsZero() {
		search += " --since " + since.time.UTC().Format(time.RFC3339)
	}
	u.types(search + " >numbered.jsonl")
	found := answersIn(u.t, u.read("numbered.jsonl"))
	for _, name := range all[min(since.writes, len(all)):] {
		if count := found[numberedData+name]; count != 1 {
			u.t.Errorf("the answer to the write %s is in the audit log %d times", name, count)
		}
	}
	u.t.Logf("the search has found the answers to %d writes", len(found))
}

// answersIn counts the successful responses for each path.
func answersIn(t testing.TB, log string) map[string]int {
	found := map[string]int{}
	entries := json.NewDecoder(strings.NewReader(log))
	for {
		var entry struct {
			Type    string
			Error   string
			Request struct{ Path string }
		}
		err := entries.Decode(&entry)
		if errors.Is(err, io.EOF) {
			return found
		}
		must.NoError(t, err)
		if entry.Type == "response" && entry.Error == "" {
			found[entry.Request.Path]++
		}
	}
}
