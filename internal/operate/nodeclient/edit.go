package nodeclient

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Edit is a change of a context.
type Edit struct {
	Context            // its ClusterCA, Certificate and Key are paths
	Addresses []string // replace the nodes
	Embed     bool     // the files are copied into the context
	// Has reports whether a setting is to be changed, by the name of its flag.
	Has func(flag string) bool
}

// Save adds or changes a context. Nothing is saved unless its certificate and its key can be used.
func Save(path, name string, add bool, e Edit) error {
	if !names.IsName(name) {
		return fmt.Errorf("%q is not a valid name: use letters, digits, dots, dashes and underscores", name)
	}
	return Update(path, func(f *File) error {
		if add && f.Contexts[name] != nil {
			return hints.With(fmt.Errorf("the context %q exists already", name), "imagebuild node context set changes it")
		} else if add {
			f.Contexts[name] = &Context{}
		}
		_, c, err := f.Select(name)
		if err == nil {
			err = e.apply(c)
		}
		if err != nil {
			return err
		}
		if f.Current == "" {
			f.Current = name
		}
		pair, _, err := c.Material(filepath.Dir(path))
		if err == nil && operator.ClientOf(pair.Leaf).Role == "" {
			err = hints.With(fmt.Errorf("the certificate of %q has no role", pair.Leaf.Subject.CommonName),
				"use an operator's certificate, such as one from imagebuild certificate issue")
		}
		return err
	})
}

func (e Edit) apply(c *Context) error {
	var errs []error
	file := func(flag, path string, into *string) {
		if !e.Has(flag) {
			return
		}
		var err error
		if *into = path; path != "" && e.Embed {
			var content []byte
			content, err = text.ReadFile(path)
			if *into = string(content); err == nil && !isPEM(*into) {
				err = fmt.Errorf("%s is not in PEM", path)
			}
		} else if path != "" {
			*into, err = filepath.Abs(path)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w", flag, err))
		}
	}
	file("cluster-ca", e.ClusterCA, &c.ClusterCA)
	file("certificate", e.Certificate, &c.Certificate)
	file("key", e.Key, &c.Key)
	if e.Has("port") {
		c.Port = e.Port
	}
	if e.Has("proxy") {
		c.Proxy = e.Proxy
	}
	if e.Has("server-name") {
		c.ServerName = e.ServerName
	}
	if e.Has("node") {
		errs = append(errs, c.replaceNodes(e.Addresses))
	}
	return errors.Join(errs...)
}

// replaceNodes keeps the keys of the nodes whose addresses are dropped, because they may be at the new ones.
func (c *Context) replaceNodes(addresses []string) error {
	before := c.Nodes
	c.Nodes = nil
	for _, given := range addresses {
		address, err := c.Address(given)
		if err != nil {
			return err
		}
		c.Entry(address)
	}
	for _, old := range before {
		if i := slices.IndexFunc(c.Nodes, func(e Entry) bool { return e.Address == old.Address }); i >= 0 {
			c.Nodes[i].NodeID, c.Nodes[i].Key = old.NodeID, old.Key
		} else if old.Key != "" {
			c.Moved = append(c.Moved, old.Key)
		}
	}
	return nil
}

// Follow replaces the nodes that were named before. It keeps all keys, and the nodes that the cluster has named.
func (c *Context) Follow(addresses []string) error {
	var named []string
	for _, given := range addresses {
		address, err := c.Address(given)
		if err != nil {
			return err
		}
		named = append(named, address)
	}
	var discovered []string
	for _, e := range c.Nodes {
		if e.Discovered && !slices.Contains(named, e.Address) {
			discovered = append(discovered, e.Address)
		}
	}
	if err := c.replaceNodes(append(named, discovered...)); err != nil {
		return err
	}
	for _, address := range discovered {
		c.Entry(address).Discovered = true
	}
	return nil
}

// Forget removes nodes, which are named as for [Context.Find].
func (c *Context) Forget(nodes ...string) error {
	for _, given := range nodes {
		address, err := c.Find(given)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(c.Nodes, func(e Entry) bool { return e.Address == address })
		if i < 0 {
			return fmt.Errorf("the context has no node %s", address)
		}
		c.Nodes = slices.Delete(c.Nodes, i, i+1)
	}
	return nil
}

// Trust records the fingerprint of a node's key.
func (c *Context) Trust(given, fingerprint string) error {
	address, err := c.Find(given)
	if err != nil {
		return err
	}
	c.Entry(address).Key, err = nodekey.ParseFingerprint(fingerprint)
	return err
}

// Summary describes a context, without its secrets.
type Summary struct {
	Name    string          `json:"name"`
	Current bool            `json:"current"`
	Holder  operator.Client `json:"holder,omitzero"`
	Expires time.Time       `json:"expires,omitzero"`
	Problem string          `json:"problem,omitempty"` // why the certificate cannot be used
	Nodes   []Entry         `json:"nodes"`
}

// List describes the contexts of a file.
func List(path string) ([]Summary, error) {
	f, err := Load(path)
	if err != nil {
		return nil, err
	}
	current, _, _ := f.Select("")
	out := []Summary{}
	for _, name := range f.Names() {
		s := Summary{Name: name, Current: name == current, Nodes: append([]Entry{}, f.Contexts[name].Nodes...)}
		if pair, _, err := f.Contexts[name].Material(filepath.Dir(path)); err != nil {
			s.Problem = operator.ErrorOf(err).Message
		} else {
			s.Holder, s.Expires = operator.ClientOf(pair.Leaf), pair.Leaf.NotAfter
		}
		out = append(out, s)
	}
	return out, nil
}
