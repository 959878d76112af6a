package conventions

import (
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// message is an entry of docs/reference/source/messages.yaml, which explains the fields.
type message struct {
	Says    []string
	From    []string
	Symptom string
	Cause   string
	Remedy  string
}

func TestManualTablesOfMessages(t *testing.T) {
	var source map[string][]message
	docstest.Source(t, "messages", &source)
	regions := docstest.Regions{}
	for table, messages := range source {
		regions[table] = docstest.Header("Message", "Cause", "Remedy")
		for _, m := range messages {
			seen := strings.TrimSpace(docstest.Quoted(m.Says...) + " " + m.Symptom)
			cells := []string{seen, m.Cause, m.Remedy}
			if slices.Contains(cells, "") {
				t.Errorf("messages.yaml: %s: %q lacks its message, its cause or its remedy", table, cells)
			}
			for _, part := range m.missingParts() {
				t.Errorf("messages.yaml: %s: no string in %v contains %q", table, m.From, part)
			}
			regions[table] += docstest.Row(cells...)
		}
	}
	regions.Check(t, "messages", *update)
}

// missingParts returns the fixed parts of the message that its packages do not contain.
func (m message) missingParts() []string {
	var code strings.Builder
	for _, dir := range m.From {
		for _, file := range must.Get(filepath.Glob(filepath.Join("../..", dir, "*"))) {
			switch {
			case strings.HasSuffix(file, "_test.go"):
			case strings.HasSuffix(file, ".go"):
				code.WriteString(stringsIn(must.Get(os.ReadFile(file))))
			case strings.HasSuffix(file, ".sh"):
				code.Write(must.Get(os.ReadFile(file)))
			}
		}
	}
	var missing []string
	for _, text := range m.Says {
		for part := range strings.SplitSeq(text, "…") {
			if !strings.Contains(code.String(), strings.TrimSpace(part)) {
				missing = append(missing, part)
			}
		}
	}
	return missing
}

// stringsIn returns the string literals of Go code on separate lines, except those that a plus sign joins.
func stringsIn(code []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), code, nil, 0)
	var all strings.Builder
	for {
		switch _, kind, text := s.Scan(); kind {
		case token.EOF:
			return all.String()
		case token.STRING:
			all.WriteString(must.Get(strconv.Unquote(text)))
		case token.ADD:
		default:
			all.WriteString("\n")
		}
	}
}
