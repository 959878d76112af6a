package main

import (
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var program = docstest.Program{Name: "hostcheck", Root: root}

// What the documentation tells to type, the program takes.
func TestDocumentedCommands(t *testing.T) { program.Documented(t, "../..") }

func TestHelpTeaches(t *testing.T) { docstest.Teaches(t, root()) }

// A shell is told what flags take.
func TestCompletion(t *testing.T) {
	program.Completes(t, map[string]string{"verify --stage": "member", "verify --format": "sarif"})
}

func TestEveryCommandIsInAGroup(t *testing.T) { docstest.Grouped(t, root()) }

func TestCommandsAndFlagsInHints(t *testing.T) { commandtest.Hints(t, root()) }
