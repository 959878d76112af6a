// Command signposts writes a short page at each former path of the manual that a released program still prints.
// tools/generate runs it in the root directory of the project.
package main

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

//go:embed moved.txt
var moved string

const head = `<!-- Generated from tools/signposts/moved.txt; do not edit. -->

# This page has moved

An earlier release links here. [The manual](README.md) now covers the subject in:

`

func main() {
	if err := write("docs"); err != nil {
		fmt.Fprintf(os.Stderr, "signposts: %v\n", err)
		os.Exit(1)
	}
}

func write(dir string) error {
	pages, err := signposts(moved)
	if err != nil {
		return err
	}
	for name, text := range pages {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// signposts returns the text of each page in the table, by its file name.
func signposts(table string) (map[string]string, error) {
	pages := map[string]string{}
	for i, line := range strings.Split(table, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(fields) == 1 {
			return nil, fmt.Errorf("moved.txt: line %d: %s needs a new place", i+1, fields[0])
		}
		name, anchor, isSection := strings.Cut(fields[0], "#")
		if pages[name] == "" {
			pages[name] = head
		}
		if isSection {
			pages[name] += "\n## `#" + anchor + "`\n\n"
		}
		for _, target := range fields[1:] {
			pages[name] += fmt.Sprintf("* [%s](%[1]s)\n", target)
		}
	}
	return pages, nil
}
