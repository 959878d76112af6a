package syslogdevice

import (
	"bytes"
	"hash/maphash"
	"strings"
)

// fragmentSize returns the size at which Vault cuts entries, which depends on the tag in the header.
func fragmentSize(header []byte) int {
	const datagram, framing = 2048, 33
	timeAndTag, _, _ := bytes.Cut(header, []byte("["))
	tag := timeAndTag[bytes.LastIndexByte(timeAndTag, ' ')+1:]
	return datagram - framing - len(tag)
}

// shape is what a fragment has in common with the same part of the entry in another device: all but the salted hashes.
type shape uint64

var shapeSeed = maphash.MakeSeed()

func shapeOf(text []byte) shape {
	const hashLength = 64
	text = bytes.Trim(text, "0123456789abcdef") // A hash can be cut at either end.
	var h maphash.Hash
	h.SetSeed(shapeSeed)
	for word := range bytes.SplitSeq(text, []byte(`"`)) {
		endsInHash := len(word) > hashLength && word[len(word)-hashLength-1] == ':'
		if endsInHash {
			word = word[:len(word)-hashLength]
		}
		h.Write(word)
	}
	return shape(h.Sum64())
}

// position is a place in an entry of JSON. Unlike a decoder's state it can be copied, to try several continuations.
type position struct {
	hasBegun  bool
	depth     int
	isInText  bool
	isEscaped bool
	isInvalid bool
}

func isWholeJSON(text []byte) bool { return position{}.after(text).isComplete() }

func (p position) isComplete() bool { return p.hasBegun && p.depth == 0 && !p.isInvalid }

// after returns the position at the end of a further text.
func (p position) after(text []byte) position {
	const betweenTexts = ":, 0123456789+-.E" + "true" + "false" + "null"
	for _, c := range text {
		switch {
		case p.isInvalid:
			return p
		case p.isEscaped:
			p.isEscaped = false
		case p.isInText:
			p.isEscaped = c == '\\'
			p.isInText = c != '"'
		case p.depth == 0:
			p.isInvalid = p.hasBegun || c != '{'
			p.hasBegun = true
			p.depth++
		case c == '"':
			p.isInText = true
		case c == '{' || c == '[':
			p.depth++
		case c == '}' || c == ']':
			p.depth--
		default:
			p.isInvalid = strings.IndexByte(betweenTexts, c) < 0
		}
	}
	return p
}
