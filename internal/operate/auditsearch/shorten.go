package auditsearch

// maxValue is the size above which a shortened entry loses a value. A path that is cut there still matches.
const maxValue = 2 << 20

// shortener reduces an entry that is too long for the memory, while it is read. It keeps the members of the entry and of its
// objects, such as "request". Of their values, it cuts a long string, and replaces a long object or array.
//
// A decoder cannot do that, because it holds each string in memory. The result is parsed like any line, so this checks nothing.
type shortener struct {
	kept []byte

	depth      int // of objects and arrays
	valueStart int // in kept, of the current value at valueDepth
	skipsValue bool

	inString    bool
	stringStart int  // in kept
	skipsString bool // the rest of it

	followsBackslash bool
	hexDigits        int // that an escape still lacks
}

// valueDepth is that within an object such as the data of a request.
const valueDepth = 3

func (s *shortener) write(text []byte) {
	for _, c := range text {
		if s.inString {
			s.addToString(c)
		} else {
			s.addOutsideString(c)
		}
	}
}

func (s *shortener) addToString(c byte) {
	switch {
	case s.followsBackslash:
		s.followsBackslash = false
		if c == 'u' {
			s.hexDigits = 4
		}
	case c == '"':
		s.inString = false
		s.skipsString = false
		s.hexDigits = 0
	case s.hexDigits > 0:
		s.hexDigits--
	default: // The string can end before this byte.
		s.followsBackslash = c == '\\'
		s.skipsString = len(s.kept)-s.stringStart > maxValue
	}
	s.keep(c)
}

func (s *shortener) addOutsideString(c byte) {
	switch c {
	case '"':
		s.inString = true
		s.stringStart = len(s.kept)
	case '{', '[':
		s.depth++
		if s.depth == valueDepth {
			s.valueStart = len(s.kept)
		}
	case '}', ']':
		s.depth--
		if s.depth < valueDepth && s.skipsValue {
			s.skipsValue = false
			return
		}
	}
	s.keep(c)
}

func (s *shortener) keep(c byte) {
	isFull := len(s.kept) > maxLine // The result is then no entry.
	if s.skipsValue || s.skipsString || isFull {
		return
	}
	s.kept = append(s.kept, c)
	if s.depth < valueDepth || len(s.kept)-s.valueStart <= maxValue {
		return
	}
	s.skipsValue = true
	replacement := `{"shortened":true}`
	if s.kept[s.valueStart] == '[' {
		replacement = `[]`
	}
	s.kept = append(s.kept[:s.valueStart], replacement...)
}
