package world

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// NewImageWith is [World.NewImage] with a baseline that also keeps the controls whose ids match.
func (w *World) NewImageWith(controls *regexp.Regexp, hostcheck, server string, parameters map[string]string) *Image {
	image, profile := w.NewImage(hostcheck, server, parameters), checktest.Profile()
	maps.Copy(profile.Parameters, parameters)
	b := checktest.Compile(w.t, profile)
	b.Controls = slices.DeleteFunc(slices.Clone(b.Controls), func(c control.Control) bool {
		return !ownControls.MatchString(c.ID) && !controls.MatchString(c.ID)
	})
	content, err := b.JSON()
	must.Do(err)
	must.Do(os.WriteFile(filepath.Join(image.directory, baseline.Path), content, 0o644))
	return image
}
