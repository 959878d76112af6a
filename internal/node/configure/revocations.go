package configure

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/source"
)

// heldRevocationsFile lists serial numbers that the operator's API refuses in addition to those of its operator block.
// They come from a node.hcl on trial, and outlast the trial's failure and a power cut. The file can only take access
// away, so it needs no protection against planting.
const heldRevocationsFile = "revoked"

func (o Options) heldRevocations() []string {
	var serials []string
	for _, content := range o.readOperator(heldRevocationsFile) {
		serials = withSerials(serials, strings.Fields(string(content)))
	}
	return serials
}

// holdRevocations keeps the revocations of a node.hcl in force, whatever becomes of that file.
func (o Options) holdRevocations(ctx context.Context, document []byte) {
	o.setHeldRevocations(ctx, withSerials(o.heldRevocations(), o.revokedIn(document)))
}

// releaseRevocations leaves the revocations of a node.hcl that is not on trial to that file. Removing one from the file
// then ends it.
func (o Options) releaseRevocations(ctx context.Context, document []byte) {
	listed := o.revokedIn(document)
	isListed := func(serial string) bool { return slices.Contains(listed, serial) }
	o.setHeldRevocations(ctx, slices.DeleteFunc(o.heldRevocations(), isListed))
}

func (o Options) setHeldRevocations(ctx context.Context, serials []string) {
	if slices.Equal(serials, o.heldRevocations()) {
		return
	}
	if err := o.writeOperator(ctx, heldRevocationsFile, []byte(strings.Join(serials, "\n"))); err != nil {
		o.Log.ErrorContext(ctx, "operator: cannot record the revocations", "error", err)
	}
}

// revokedIn returns the revocations of a node.hcl, which may have mistakes outside its operator block.
func (o Options) revokedIn(document []byte) []string {
	block, _ := node.ParseOperator(document, o.image())
	if block == nil {
		return nil
	}
	return block.Revoked
}

// hidesRevocations reports whether a mistake in a node.hcl keeps the node from reading its revocations.
func (o Options) hidesRevocations(document source.Document) bool {
	block, _ := node.ParseOperator(document.Content, o.image())
	_, invalid := o.parse(document)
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
