package baseline

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// File is a user's file: its path, for error messages, and its content.
type File struct {
	Name    string
	Content []byte
}

// ReadFiles reads files with a function such as text.ReadFile.
func ReadFiles(names []string, read func(string) ([]byte, error)) ([]File, error) {
	files := make([]File, len(names))
	var errs []error
	for i, name := range names {
		content, err := read(name)
		errs = append(errs, err)
		files[i] = File{name, content}
	}
	return files, errors.Join(errs...)
}

var familyName = lazy.Regexp(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

func siteFamily(_, family string) error {
	if !familyName().MatchString(family) {
		return fmt.Errorf("family %q: must be lower-case words with hyphens (such as acme)", family)
	}
	return nil
}

// With returns the catalogue with additional site controls, which are written and checked like those of the catalogue. They need a reference in
// guide or refs. They may use no name of the catalogue, but may repeat one of its resources with the same fields.
func (c *Catalogue) With(files ...File) (*Catalogue, error) {
	if len(files) == 0 {
		return c, nil
	}
	all := *c
	all.entries = slices.Clone(c.entries)
	all.Parameters = slices.Clone(c.Parameters)
	all.declared = maps.Clone(c.declared)
	all.notices = slices.Clone(c.notices)
	all.builtIn = len(c.Parameters)
	var errs []error
	for _, f := range files {
		errs = append(errs, all.parseFile(f.Name, f.Content, siteFamily)...)
	}
	for i := len(c.entries); i < len(all.entries); i++ {
		all.entries[i].site = true
	}
	errs = append(errs, all.validate(len(c.entries))...)
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return &all, nil
}
