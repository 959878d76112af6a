// Package packer holds what the components share of Packer's side: its UI as a log, the errors of a configuration, and the data that a build
// hands from one component to the next.
package packer

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
)

// Unknown is what Packer passes for a value that it does not have yet, as `packer validate` does for the output of every data source.
const Unknown = "<unknown>"

// Errors collects all that is wrong with a configuration, so that `packer validate` reports it at once.
type Errors struct{ all *packersdk.MultiError }

// Add adds an error about an attribute.
func (e *Errors) Add(attribute, format string, args ...any) {
	e.Append(fmt.Errorf(attribute+": "+format, args...))
}

// AddEach adds each of the joined errors, as errors about an attribute.
func (e *Errors) AddEach(attribute string, joined error) {
	for _, err := range Split(joined) {
		e.Add(attribute, "%w", err)
	}
}

// Append adds errors that name their attributes themselves.
func (e *Errors) Append(errs ...error) {
	for _, err := range errs {
		e.all = packersdk.MultiErrorAppend(e.all, Shown(err))
	}
}

// Shown returns an error whose text includes the hints, because Packer takes nothing else from it.
func Shown(err error) error {
	if hints.Of(err) == "" {
		return err
	}
	return errors.New(hints.Render(err))
}

// Err is nil when nothing was added.
func (e *Errors) Err() error {
	if e.all == nil {
		return nil
	}
	return e.all
}

// Split undoes [errors.Join].
func Split(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}

// GeneratedData is what the build has put into an artifact for post-processors. Over Packer's RPC it arrives as another kind of map.
func GeneratedData(artifact packersdk.Artifact) map[string]any {
	out := map[string]any{}
	switch data := artifact.State("generated_data").(type) {
	case map[string]any:
		maps.Copy(out, data)
	case map[any]any:
		for name, value := range data {
			out[fmt.Sprint(name)] = value
		}
	}
	return out
}

// CacheDir is the directory of that name in the user's cache, or "" for a user without one.
func CacheDir(name string) string {
	dir, err := image.UserCache()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, name)
}
