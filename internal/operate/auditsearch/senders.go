package auditsearch

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

const (
	// maxLookBack is how many pieces before the period may be read to find a person's entity.
	maxLookBack = 500
	// maxForNames is how many pieces may be read only to show who has created a token.
	maxForNames = 20
	// maxAncestors ends a chain of tokens that leads back to itself, which no server writes.
	maxAncestors = 10_000
	// creationTime is how long after a token was issued the server can log its creation.
	creationTime = 90 * time.Second
)

// sender is what one entry says about the token of its request.
type sender struct {
	name      string // of a person; empty for a root token and a derived one
	entity    string
	isWanted  bool // the entry itself has a name that the query asks for
	isDerived bool
	// These are set only for a derived token.
	token  tokenID
	issued time.Time
}

func senderOf(e *entry, people []string) *sender {
	t := e.caller()
	s := &sender{entity: t.EntityID, isWanted: slices.ContainsFunc(people, e.isBy), isDerived: t.isDerived()}
	if s.isDerived {
		s.token = t.id()
		s.issued, _ = time.Parse(time.RFC3339, t.Issued) // It is zero if the server does not say.
	} else if !t.isRoot() {
		s.name, _ = e.person()
	}
	return s
}

// mayBeWanted reports whether the entry, or another one, can tie the sender to a person of the query.
func (s *sender) mayBeWanted() bool { return s.isWanted || s.isDerived || s.entity != "" }

// creation is a token that another token has created.
type creation struct {
	token tokenID
	by    *sender
}

// ties are what some entries say about other entries.
type ties struct {
	logins    []*sender
	creations []creation
}

// senders follows the log's ties from a token to its person: an entity joins logins, and a creation joins two tokens.
type senders struct {
	people  []string
	history *history
	report  *reporter

	wantedEntities map[string]bool
	names          cache[string, string]   // by entity
	creators       cache[tokenID, *sender] // nil: the log lacks the creation
	searched       map[audittrail.Piece]bool
	readForNames   int
	untied         map[tokenID]bool
}

func newSenders(people []string, h *history, report *reporter) *senders {
	return &senders{people: people, history: h, report: report,
		wantedEntities: map[string]bool{}, searched: map[audittrail.Piece]bool{}, untied: map[tokenID]bool{}}
}

// learn takes an entity only from a login, because whoever creates a token chooses its name.
func (k *senders) learn(t ties) {
	for _, s := range t.logins {
		if s.entity == "" {
			continue
		}
		k.names.put(s.entity, s.name)
		if s.isWanted {
			k.wantedEntities[s.entity] = true
		}
	}
	for _, c := range t.creations {
		k.noteCreator(c.token, c.by)
	}
}

func (k *senders) noteCreator(token tokenID, by *sender) {
	if hasForgotten := k.creators.put(token, by); hasForgotten {
		clear(k.searched)
	}
}

// findEntities reads back from the end of the period until it has seen each person. Their other logins can come first.
func (k *senders) findEntities(ctx context.Context, q Query) {
	for _, name := range k.people {
		if !strings.EqualFold(name, root) {
			k.findEntity(ctx, q, name)
		}
	}
}

func (k *senders) findEntity(ctx context.Context, q Query, name string) {
	s := scanner{people: []string{name}, onlyTiesIn: func(text []byte) bool { return containsFold(text, name) }}
	isTheirs := func(s *sender) bool { return s.isWanted }
	earlier := 0
	for piece, found := range k.history.read(ctx, s, k.history.backFrom(ctx, q.Until)) {
		k.learn(found)
		if slices.ContainsFunc(found.logins, isTheirs) {
			return
		}
		if piece.Last.Before(q.Since) {
			earlier++
		}
		if earlier == maxLookBack {
			k.report.warn(fmt.Sprintf("No login since %s has the name %s. If that person also logs in under another name, "+
				"pass that name or their entity id too.", piece.First.Format(time.RFC3339), name))
			return
		}
	}
}

