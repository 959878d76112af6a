package nodeclient

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/folderlock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
)

// The environment variables that select the file and the context in it.
const (
	FileVariable    = "STRONGROOM_CONTEXT_FILE"
	ContextVariable = "STRONGROOM_CONTEXT"
)

// File is the content of a context file.
type File struct {
	Schema   string              `yaml:"schema,omitempty"`
	Current  string              `yaml:"current,omitempty"`
	Contexts map[string]*Context `yaml:"contexts"`
}

// Context is one cluster, and the operator's certificate for it.
type Context struct {
	// ClusterCA, Certificate and Key are each either PEM or the path of a file. A relative path starts at the context
	// file's directory.
	ClusterCA   string `yaml:"cluster_ca,omitempty"` // has issued the certificates of the nodes
	Certificate string `yaml:"certificate"`
	Key         string `yaml:"key,omitempty"` // not used if Certificate contains the key

	Port  int    `yaml:"port,omitempty"`  // for an address without one; 0: the default
	Proxy string `yaml:"proxy,omitempty"` // the URL of an HTTP or SOCKS5 proxy
	// ServerName is accepted in a node's certificate beside the host of its address.
	ServerName string `yaml:"server_name,omitempty"`

	Nodes []Entry `yaml:"nodes"`
	// Moved are the keys of nodes whose addresses were replaced, until they are found at new ones.
	Moved []string `yaml:"moved,omitempty"`
}

// Entry is what a context knows about one node.
type Entry struct {
	Address string `yaml:"address" json:"address"`
	NodeID  string `yaml:"node_id,omitempty" json:"node_id,omitempty"`
	// Key is the fingerprint of the node's own key.
	Key string `yaml:"key,omitempty" json:"key,omitempty"`
	// Discovered is set if the cluster named the node. Such an entry is removed when the node has left the cluster.
	Discovered bool `yaml:"discovered,omitempty" json:"discovered,omitempty"`
}

// Path returns the path of the context file: the given one, or else that of the environment, or else the default.
func Path(given string) (string, error) {
	if path := cmp.Or(given, os.Getenv(FileVariable)); path != "" {
		return path, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", hints.With(fmt.Errorf("cannot find the context file: %w", err), "set "+FileVariable)
	}
	return filepath.Join(dir, "strongroom", "contexts.yaml"), nil
}

// maxFile is enough for a hundred contexts with embedded certificates.
const maxFile = 4 << 20

// Load reads a context file. A file that does not exist has no contexts.
func Load(path string) (*File, error) {
	content, err := text.ReadFileUpTo(path, maxFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the context file: %w", err)
	}
	f, err := parse(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// fileFormat serves only to check the version, because the file is YAML.
var fileFormat = stored.Format[File]{Schema: "strongroom.contexts/v1", Implicit: true}

func parse(content []byte) (*File, error) {
	f := &File{}
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	decoder.KnownFields(true) // a misspelt key would be lost when the file is saved
	err := decoder.Decode(f)
	if err := fileFormat.Check(f.Schema); err != nil { // A later version explains the unknown keys.
		return nil, err
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if f.Contexts == nil {
		f.Contexts = map[string]*Context{}
	}
	for _, name := range f.Names() {
		if f.Contexts[name] == nil {
			return nil, fmt.Errorf("the context %q is empty", name)
		}
		if err := f.Contexts[name].normalize(); err != nil {
			return nil, fmt.Errorf("context %q: %w", name, err)
		}
	}
	return f, nil
}

// Update changes a context file atomically, and creates it if necessary. Only its owner can read it.
func Update(path string, change func(*File) error) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	defer folderlock.Lock(filepath.Dir(path))() // A lost update could lose the key of a node.
	f, err := Load(path)
	if err != nil {
		return err
	}
	if err := change(f); err != nil {
		return err
	}
	content, err := yaml.Marshal(f)
	if err != nil {
		return err
	}
	if _, err := parse(content); err != nil {
		return err
	}
	if present, _ := text.ReadFileUpTo(path, maxFile); bytes.Equal(present, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content, 0o600, atomicfile.Durable)
}

// Names lists the contexts in order.
func (f *File) Names() []string { return slices.Sorted(maps.Keys(f.Contexts)) }

// Select returns the context with a name, or else the one of the environment, or else the current one.
func (f *File) Select(name string) (string, *Context, error) {
	name = cmp.Or(name, os.Getenv(ContextVariable), f.Current)
	if c := f.Contexts[name]; c != nil {
		return name, c, nil
	}
	known := strings.Join(f.Names(), ", ")
	switch {
	case known == "":
		return "", nil, hints.With(errors.New("there is no context"), "imagebuild node context add --help")
	case name == "":
		return "", nil, hints.With(errors.New("no context is selected"),
			"run imagebuild node context use with one of these: "+known)
	}
	return "", nil, hints.With(fmt.Errorf("there is no context %q", name), "the contexts are: "+known)
}
