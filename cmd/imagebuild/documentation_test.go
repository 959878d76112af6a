package main

import (
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var program = docstest.Program{Name: "imagebuild", Root: newRootCommand}

// What the documentation tells to type, the program takes.
func TestDocumentedCommands(t *testing.T) { program.Documented(t, "../..") }

func TestHelpTeaches(t *testing.T) { docstest.Teaches(t, newRootCommand()) }

// A shell is told what flags take.
func TestCompletion(t *testing.T) {
	program.Completes(t, map[string]string{"report --format": "oscal", "inspect --format": "json", "diff --format": "json", "verify --format": "json"})
}
