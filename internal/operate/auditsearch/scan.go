package auditsearch

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

const (
	// blockSize is the size of the lines that one goroutine parses.
	blockSize = 128 << 10
	// blocksAhead bounds the blocks of a piece that are parsed or wait to be merged.
	blocksAhead = 8
	// maxLine is the longest entry that is not shortened. Its buffer and a copy of it may exist at once.
	maxLine = 24 << 20
)

// Request is a row of the result.
type Request struct {
	Time      time.Time // of the response, if there is one
	Node      string
	Client    string // its address
	Person    string
	Login     string // the auth method
	Operation string
	Path      string // with the namespace
	Result    Result
	IsRoutine bool // a node's own program has sent it
}

// found is an entry that the merge needs. It has either the line or the other fields.
type found struct {
	Request
	line       []byte
	id         string
	isResponse bool
	matches    bool    // false for a response that is kept only because its request may have matched
	sender     *sender // set until [senders] has decided whether the entry matches, and whose it is
}

// size estimates the memory of f.
func (f *found) size() int {
	const fixed = 250
	return fixed + len(f.line) + len(f.id) + len(f.Client) + len(f.Person) + len(f.Login) + len(f.Operation) + len(f.Path)
}

// repeats reports whether both are the same entry, which a node has sealed twice.
func (f *found) repeats(other *found) bool {
	return f.Time.Equal(other.Time) && f.id == other.id && f.isResponse == other.isResponse && f.Path == other.Path &&
		bytes.Equal(f.line, other.line)
}

// unreadable counts lines that are no entries, and those that are printed in part.
type unreadable struct{ torn, jsonx, invalid, shortened int }

func (u *unreadable) add(other unreadable) {
	u.torn += other.torn
	u.jsonx += other.jsonx
	u.invalid += other.invalid
	u.shortened += other.shortened
}

// block is the result of some lines.
type block struct {
	ties
	found      []*found
	unreadable unreadable
	err        error
}

// scanner turns pieces into blocks.
type scanner struct {
	matcher    *matcher
	people     []string
	keepsLines bool
	// onlyTiesIn selects the text that is worth parsing for its ties. If it is set, no entry is found.
	onlyTiesIn func(text []byte) bool
}

var (
	buffers       = sync.Pool{New: func() any { return new([blockSize]byte) }}
	decompressors = sync.Pool{New: func() any { return new(audittrail.Decompressor) }}
)

// scan returns the blocks of a piece in their order. Each of them arrives when it has been parsed.
func (s scanner) scan(ctx context.Context, node string, piece audittrail.Opened) <-chan chan block {
	blocks := make(chan chan block, blocksAhead)
	go func() {
		defer close(blocks)
		decompressor := decompressors.Get().(*audittrail.Decompressor)
		defer decompressors.Put(decompressor)
		lines, err := decompressor.Lines(piece)
		splitter := splitter{from: lines, err: err}
		for !errors.Is(splitter.err, io.EOF) {
			result := make(chan block, 1)
			select {
			case blocks <- result:
			case <-ctx.Done():
				return
			}
			if splitter.err != nil {
				result <- block{err: splitter.err}
				return
			}
			buffer := buffers.Get().(*[blockSize]byte)
			text, isShortened := splitter.next(buffer[:])
			parse := func() {
				b := s.parse(node, text, isShortened)
				buffers.Put(buffer)
				result <- b
			}
			if len(text) > blockSize {
				parse() // Only one long line is in memory at a time.
			} else {
				go parse()
			}
		}
	}()
	return blocks
}

// splitter cuts a text into blocks of whole lines.
type splitter struct {
	from io.Reader
	rest []byte // the beginning of the next line; shorter than a block
	err  error
}

// next returns lines in buffer, or in a larger one if the first line does not fit. It shortens that line above maxLine.
func (s *splitter) next(buffer []byte) (lines []byte, isShortened bool) {
	var parts [][]byte // of a long line
	var short shortener
	for {
		n := copy(buffer, s.rest)
		s.rest = s.rest[:0]
		for n < len(buffer) && s.err == nil {
			var more int
			more, s.err = s.from.Read(buffer[n:])
			n += more
		}
		lines = buffer[:n]
		end := bytes.LastIndexByte(lines, '\n') + 1
		if end > 0 && s.err == nil {
			s.rest = append(s.rest, lines[end:]...)
			lines = lines[:end]
		}
		if end > 0 || s.err != nil {
			break
		}
		parts = append(parts, bytes.Clone(lines))
		if isShortened || len(parts)*len(buffer) > maxLine {
			isShortened = true
			for _, part := range parts {
				short.write(part)
			}
			parts = nil
		}
	}
	if isShortened {
		end, others, _ := bytes.Cut(lines, []byte("\n"))
		short.write(end)
		return slices.Concat(short.kept, []byte("\n"), others), true
	}
	if parts != nil {
		lines = bytes.Join(append(parts, lines), nil)
	}
	return lines, false
}

