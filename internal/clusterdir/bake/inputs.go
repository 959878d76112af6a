package bake

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// inputsLength is the number of hexadecimal digits in the digest of the inputs. The digest only notices changes. The root
// hash identifies an image.
const inputsLength = 16

// incidental are the blocks and attributes that do not change the image: they check it, or say where something pinned
// comes from. Variables and locals count where they are used.
var incidental = []string{
	"packer", "variable", "locals",
	"data.mirror", "data.mirror_ca", "data.key_file", "data.fingerprints", "data.valid_at", "data.cache_directory",
	"data.offline", "data.timeout",
	"source.mirror", "source.security_mirror", "source.snapshot", "source.cache_directory", "source.hostcheck",
	"source.vault.binary", "source.openbao.binary", "source.plugin.source", "source.scan", "source.boot_test",
}

// inputs returns the digest of everything in the directory that determines the image. Running nodes carry such digests,
// so a change in how it is computed would give every cluster a new image.
func (c *recipe) inputs() (string, error) {
	var listing bytes.Buffer
	c.listBlocks(&listing, "", c.blocks)
	if c.lock != nil {
		fmt.Fprintln(&listing, "lock", c.lock.Epoch, c.lock.Date().Unix())
		for _, p := range c.lock.Packages {
			fmt.Fprintln(&listing, p.Name, p.SHA256)
		}
		for _, p := range c.lock.Programs {
			fmt.Fprintln(&listing, p.Path, p.SHA256)
		}
	}
	for _, path := range c.named {
		// The bake reports a missing file.
		if err := listFile(&listing, "named", path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
	}
	if err := c.listFiles(&listing, clusterdir.TemplateDir); err != nil {
		return "", fmt.Errorf("read the files of the image: %w", err)
	}
	return digest.Bytes(listing.Bytes())[:inputsLength], nil
}

func (c *recipe) listBlocks(w io.Writer, prefix string, blocks hclsyntax.Blocks) {
	for _, b := range blocks {
		if slices.Contains(incidental, prefix+b.Type) {
			continue
		}
		inner := prefix + b.Type + "."
		fmt.Fprintf(w, "%s %q\n", inner, b.Labels)
		for _, name := range slices.Sorted(maps.Keys(b.Body.Attributes)) {
			if !slices.Contains(incidental, inner+name) {
				fmt.Fprintln(w, name, "=")
				c.listExpression(w, b.Body.Attributes[name].Expr, map[string]bool{})
			}
		}
		c.listBlocks(w, inner, b.Body.Blocks)
	}
}

// listExpression writes a value. If only Packer can compute it, it writes the expression and the definitions behind it.
func (c *recipe) listExpression(w io.Writer, expression hclsyntax.Expression, listed map[string]bool) {
	if value, wrong := c.budget.Value(expression, c.scope); !wrong.HasErrors() && value.IsWhollyKnown() {
		listValue(w, value)
		return
	}
	place := expression.Range()
	tokens, _ := hclsyntax.LexExpression(unixLines(place.SliceBytes(c.files[place.Filename])), "", hcl.InitialPos)
	for _, token := range tokens {
		if token.Type != hclsyntax.TokenComment && token.Type != hclsyntax.TokenNewline {
			fmt.Fprintf(w, "%x\n", token.Bytes)
		}
	}
	for _, traversal := range expression.Variables() {
		name := reference(traversal)
		if definition := c.definitions[name]; definition != nil && !listed[name] {
			listed[name] = true
			c.listExpression(w, definition, listed)
		}
	}
}

func listValue(w io.Writer, value cty.Value) {
	switch {
	case value.IsNull():
		fmt.Fprintln(w, "null")
	case value.Type() == cty.String:
		fmt.Fprintf(w, "'%x'\n", unixLines([]byte(value.AsString())))
	case value.Type() == cty.Bool:
		fmt.Fprintln(w, value.True())
	case value.Type() == cty.Number:
		fmt.Fprintln(w, value.AsBigFloat().Text('p', 0))
	default:
		fmt.Fprintln(w, "elements", value.LengthInt())
		for elements := value.ElementIterator(); elements.Next(); {
			key, element := elements.Element()
			listValue(w, key)
			listValue(w, element)
		}
	}
}

// listFiles writes the files below a directory that provisioners may read. It follows links, as they do.
func (c *recipe) listFiles(w io.Writer, name string) error {
	path := c.dir.Path(name)
	if c.countsElsewhere(path) || litter.MatchString(filepath.Base(path)) {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.Mode().IsRegular() {
		return listFile(w, name, path)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := c.listFiles(w, name+"/"+entry.Name()); err != nil {
			return err
		}
	}
	return nil
}

// litter matches hidden files, and what editors and merges leave behind.
var litter = regexp.MustCompile(`^[.#]|(~|\.bak|\.orig|\.rej)$`)

// countsElsewhere reports whether a file counts by its meaning, by its digest in the lock, or not at all.
func (c *recipe) countsElsewhere(path string) bool {
	_, isTemplate := c.files[path]
	isPlugin := slices.ContainsFunc(c.plugins, func(p pluginSource) bool { return p.binary == path })
	others := []string{c.dir.Path(LockFile), c.hostcheck, c.server.binary, c.server.mirrorCA, c.server.keyFile}
	return isTemplate || isPlugin || slices.Contains(others, path)
}

func listFile(w io.Writer, name, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	// Like git, this takes a file for binary if it contains a zero byte. Large files count as they are.
	head, err := io.ReadAll(io.LimitReader(f, maxTemplateSize))
	if err != nil {
		return err
	}
	if len(head) < maxTemplateSize && !slices.Contains(head, 0) {
		head = unixLines(head)
	}
	sum, _, err := digest.Of(context.Background(), io.MultiReader(bytes.NewReader(head), f))
	fmt.Fprintf(w, "%x %s\n", name, sum)
	return err
}

func unixLines(content []byte) []byte { return bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n")) }
