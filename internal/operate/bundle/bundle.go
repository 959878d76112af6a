// Package bundle writes the archive of "imagebuild node support". It runs on the operator's machine, and treats what
// the nodes send as untrusted.
package bundle

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Contents is what was collected from one node.
type Contents struct {
	Files    []File
	Problems []string // why something is missing
	size     int
}

// File is a file in a node's directory of the archive.
type File struct {
	Name    string
	Content []byte
}

// Limits for one node. A sound node sends about 30 files and a few MiB.
const (
	maxFiles = 200
	maxSize  = 128 << 20
)

// journals are separate, so that a server which logs much does not push out the reason why the gate was closed.
var journals = []struct {
	name     string
	query    diagnose.Query
	optional bool // a node in its first boot does not have it
}{
	{"journal/all.txt", diagnose.Query{Lines: 10_000}, false},
	{"journal/strongroom.txt", diagnose.Query{Lines: 5000, Units: []string{"hostcheck*", "strongroom*"}}, false},
	{"journal/kernel.txt", diagnose.Query{Lines: 5000, Kernel: true}, false},
	{"journal/previous-boot.txt", diagnose.Query{Lines: 5000, Boot: "-1"}, true},
}

// Collect asks a node for everything. It fails only if the node cannot be reached; a part that fails is a problem.
func Collect(ctx context.Context, n *nodeclient.Node) (*Contents, error) {
	if _, err := n.Hello(ctx); err != nil {
		return nil, err
	}
	c := &Contents{}
	for _, operation := range []string{operator.Status, operator.Probe} {
		result, err := nodeclient.Call[json.RawMessage](ctx, n, operation, nil, nodeclient.Options{})
		if err == nil {
			var indented bytes.Buffer
			if err = errors.Join(c.begin(operation+".json"), json.Indent(&indented, result, "", "  ")); err == nil {
				_, err = fmt.Fprintln(c, &indented)
			}
		}
		c.note(operation, err)
	}
	for _, j := range journals {
		err := c.addJournal(ctx, n, j.name, j.query)
		if j.optional && errors.Is(err, operator.ErrJournal) {
			continue
		}
		c.note(j.name, err)
	}
	result, err := c.addSupportFiles(ctx, n)
	c.note(operator.Support, err)
	for _, problem := range result.Problems {
		c.Problems = append(c.Problems, page.Printable(problem))
	}
	return c, ctx.Err()
}

func (c *Contents) addSupportFiles(ctx context.Context, n *nodeclient.Node) (diagnose.SupportResult, error) {
	return nodeclient.Call[diagnose.SupportResult](ctx, n, operator.Support, nil, nodeclient.Options{
		Data: c,
		Item: func(raw json.RawMessage) error {
			var f diagnose.File
			if err := json.Unmarshal(raw, &f); err != nil {
				return err
			}
			return c.begin(f.Name)
		},
	})
}

func (c *Contents) addJournal(ctx context.Context, n *nodeclient.Node, name string, q diagnose.Query) error {
	begun := false
	_, err := nodeclient.Call[diagnose.LogsResult](ctx, n, operator.Logs, q, nodeclient.Options{
		Item: func(raw json.RawMessage) error {
			var e diagnose.Entry
			err := json.Unmarshal(raw, &e)
			if err == nil && !begun {
				err, begun = c.begin(name), true
			}
			if err == nil {
				_, err = fmt.Fprintln(c, e.Line(""))
			}
			return err
		},
	})
	return err
}

func (c *Contents) note(what string, err error) {
	if err != nil {
		c.Problems = append(c.Problems, what+": "+operator.ErrorOf(err).Message)
	}
}

// problemsName is the file that lists what is missing from a node's directory.
const problemsName = "problems.txt"

// begin starts a file. Its name must be harmless wherever the archive is unpacked.
func (c *Contents) begin(name string) error {
	switch {
	case !regexp.MustCompile(`^([a-z]{1,32}/)?[a-z0-9-]{1,64}\.[a-z]{1,8}$`).MatchString(name):
		return fmt.Errorf("the node sent the invalid file name %.80q", name)
	case name == problemsName || slices.ContainsFunc(c.Files, func(f File) bool { return f.Name == name }):
		return fmt.Errorf("the node sent %s twice", name)
	case len(c.Files) == maxFiles:
		return fmt.Errorf("the node sent more than %d files", maxFiles)
	}
	c.Files = append(c.Files, File{Name: name})
	return nil
}

// Write appends to the file that was begun last.
func (c *Contents) Write(p []byte) (int, error) {
	if len(c.Files) == 0 {
		return 0, errors.New("the node sent data without a file name")
	}
	if c.size += len(p); c.size > maxSize {
		return 0, fmt.Errorf("the node sent more than %d MiB", maxSize>>20)
	}
	last := &c.Files[len(c.Files)-1]
	last.Content = append(last.Content, p...)
	return len(p), nil
}

// Write writes the encrypted, compressed archive, which has one directory for each node. The directory of a node that
// did not answer contains the reason.
func Write(w io.Writer, recipients []age.Recipient, now time.Time, outcomes []nodeclient.Outcome[*Contents]) error {
	encrypted, err := age.Encrypt(w, recipients...)
	if err != nil {
		return err
	}
	compressed := gzip.NewWriter(encrypted)
	archive := tar.NewWriter(compressed)
	for _, o := range outcomes {
		var files []File
		var problems []string
		if o.Err != nil {
			problems = []string{hints.Render(o.Err)}
		} else {
			files, problems = slices.Clone(o.Result.Files), o.Result.Problems
		}
		if len(problems) > 0 {
			files = append(files, File{problemsName, []byte(strings.Join(problems, "\n") + "\n")})
		}
		directory := "support/" + strings.Trim(regexp.MustCompile(`[^A-Za-z0-9.-]+`).ReplaceAllString(o.Node.Address, "_"), "_")
		for _, f := range files {
			header := &tar.Header{Name: directory + "/" + f.Name, Mode: 0o600, Size: int64(len(f.Content)), ModTime: now}
			if err := archive.WriteHeader(header); err != nil {
				return err
			}
			if _, err := archive.Write(f.Content); err != nil {
				return err
			}
		}
	}
	return errors.Join(archive.Close(), compressed.Close(), encrypted.Close())
}
