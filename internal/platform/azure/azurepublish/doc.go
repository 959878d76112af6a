// Package azurepublish publishes a disk as an image version in a Compute Gallery with a scale set. It uploads the disk to a temporary managed disk, from which the gallery copies
// it.
package azurepublish
