package publish

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Call is an API request that a dry run records instead of sending it.
type Call struct {
	Service string // "ec2", "compute.googleapis.com"
	Action  string // "RegisterImage", "images.insert"
	Method  string // HTTP method, for REST APIs
	URL     string // for REST APIs
	Input   any    // the SDK's input type, or the JSON request body
}

// Calls records the requests of a dry run. The zero value is ready to use, and safe for concurrent use.
type Calls struct {
	mu   sync.Mutex
	list []Call
}

// Add records a call.
func (c *Calls) Add(call Call) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.list = append(c.list, call)
}

// List returns the calls in order.
func (c *Calls) List() []Call {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.list
}

// Names in the directory of a dry run.
const (
	callsName     = "calls.json"
	terraformName = "main.tf.json"
)

// listed is one entry of calls.json.
type listed struct {
	File    string `json:"file,omitempty"` // with the input, if any
	Service string `json:"service"`
	Action  string `json:"action"`
	Method  string `json:"method,omitempty"`
	URL     string `json:"url,omitempty"`
}

// WriteDryRun writes the input of each call into a numbered file, a list of the calls, and a Terraform configuration, and returns the paths. It replaces the files of
// an earlier dry run, and returns an error if the directory has any others.
func WriteDryRun(dir string, calls []Call, terraform any) (paths []string, err error) {
	if err := clearDryRun(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	write := func(name string, v any) error {
		var text bytes.Buffer
		e := json.NewEncoder(&text)
		e.SetEscapeHTML(false) // keep & in URLs readable
		e.SetIndent("", "  ")
		if err := e.Encode(v); err != nil {
			return err
		}
		path := filepath.Join(dir, name)
		paths = append(paths, path)
		return os.WriteFile(path, text.Bytes(), 0o644)
	}
	index := make([]listed, len(calls))
	for i, c := range calls {
		index[i] = listed{Service: c.Service, Action: c.Action, Method: c.Method, URL: c.URL}
		if c.Input == nil {
			continue
		}
		input, err := Pruned(c.Input)
		if err != nil {
			return nil, fmt.Errorf("cannot write %s: %w", c.Action, err)
		}
		index[i].File = fmt.Sprintf("%02d-%s.json", i+1, strings.ReplaceAll(c.Action, "/", "-"))
		if err := write(index[i].File, input); err != nil {
			return nil, err
		}
	}
	if err := write(callsName, index); err != nil {
		return nil, err
	}
	return paths, write(terraformName, terraform)
}

var ownName = regexp.MustCompile(`^(\d\d-[A-Za-z.-]+\.json|calls\.json|main\.tf\.json)$`)

// clearDryRun removes the files of an earlier dry run.
func clearDryRun(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !e.Type().IsRegular() || !ownName.MatchString(e.Name()) {
			return hints.With(fmt.Errorf("directory %s is not from a dry run: it has the file %s", dir, e.Name()), "set output_directory to a new or empty directory")
		}
	}
	for _, e := range entries {
		if err := os.Remove(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return nil
}
