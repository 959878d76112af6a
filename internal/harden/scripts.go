package harden

import (
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

//go:embed scripts
var scripts embed.FS

// script returns a complete script: variables, lib.sh, and the script itself. A single file works in any directory, and since it is an argument of sh, it
// need not be executable.
func script(name string, values map[string]string) []byte {
	var out strings.Builder
	out.WriteString("#!/bin/sh\n")
	for _, key := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(&out, "%s=%s\n", key, hints.Quote(values[key]))
	}
	for _, part := range []string{"lib.sh", name + ".sh"} {
		text, err := scripts.ReadFile("scripts/" + part)
		if err != nil {
			panic(err) // an unknown name is a bug in this package
		}
		out.WriteString("\n")
		out.Write(text)
	}
	return []byte(out.String())
}
