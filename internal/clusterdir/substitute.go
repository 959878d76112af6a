package clusterdir

import (
	"strings"
)

// substituteSuffix ends the version of a substitute, which new machines get if the cluster's image is lost and cannot be
// reproduced. It has the same template and server, and later packages. Nodes order it just before the original.
const substituteSuffix = "-repair"

// IsSubstitute reports whether the image was baked in place of a lost one.
func (i Image) IsSubstitute() bool { return strings.HasSuffix(i.Version, substituteSuffix) }

// OriginalVersion returns the version of the image, or of the image for which it is a substitute.
func (i Image) OriginalVersion() string { return strings.TrimSuffix(i.Version, substituteSuffix) }

// Substitute returns a substitute that has yet to be baked.
func (i Image) Substitute() Image {
	return Image{Version: i.OriginalVersion() + substituteSuffix, Inputs: i.Inputs}
}

// Accepts reports whether a node that should run the image may run the other one.
func (i Image) Accepts(other Image) bool {
	if i.RootHash == "" {
		return false
	}
	eitherIsSubstitute := i.IsSubstitute() || other.IsSubstitute()
	haveSameOriginal := i.OriginalVersion() == other.OriginalVersion()
	return i.RootHash == other.RootHash || (eitherIsSubstitute && haveSameOriginal)
}

// RunsOn reports whether a node runs the image or a substitute for it.
func (i Image) RunsOn(n Node) bool {
	return n.Answers() && i.Accepts(Image{Version: n.Status.Image.Version, RootHash: n.RootHash()})
}
