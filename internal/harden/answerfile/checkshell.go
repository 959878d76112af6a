package answerfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Limits of a script, with the scripts in it.
const (
	maxCalled  = 2 << 20 // bytes of functions, at each call, and of scripts in it
	maxScripts = 16      // in one another: sh -c, in-target, here-documents
)

// shellCheck checks the commands of an installer's file: each failure must stop the script, and each download must use HTTPS and have its SHA-256 verified
// before the file is used. It follows the script in the order in which a shell runs it.
type shellCheck struct {
	place
	lang  syntax.LangVariant
	wrong []error

	unverified fileSet // downloaded, and its SHA-256 not verified yet
	pending    map[string]error
	files      map[string]*writtenFile // that the script has written, by fileKey
	input      input                   // of the commands at this place
	functions  map[string]*syntax.Stmt
	called     map[string]bool
	traps      []trap

	size, depth int
	spent       bool // a limit is reached
}

// trap is what runs when the script ends.
type trap struct {
	line   int // of the file
	script string
}

// checkShell checks a script.
func checkShell(where place, text string, lang syntax.LangVariant) error {
	s := newShellCheck(where, lang)
	s.script(text, false, strictly)
	return s.end()
}

// checkArguments checks a command that runs without a shell.
func checkArguments(where place, words []string) error {
	s := newShellCheck(where, syntax.LangPOSIX)
	s.run(invocation{words: words}, strictly)
	return s.end()
}

func newShellCheck(where place, lang syntax.LangVariant) *shellCheck {
	return &shellCheck{
		place: where, lang: lang, pending: map[string]error{}, files: map[string]*writtenFile{}, functions: map[string]*syntax.Stmt{}, called: map[string]bool{},
	}
}

// end checks what runs at the end of the script or never, and returns all errors.
func (s *shellCheck) end() error {
	for _, name := range slices.Sorted(maps.Keys(s.functions)) {
		if !s.called[name] {
			s.statement(s.functions[name], leniently)
		}
	}
	s.unverified.addAll()
	for _, t := range s.traps {
		s.line = func(uint) int { return t.line }
		s.nested(syntax.Pos{}, t.script, s.lang, false, leniently)
	}
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		f := s.files[name]
		s.line = func(uint) int { return f.line }
		s.nested(syntax.Pos{}, commandsOf(name, f.text.String()), syntax.LangBash, false, leniently)
	}
	for _, file := range slices.Sorted(maps.Keys(s.pending)) {
		s.wrong = append(s.wrong, s.pending[file])
	}
	// A function is checked at each call.
	seen := map[string]bool{}
	return errors.Join(slices.DeleteFunc(s.wrong, func(err error) bool {
		again := seen[err.Error()]
		seen[err.Error()] = true
		return again
	})...)
}

func (s *shellCheck) bad(pos syntax.Pos, format string, args ...any) {
	s.wrong = append(s.wrong, s.errorf(pos, format, args...))
}

// mode says what a failure of a command must do.
type mode bool

const (
	strictly  mode = true  // stop the script
	leniently mode = false // nothing: a condition, a trap, the output of $(…). A SHA-256 that is verified here proves nothing for later commands
)

// script parses and checks a script, alone or in another one. errexit says that the shell was started with -e.
func (s *shellCheck) script(text string, errexit bool, m mode) {
	file, err := parseShell(text, s.lang)
	if err != nil {
		var syntaxError syntax.ParseError
		if errors.As(err, &syntaxError) {
			s.bad(syntaxError.Pos, "syntax error: %s", syntaxError.Text)
		} else {
			s.wrong = append(s.wrong, fmt.Errorf("%s: %w", s.name, err))
		}
		return
	}
	alone := len(file.Stmts) == 1 && isSimple(file.Stmts[0])
	errexit = errexit || len(file.Stmts) > 0 && setsErrexit(file.Stmts[0])
	if m == strictly && !errexit && !alone {
		s.bad(syntax.Pos{}, "must begin with set -eu, otherwise the script continues after an error")
	}
	s.statements(file.Stmts, m)
}

// nested checks a script that another one contains.
func (s *shellCheck) nested(pos syntax.Pos, text string, lang syntax.LangVariant, errexit bool, m mode) {
	if s.depth == maxScripts {
		s.stop(pos, "more than %d scripts in one another", maxScripts)
	}
	s.grow(pos, len(text))
	if s.spent {
		return
	}
	outerLang, outerLine, outerInput, line := s.lang, s.line, s.input, s.line(pos.Offset())
	s.depth++
	s.lang, s.line, s.input = lang, func(uint) int { return line }, input{}
	s.script(text, errexit, m)
	s.depth--
	s.lang, s.line, s.input = outerLang, outerLine, outerInput
}

// grow adds the size of a nested script or of a function that is called.
func (s *shellCheck) grow(pos syntax.Pos, size int) {
	if s.size += size + 64; s.size > maxCalled {
		s.stop(pos, "more than %d MiB of functions, at each call, and scripts in one another", maxCalled>>20)
	}
}

// stop ends the check at a limit.
func (s *shellCheck) stop(pos syntax.Pos, format string, args ...any) {
	if !s.spent {
		s.bad(pos, format, args...)
	}
	s.spent = true
}

// isSimple reports whether a script is one simple command, whose failure is that of the script.
func isSimple(stmt *syntax.Stmt) bool {
	_, ok := stmt.Cmd.(*syntax.CallExpr)
	return ok
}

