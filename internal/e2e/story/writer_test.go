//go:build bake

package story

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/writertest"
)

const (
	numberedFolder = writertest.Engine + "/" + writertest.Folder
	numberedData   = writertest.Engine + "/data/" + writertest.Folder + "/"
)

// writer is the application of a lab.
type writer struct {
	*writertest.Writer
	cluster   string // the name of the directory
	directory string
	token     string
}

func startWriter(u *user, cluster string) *writer {
	u.types(`variables=$(imagebuild login ` + cluster + `); eval "$variables"
		echo '` + writertest.Policy + `' | vault policy write writer -
		vault token create -orphan -policy=writer -ttl=24h -field=token >writer-token`)
	w := &writer{cluster: cluster, directory: filepath.Join(u.home, cluster), token: u.read("writer-token")}
	w.Writer = writertest.Start(u.t, writertest.Options{Connect: w.connect})
	return w
}

// connect returns a client of the lab's entrance to the active node. The port and the CA change in some chapters, and while
// the lab has no port, the client's requests fail.
func (w *writer) connect() *api.Client {
	port, _ := os.ReadFile(filepath.Join(w.directory, stateDir, "port-to-:8200"))
	ca, _ := os.ReadFile(filepath.Join(w.directory, "keys/ca.pem"))
	return writertest.Direct("https://127.0.0.1:"+cmp.Or(string(port), "0"), "vault.lab", ca, w.token)
}

// sendLongRequest makes the audit log grow by about 80 kB, because the server hashes each value.
func (w *writer) sendLongRequest(t testing.TB, client *api.Client) {
	values := map[string]any{"list": slices.Repeat([]string{"a"}, 1000)}
	_, err := client.KVv2(writertest.Engine).Put(t.Context(), "long/"+rand.Text(), values)
	must.NoError(t, err)
}

// mark is a moment, and the number of writes that were acknowledged before it. The zero value is the beginning.
type mark struct {
	time   time.Time
	writes int
}

// mark leaves out the next write too, which may have been answered already.
func (w *writer) mark() mark { return mark{time.Now(), len(w.Written()) + 1} }

// requireInLog requires that the audit search is complete since a mark, and finds the answer to each write exactly once.
func (w *writer) requireInLog(u *user, since mark) {
	u.t.Helper()
	all := w.Written()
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
