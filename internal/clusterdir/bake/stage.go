package bake

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// stagedDir exists only during a bake. It lies beside the template, so that relative paths keep their meaning.
const stagedDir = ".image-staged"

// stageTemplate returns the folder that Packer is to bake. For another lock or for moved programs, that is a copy of the
// template, because these concern only this computer.
func (b *baker) stageTemplate(otherLock *lock.File) (string, error) {
	if otherLock == nil && len(b.moved) == 0 {
		return clusterdir.TemplateDir, nil
	}
	c, err := readRecipe(b.dir) // The server may have been pinned since the plan.
	if err != nil {
		return "", err
	}
	staged := b.dir.Path(stagedDir)
	if err := os.RemoveAll(staged); err != nil {
		return "", err
	}
	if err := os.CopyFS(staged, os.DirFS(b.dir.Path(clusterdir.TemplateDir))); err != nil {
		return "", err
	}
	values := map[*hclsyntax.Attribute]string{c.lockAttribute: stagedDir + "/" + lock.Name}
	for _, p := range c.localPrograms() {
		if path := b.moved[p.Source]; path != "" {
			values[p.attribute] = path
		}
	}
	files := c.withValues(values)
	files[".gitignore"] = []byte("*\n")
	if otherLock != nil {
		files[lock.Name] = otherLock.Bytes()
	}
	for path, content := range files {
		if err := atomicfile.WriteFile(filepath.Join(staged, filepath.Base(path)), content, 0o644); err != nil {
			return "", err
		}
	}
	return stagedDir, nil
}

// withValues returns the template's files with other values for some attributes.
func (t *template) withValues(values map[*hclsyntax.Attribute]string) map[string][]byte {
	files := maps.Clone(t.files)
	lastFirst := func(a, b *hclsyntax.Attribute) int { return b.SrcRange.Start.Byte - a.SrcRange.Start.Byte }
	for _, a := range slices.SortedFunc(maps.Keys(values), lastFirst) {
		place := a.SrcRange
		old := files[place.Filename]
		files[place.Filename] = slices.Concat(old[:place.Start.Byte], fmt.Appendf(nil, "%s = %q", a.Name, values[a]), old[place.End.Byte:])
	}
	return files
}