// parser finds the entries of one block.
type parser struct {
	scanner
	block
	node      string
	ownsText  bool // the text is not reused, so its lines need no copy
	entry     entry
	unmatched map[string]bool // the ids of requests whose responses count only if they match
	known     map[loginKey]*sender
}

// loginKey tells the logins of a block apart. Several people can share the entity of a JWT role.
type loginKey struct{ name, entity, email, username string }

// parse finds the entries of some lines, the first of which may have been shortened.
func (s scanner) parse(node string, text []byte, isShortened bool) block {
	if s.onlyTiesIn != nil && !s.onlyTiesIn(text) {
		return block{}
	}
	p := parser{scanner: s, node: node, ownsText: len(text) > blockSize, unmatched: map[string]bool{}, known: map[loginKey]*sender{}}
	for line := range bytes.Lines(text) {
		p.parseLine(bytes.TrimSuffix(line, []byte("\n")))
		if isShortened && p.keepsLines {
			p.unreadable.shortened = len(p.found)
		}
		isShortened = false
	}
	return p.block
}

func (p *parser) parseLine(line []byte) {
	if p.onlyTiesIn != nil {
		if p.onlyTiesIn(line) && p.entry.parse(line) {
			p.noteTies()
		}
		return
	}
	isEntry := p.entry.parse(line)
	switch {
	case isEntry && !p.entry.isTorn():
		p.add(line)
	case isEntry:
		p.unreadable.torn++
	case bytes.HasPrefix(line, []byte("<json:")):
		p.unreadable.jsonx++
	case len(line) > 0:
		p.unreadable.invalid++
	}
}

// noteTies keeps what the parsed entry says about other entries.
func (p *parser) noteTies() {
	e := &p.entry
	if t := e.caller(); t.isLogin() {
		p.senderOfLogin(t)
	}
	if created := e.createdToken(); created != 0 {
		p.creations = append(p.creations, creation{created, p.sender()})
	}
}

func (p *parser) senderOfLogin(t *token) *sender {
	key := loginKey{t.DisplayName, t.EntityID, t.Metadata.Email, t.Metadata.Username}
	s := p.known[key]
	if s == nil {
		s = senderOf(&p.entry, p.people)
		p.known[key] = s
		p.logins = append(p.logins, s)
	}
	return s
}

// sender returns that of the parsed entry.
func (p *parser) sender() *sender {
	if t := p.entry.caller(); t.isLogin() {
		return p.senderOfLogin(t)
	}
	return senderOf(&p.entry, p.people)
}

// add keeps the parsed entry if the merge needs it.
func (p *parser) add(line []byte) {
	e := &p.entry
	matches := p.matcher.matches(e)
	var by *sender
	if needsPeople := len(p.people) > 0 || !p.keepsLines; needsPeople {
		p.noteTies()
		if matches {
			by = p.sender()
		}
	}
	if by != nil && len(p.people) > 0 && !by.mayBeWanted() {
		matches = false
		by = nil
	}
	id := e.Request.ID
	switch {
	case p.keepsLines && !matches:
	case p.keepsLines && p.ownsText:
		p.found = append(p.found, &found{Request: Request{Time: e.Time}, line: line, matches: true, sender: by})
	case p.keepsLines:
		p.found = append(p.found, &found{Request: Request{Time: e.Time}, line: bytes.Clone(line), matches: true, sender: by})
	case !matches && !e.isResponse():
		p.unmatched[id] = true
	case !matches && p.unmatched[id]:
		delete(p.unmatched, id)
	default:
		p.found = append(p.found, &found{Request: p.request(), id: id, isResponse: e.isResponse(), matches: matches, sender: by})
	}
}

func (p *parser) request() Request {
	e := &p.entry
	person, login := e.person()
	return Request{
		Time: e.Time, Node: p.node, Client: e.Request.RemoteAddress, Person: person, Login: login,
		Operation: e.Request.Operation, Path: e.Request.Namespace.Path + e.Request.Path, Result: e.result(), IsRoutine: e.isRoutine(),
	}
}
