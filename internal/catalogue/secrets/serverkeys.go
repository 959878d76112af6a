package secrets

import (
	"bytes"
	"io"
	"path"
	"strings"
)

// ServerKeys says where a file contains the secrets that open a server. Each field is the first such line, or 0.
type ServerKeys struct {
	Key       int `json:"key_line,omitempty"` // an unseal key or a recovery key
	RootToken int `json:"root_token_line,omitempty"`
	Token     int `json:"token_line,omitempty"` // a token whose form does not show whether it is a root token
}

// FindServerKeys scans a file with the shapes of this package. It also finds the keys and tokens that only the file's
// path or the text around them identifies. After an error, the result covers what was read.
func FindServerKeys(file string, content io.Reader) (ServerKeys, error) {
	var found ServerKeys
	_, err := smallBuffers.Cut(file, content, func(c *Chunk) error {
		defer smallBuffers.Release(c)
		c.File.Text = true
		found.addShapes(c)
		found.addWords(c)
		return nil
	})
	return found, err
}

// note sets a field of ServerKeys to the line of an offset, unless it is set.
func (c *Chunk) note(line *int, at int) {
	if *line == 0 {
		*line = c.lineAt(at)
	}
}

func (k *ServerKeys) addShapes(c *Chunk) {
	for _, h := range ownRules().Match(c) {
		switch {
		case h.Rule.Kind == unsealKeyKind && !isMasked(h.Secret):
			c.note(&k.Key, h.From)
		case h.Rule.Kind == "vault-token" && c.isRootToken(h):
			c.note(&k.RootToken, h.From)
		}
		clear(h.Secret)
	}
}

func (c *Chunk) isRootToken(h Hit) bool {
	if !bytes.HasPrefix(h.Secret, []byte("hv")) { // the shape of namedRootToken
		return true
	}
	random := looksRandom(c.Data[h.To : h.To+run(c.Data, h.To, 24, isBase64URL)])
	return shortTokenAt(c.Data, h.From, "hvs.") || random && c.isCalledRoot(h.From)
}

// isCalledRoot reports whether the name of a token's variable or file says that it is a root token.
func (c *Chunk) isCalledRoot(at int) bool {
	return rootLabel().MatchString(label(c.Data, at)) || strings.Contains(strings.ToLower(path.Base(c.File.Path)), "root")
}

// addWords examines each word that is long enough to be a key or a token.
func (k *ServerKeys) addWords(c *Chunk) {
	b := c.Data
	around := surroundings{Chunk: c}
	for at := 0; at < len(b)-c.tail; at++ {
		if b[at] == '\\' { // The n of an escaped line break is not part of the next word.
			at++
			continue
		}
		n := run(b, at, len(b), isBase64Digit)
		switch {
		case at < c.lead:
		case n >= 43 && k.Key == 0 && around.isKey(at):
			c.note(&k.Key, at)
		case n != 1 || !shortTokenAt(b, at, "s.") || !isUsedAsToken(b, at):
		case c.isCalledRoot(at):
			c.note(&k.RootToken, at)
		default:
			c.note(&k.Token, at)
		}
		at += max(n-1, 0)
	}
}

// isUsedAsToken tells a token with the prefix "s." from a field of a variable in source code.
func isUsedAsToken(b []byte, at int) bool {
	end := at + 2 + run(b, at+2, len(b), isWord)
	isCall := bytes.HasPrefix(b[end:], []byte("("))
	return !isCall && (isAlone(b, at, end) || tokenLabel().MatchString(label(b, at)))
}

// isMasked recognises the output of a command in which somebody has overwritten the key.
func isMasked(line []byte) bool { return bytes.Contains(bytes.ToLower(line), []byte("xxxxxxxx")) }
