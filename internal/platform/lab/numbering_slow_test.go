//go:build slow

package lab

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
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const numberedFolder = "secret/numbered"

// numberingClient is an application that writes to one new path after the other, and remembers which were answered.
type numberingClient struct {
	*user
	token  string
	server atomic.Pointer[servertest.Client]
	stop   func()

	mu       sync.Mutex
	answered []string
}

func startNumbering(u *user) *numberingClient {
	c := &numberingClient{user: u}
	u.types(login + `echo 'path "secret/*" { capabilities = ["create", "read"] }' | vault policy write numbering -
		vault token create -orphan -policy=numbering -ttl=24h -field=token >numbering-token`)
	c.token = strings.TrimSpace(c.read("numbering-token"))
	c.connect()

	ctx, cancel := context.WithCancel(u.t.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		number := 0
		for range wait.Every(50 * time.Millisecond).Attempts(ctx) {
			number++
			c.send(fmt.Sprint("secret/data/numbered/", number))
		}
	})
	c.stop = func() {
		cancel()
		sending.Wait()
	}
	u.t.Cleanup(c.stop)
	return c
}

func (c *numberingClient) read(name string) string {
	return string(must.Get(os.ReadFile(filepath.Join(c.home, name))))
}

// connect finds the port that leads to the active node, which can change when the lab starts.
func (c *numberingClient) connect() {
	c.types(login + `echo "$VAULT_ADDR $VAULT_TLS_SERVER_NAME" >numbering-server`)
	address, name, _ := strings.Cut(strings.TrimSpace(c.read("numbering-server")), " ")
	server := servertest.NewClient(address, []byte(c.read("try/keys/ca.pem")))
	server.TLS.ServerName = name
	server.Token = c.token
	c.server.Store(server)
}

func (c *numberingClient) send(path string) {
	var written struct{ Data struct{ Version int } }
	err := c.server.Load().Try(http.MethodPut, path, map[string]any{"data": map[string]string{"a": "b"}}, &written)
	if err != nil || written.Data.Version == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answered = append(c.answered, path)
}

// sendLongRequest makes the audit log grow by about 80 kB, because the server hashes each value.
func (c *numberingClient) sendLongRequest() {
	values := map[string]any{"data": map[string]any{"list": slices.Repeat([]string{"a"}, 1000)}}
	must.NoError(c.t, c.server.Load().Try(http.MethodPut, "secret/data/long/"+rand.Text(), values, nil))
}

func (c *numberingClient) answers() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.answered)
}

// requireAnswers waits for further answers.
func (c *numberingClient) requireAnswers() {
	c.t.Helper()
	want := len(c.answers()) + 50
	eventually.True(c.t, "further requests are answered", lookingTime, func() bool { return len(c.answers()) >= want })
}

// requireAllInLog requires that the search finds each answer exactly once.
func (c *numberingClient) requireAllInLog() {
	c.t.Helper()
	c.types("imagebuild audit try --path " + numberedFolder + " --format json >numbered.jsonl")
	found := map[string]int{}
	entries := json.NewDecoder(strings.NewReader(c.read("numbered.jsonl")))
	for {
		var entry struct {
			Type    string
			Error   string
			Request struct{ Path string }
		}
		err := entries.Decode(&entry)
		if errors.Is(err, io.EOF) {
			break
		}
		must.NoError(c.t, err)
		if entry.Type == "response" && entry.Error == "" {
			found[entry.Request.Path]++
		}
	}
	answers := c.answers()
	for _, path := range answers {
		if found[path] != 1 {
			c.t.Errorf("the answer for %s is in the audit log %d times", path, found[path])
		}
	}
	c.t.Logf("%d requests were answered, and the search has found %d answers", len(answers), len(found))
}
