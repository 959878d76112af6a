package main

import (
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var program = docstest.Program{Name: "hostcheck", Root: root}

// What the documentation tells to type, the program takes.
func TestDocumentedCommands(t *testing.T) { program.Documented(t, "../..") }

func TestHelpTeaches(t *testing.T) { program.Teaches(t) }

// A block of the manual fails its test if it lacks something, although the command does not run.
func TestIncompleteCallsAreRefused(t *testing.T) {
	program.Refuses(t, map[string]string{
		"hostcheck attest":                                 "--nonce is required",
		"hostcheck leave --risk-quorum":                    "requires --retire",
		"ssh -t host sudo ./hostcheck verify --format pdf": "pdf",
	})
}

// A shell is told what flags take.
func TestCompletion(t *testing.T) {
	program.Completes(t, map[string]string{"verify --stage": "member", "verify --format": "sarif"})
}

func TestMistypedReadingCommandLeadsToNoChange(t *testing.T) { docstest.SuggestsNoChange(t, root()) }

func TestEveryCommandIsInAGroup(t *testing.T) { docstest.Grouped(t, root()) }

func TestCommandsAndFlagsInHints(t *testing.T) { commandtest.Hints(t, root()) }