// setsErrexit reports whether a statement is `set -e`, alone or with other options.
func setsErrexit(stmt *syntax.Stmt) bool {
	call, ok := stmt.Cmd.(*syntax.CallExpr)
	if !ok || len(call.Args) < 2 || literal(call.Args[0]) != "set" {
		return false
	}
	for _, arg := range call.Args[1:] {
		word := literal(arg)
		if word == "errexit" || strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "--") && strings.Contains(word, "e") {
			return true
		}
	}
	return false
}

func (s *shellCheck) statements(stmts []*syntax.Stmt, m mode) {
	for _, stmt := range stmts {
		s.statement(stmt, m)
	}
}

// branch checks statements that may not run, so that a SHA-256 that they verify proves nothing for the commands after them.
func (s *shellCheck) branch(stmts []*syntax.Stmt, m mode) {
	before := s.unverified.mark()
	s.statements(stmts, m)
	s.unverified.restore(before)
}

func (s *shellCheck) statement(stmt *syntax.Stmt, m mode) {
	if s.spent {
		return
	}
	if m == strictly && stmt.Background {
		s.bad(stmt.Pos(), "the script continues after an error of a background command (&)")
	}
	if m == strictly && stmt.Negated {
		s.bad(stmt.Pos(), "set -e ignores commands with !: write if … then exit 1; fi")
	}
	for _, r := range stmt.Redirs {
		s.redirect(r)
	}
	outer := s.input
	s.input = s.inputOf(stmt.Redirs)
	defer func() { s.input = outer }()
	switch cmd := stmt.Cmd.(type) {
	case nil:
	case *syntax.CallExpr:
		s.call(cmd, stmt.Redirs, m)
	case *syntax.BinaryCmd:
		s.binary(cmd, m)
	case *syntax.IfClause:
		// Errors are allowed in the condition only.
		for clause := cmd; clause != nil; clause = clause.Else {
			s.statements(clause.Cond, leniently)
			s.branch(clause.Then, m)
		}
	case *syntax.ForClause:
		s.expansions(cmd.Loop)
		if items, ok := cmd.Loop.(*syntax.WordIter); ok {
			for _, w := range items.Items {
				s.uses(w.Pos(), literal(w))
			}
		}
		s.branch(cmd.Do, m)
	case *syntax.WhileClause:
		s.statements(cmd.Cond, leniently)
		s.branch(cmd.Do, m)
	case *syntax.CaseClause:
		s.expansions(cmd.Word)
		for _, item := range cmd.Items {
			for _, pattern := range item.Patterns {
				s.expansions(pattern)
			}
			s.branch(item.Stmts, m)
		}
	case *syntax.Block:
		s.statements(cmd.Stmts, m)
	case *syntax.FuncDecl:
		if cmd.Name == nil { // () COMMAND, which shells refuse
			s.bad(stmt.Pos(), "a function without a name")
			return
		}
		s.functions[cmd.Name.Value] = cmd.Body
	case *syntax.TestClause, *syntax.ArithmCmd, *syntax.DeclClause, *syntax.LetClause:
		s.expansions(cmd)
	case *syntax.TimeClause:
		if cmd.Stmt != nil {
			s.statement(cmd.Stmt, m)
		}
	default:
		if m == strictly {
			s.bad(stmt.Pos(), "unsupported syntax: use simple commands, if, for, while, case and functions")
		}
		s.expansions(cmd)
	}
}

// expansions checks the commands in words: $(…), `…` and <(…).
func (s *shellCheck) expansions(n syntax.Node) {
	syntax.Walk(n, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Stmt: // also those of a subshell
			s.statement(n, leniently)
			return false
		case *syntax.Assign:
			if n.Value != nil {
				s.uses(n.Pos(), literal(n.Value))
			}
		}
		return true
	})
}

func (s *shellCheck) binary(cmd *syntax.BinaryCmd, m mode) {
	if file, ok := comparison(cmd); ok {
		if m == strictly {
			s.unverified.remove(file)
			delete(s.pending, fileKey(file))
		}
		return
	}
	if m == strictly {
		s.bad(cmd.Pos(), "%s hides the error of a command: use separate commands with set -e", cmd.Op)
	}
	s.statement(cmd.X, leniently)
	if cmd.Op == syntax.Pipe || cmd.Op == syntax.PipeAll {
		outer := s.input
		s.input = input{pipe: true}
		defer func() { s.input = outer }()
	}
	s.statement(cmd.Y, leniently)
}

// redirect checks the file or the text of a redirection.
func (s *shellCheck) redirect(r *syntax.Redirect) {
	if r.Word != nil {
		s.expansions(r.Word)
		word := literal(r.Word)
		if r.Op == syntax.RdrIn || r.Op == syntax.RdrInOut || r.Op == syntax.WordHdoc {
			s.uses(r.Pos(), word)
		}
		if strings.HasPrefix(word, "/dev/tcp/") || strings.HasPrefix(word, "/dev/udp/") {
			s.bad(r.Pos(), "unsupported %s: download with wget or curl, and verify with sha256sum -c", word)
		}
	}
	if r.Hdoc != nil {
		s.expansions(r.Hdoc)
		s.packageSource(r.Pos(), literal(r.Hdoc))
	}
}
