package sbom

import (
	"io"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/buildinfo"
)

// ReadProgram reads the build information of a Go program: its main module, the dependencies, and the standard library as the module "stdlib", its name in
// vulnerability databases. Other programs have only path and digest.
func ReadProgram(r io.ReaderAt, path, sha256 string) Program {
	p := Program{Path: path, SHA256: sha256}
	info, err := buildinfo.Read(r)
	if err != nil {
		return p
	}
	p.Main = moduleOf(&info.Main)
	if goVersion, ok := strings.CutPrefix(info.GoVersion, "go"); ok {
		version, _, _ := strings.Cut(goVersion, " ") // followed by GOEXPERIMENT settings
		p.Modules = append(p.Modules, Module{Path: "stdlib", Version: version})
	}
	for _, m := range info.Deps {
		p.Modules = append(p.Modules, moduleOf(m))
	}
	slices.SortFunc(p.Modules, compareModules)
	p.Modules = slices.Compact(p.Modules)
	return p
}

// moduleOf converts a module, or its replacement if there is one.
func moduleOf(m *debug.Module) Module {
	version := m.Version
	if m.Replace != nil && m.Replace.Version != "" {
		m, version = m.Replace, m.Replace.Version
	} else if m.Replace != nil {
		version = "" // replaced by a local directory
	}
	if version == "(devel)" {
		version = ""
	}
	return Module{Path: m.Path, Version: version}
}
