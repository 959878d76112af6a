package configure

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/source"
)

// heldRevocationsFile lists serial numbers that the operator's API refuses in addition to those of its operator block.
// They come from a node.hcl on trial, and outlast the trial's failure and a power cut. The file can only take access
// away, so it needs no protection against planting.
const heldRevocationsFile = "revoked"

// revocations maintains [heldRevocationsFile].
type revocations struct {
	root  string
	log   *slog.Logger
	image node.Image
}

func newRevocations(o Options) revocations { return revocations{o.Root, o.Log, o.image()} }

func (r revocations) held() []string {
	var serials []string
	for _, content := range readOperator(r.root, heldRevocationsFile) {
		serials = withSerials(serials, strings.Fields(string(content)))
	}
	return serials
}

// hold keeps the revocations of a node.hcl in force, whatever becomes of that file.
func (r revocations) hold(ctx context.Context, document []byte) {
	r.set(ctx, withSerials(r.held(), revokedIn(r.image, document)))
}

// release leaves the revocations of a node.hcl that is not on trial to that file. Removing one from the file
// then ends it.
func (r revocations) release(ctx context.Context, document []byte) {
	listed := revokedIn(r.image, document)
	isListed := func(serial string) bool { return slices.Contains(listed, serial) }
	r.set(ctx, slices.DeleteFunc(r.held(), isListed))
}

func (r revocations) set(ctx context.Context, serials []string) {
	if slices.Equal(serials, r.held()) {
		return
	}
	if err := writeOperator(ctx, r.log, r.root, heldRevocationsFile, []byte(strings.Join(serials, "\n"))); err != nil {
		r.log.ErrorContext(ctx, "operator: cannot record the revocations", "error", err)
	}
}

// revokedIn returns the revocations of a node.hcl, which may have mistakes outside its operator block.
func revokedIn(image node.Image, document []byte) []string {
	block, _ := node.ParseOperator(document, image)
	if block == nil {
		return nil
	}
	return block.Revoked
}

// hidesRevocations reports whether a mistake in a node.hcl keeps the node from reading its revocations.
func hidesRevocations(image node.Image, document source.Document) bool {
	block, _ := node.ParseOperator(document.Content, image)
	_, invalid := parse(image, document)
	return block == nil && invalid != nil
}

// withSerials returns the serial numbers of both lists, each once.
func withSerials(first, second []string) []string {
	all := slices.Clone(first)
	for _, serial := range second {
		if !slices.Contains(all, serial) {
			all = append(all, serial)
		}
	}
	return all
}
