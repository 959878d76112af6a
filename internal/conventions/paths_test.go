package conventions

import (
	"go/scanner"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

// pagePath matches the path of a page from the project's root, with its anchor.
var pagePath = regexp.MustCompile(`\bdocs/[a-z/-]+\.md\b(#[a-z0-9_-]+)?`)

func TestSourcesNameOnlyCurrentPages(t *testing.T) {
	targets := map[string]bool{}
	for _, page := range docstest.Pages(t, "../..") {
		targets[page.Name] = true
		for anchor := range anchors(page.Text) {
			targets[page.Name+"#"+anchor] = true
		}
	}
	for _, source := range docstest.Sources(t, "../..") {
		for _, link := range pagePath.FindAllString(source.Text, -1) {
			if !targets[link] {
				t.Errorf("%s names %s, which does not exist", source.Name, link)
			}
		}
	}
}

// People who have only the programs cannot follow a path, and images outlive it.
func TestProgramsNameTopicsInsteadOfPaths(t *testing.T) {
	for _, source := range docstest.Sources(t, "../..") {
		// Links in Markdown are for the generated references.
		for _, link := range pagePath.FindAllString(links.ReplaceAllString(printedText(source), ""), -1) {
			t.Errorf("%s prints %s: write imagebuild help TOPIC", source.Name, link)
		}
	}
}

// printedText returns the part of a file that a program can print or write.
func printedText(source docstest.Page) string {
	name := source.Name
	top, _, _ := strings.Cut(name, "/")
	isShipped := slices.Contains([]string{"cmd", "internal", "hardening", "systemd", "modules"}, top) || path.Dir(name) == "docs/monitoring"
	switch {
	case !isShipped, strings.HasPrefix(name, "internal/testkit/"), strings.HasSuffix(name, "_test.go"), path.Ext(name) == ".md":
		return ""
	case path.Ext(name) != ".go":
		return source.Text
	}
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile(name, -1, len(source.Text)), []byte(source.Text), nil, 0)
	var literals strings.Builder
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		if kind == token.STRING {
			literals.WriteString(text + "\n")
		}
	}
	return literals.String()
}
