package validate

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// namesOfFirstRelease lists the names of a schema that no addition claims.
func namesOfFirstRelease(place []string, s hclfile.Schema, later *addition) (names []string) {
	if later.hasName(place) {
		return nil
	}
	names = append(names, strings.Join(place, "."))
	for _, key := range s.Keys {
		names = append(names, namesOfFirstRelease(append(slices.Clip(place), key.Name), hclfile.Schema{}, later)...)
	}
	for _, inner := range slices.Concat(s.Blocks, s.Kinds.List) {
		names = append(names, namesOfFirstRelease(append(slices.Clip(place), inner.Name), inner, later)...)
	}
	return names
}

func TestCurrentImagesAcceptEveryAddition(t *testing.T) {
	if unknown := unknownTo(feature.Current); unknown != nil {
		t.Errorf("new images would refuse %v: raise feature.Current", unknown.names)
	}
}

// The file lists what the first release knew, and never changes.
func TestEveryNameBelongsToARelease(t *testing.T) {
	content, err := os.ReadFile("testdata/first-release.txt")
	if err != nil {
		t.Fatal(err)
	}
	known, later := strings.Split(string(content), "\n"), unknownTo(feature.Base)
	var names []string
	for _, server := range []string{"vault", "openbao"} {
		names = append(names, namesOfFirstRelease(nil, node.Schema(node.Image{Server: server}), later)...)
	}
	for _, name := range slices.Concat(node.CredentialNames, node.SnapshotCredentialNames, node.BootstrapCredentialNames) {
		if !later.hasReference("credential:" + name) {
			names = append(names, "credential:"+name)
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if !slices.Contains(known, name) {
			t.Errorf("%s is new: add it to additions, so that images of earlier releases refuse it", name)
		}
	}
}
