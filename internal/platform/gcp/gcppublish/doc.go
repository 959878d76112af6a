// Package gcppublish publishes a disk as a Compute Engine image with an instance template. It uploads the disk to a temporary object in Cloud Storage. Instance templates are
// immutable, so their name has a digest of the content.
package gcppublish