// containsFold skips to the name's first letter that the hashes of a log lack, which is much faster than converting the text.
func containsFold(text []byte, name string) bool {
	at := max(0, strings.IndexFunc(name, func(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.ASCII_Hex_Digit, r) }))
	letter, _ := utf8.DecodeRuneInString(name[at:])
	for _, form := range [...]rune{unicode.ToLower(letter), unicode.ToUpper(letter)} {
		for from := at; from < len(text); from++ {
			i := bytes.IndexRune(text[from:], form)
			if i < 0 {
				break
			}
			from += i
			if candidate := text[from-at:]; len(candidate) >= len(name) && bytes.EqualFold(candidate[:len(name)], []byte(name)) {
				return true
			}
		}
	}
	return false
}

// identify completes the entries of a block, and marks those of other people as not matching.
func (k *senders) identify(ctx context.Context, b block) {
	k.learn(b.ties)
	for _, f := range b.found {
		if f.sender == nil {
			continue
		}
		name, isWanted := k.owner(ctx, f.sender)
		if f.sender.isDerived && name != "" {
			f.Person = name
		}
		f.matches = isWanted
		f.sender = nil
	}
}

// owner follows a token to the login from which it descends. The name is empty if the log has none.
func (k *senders) owner(ctx context.Context, s *sender) (name string, isWanted bool) {
	isWanted = len(k.people) == 0
	for range maxAncestors {
		isWanted = isWanted || s.isWanted || k.wantedEntities[s.entity]
		if !s.isDerived {
			return s.name, isWanted
		}
		if name == "" {
			name, _ = k.names.get(s.entity)
		}
		creator, isKnown := k.creators.get(s.token)
		mayImproveName := name == "" && k.readForNames < maxForNames
		if !isKnown && (!isWanted || mayImproveName) {
			creator = k.findCreator(ctx, s, !isWanted)
		}
		if creator == nil {
			break
		}
		s = creator
	}
	if !isWanted && name == "" {
		k.untied[s.token] = true
	}
	return name, isWanted
}

// findCreator reads the pieces of the time at which a token was issued. With decides, the result depends on the answer.
func (k *senders) findCreator(ctx context.Context, s *sender, decides bool) *sender {
	if s.token == 0 || s.issued.IsZero() {
		return nil
	}
	failures := k.history.failures
	offers := k.history.during(ctx, s.issued, s.issued.Add(creationTime))
	offers = slices.DeleteFunc(offers, func(o offer) bool { return k.searched[o.piece] })
	creations := scanner{people: k.people, onlyTiesIn: func(text []byte) bool { return bytes.Contains(text, []byte(createPath)) }}
	for piece, found := range k.history.read(ctx, creations, slices.Values(offers)) {
		k.searched[piece] = true
		if !decides {
			k.readForNames++
		}
		k.learn(found)
		if creator, isKnown := k.creators.get(s.token); isKnown {
			return creator
		}
	}
	k.history.checkComplete(ctx, s.issued)
	if decides && k.history.failures > failures {
		k.report.problem(fmt.Errorf("cannot determine who has created a token at %s: %w", s.issued.UTC().Format(time.RFC3339), k.history.failure))
	}
	k.noteCreator(s.token, nil)
	return nil
}

func (k *senders) reportUntied() {
	if n := len(k.untied); n > 0 {
		k.report.warn(fmt.Sprintf("The log does not say who has created %s of this period. To see all requests, leave out --person.",
			page.Plural(n, "token", "tokens")))
	}
}

// cacheSize bounds the memory for the tokens and the entities of a large log.
const cacheSize = 50_000

// cache is a map that forgets what has not been used for the longest time. The zero value is ready for use.
type cache[K comparable, V any] struct{ recent, older map[K]V }

func (c *cache[K, V]) get(key K) (V, bool) {
	if value, isKnown := c.recent[key]; isKnown {
		return value, true
	}
	value, isKnown := c.older[key]
	if isKnown {
		c.recent[key] = value
	}
	return value, isKnown
}

func (c *cache[K, V]) put(key K, value V) (hasForgotten bool) {
	if c.recent == nil || len(c.recent) >= cacheSize {
		hasForgotten = c.older != nil
		c.older = c.recent
		c.recent = map[K]V{}
	}
	c.recent[key] = value
	return hasForgotten
}
