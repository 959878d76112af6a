package image

import (
	"context"
	"fmt"
	"io"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// checkLibraries has the image's own dynamic loader resolve the shared libraries of the binaries, without running them. It belongs at the end of
// Finalize: a provisioner may bring a library, and one that only a package of the bake needed is gone by then.
func (a *Assembly) checkLibraries(ctx context.Context) error {
	for _, b := range a.spec.Binaries {
		loader, err := Interpreter(a.spec.Architecture, b.Source)
		if err != nil {
			return err
		}
		if loader == "" {
			continue
		}
		list := a.Command(ctx, loader, "--list", b.Path)
		list.Stdout = io.Discard
		if err := a.box.run(list); err != nil {
			return hints.With(fmt.Errorf("%s cannot start in the image: %w", b.Path, err),
				"add the package that has the library, or use a static build of the program")
		}
	}
	return nil
}
