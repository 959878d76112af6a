package keysearch

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// read searches up to so many bytes of a file. It returns their number, and whether the file may contain more text.
func (s *search) read(p string, most int64) (n int64, more bool) {
	file, err := s.files.Open(p)
	if err != nil {
		s.noteGap(p, err)
		return 0, false
	}
	defer file.Close()
	text, err := textOf(p, interruptible{s.isLate, file})
	limited := &io.LimitedReader{R: text, N: most}
	var keys secrets.ServerKeys
	if err == nil {
		keys, err = secrets.FindServerKeys(p, limited)
	}
	s.noteKeys(p, keys)
	if errors.Is(err, errTime) {
		return most - limited.N, true
	}
	s.noteGap(p, err)
	return most - limited.N, limited.N == 0
}

func (s *search) noteKeys(p string, keys secrets.ServerKeys) {
	if keys == (secrets.ServerKeys{}) {
		return
	}
	s.Files = slices.DeleteFunc(s.Files, func(f File) bool { return f.Path == p }) // from its beginning
	s.Files = append(s.Files, File{p, keys})
}

type interruptible struct {
	isLate func() bool
	io.Reader
}

func (r interruptible) Read(b []byte) (int, error) {
	if r.isLate() {
		return 0, errTime
	}
	return r.Reader.Read(b)
}

// sniffed is how many bytes decide about the type of a file.
const sniffed = 512

// textOf returns what is worth searching in a file: nothing of a program or a database, and the content of gzip.
func textOf(p string, file io.Reader) (io.Reader, error) {
	content := bufio.NewReaderSize(file, sniffed)
	head, err := content.Peek(sniffed)
	if bytes.HasPrefix(head, []byte("\x1f\x8b\x08")) {
		var unpacked *gzip.Reader
		unpacked, err = gzip.NewReader(content)
		if err != nil {
			return nil, err
		}
		content = bufio.NewReaderSize(unpacked, sniffed)
		head, err = content.Peek(sniffed)
	}
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, err
	}
	if !containsText(p, head) {
		return strings.NewReader(""), nil
	}
	return content, nil
}

func containsText(p string, head []byte) bool {
	const tarMagicAt = 257
	isTar := bytes.HasPrefix(head[min(tarMagicAt, len(head)):], []byte("ustar"))
	isJournal := bytes.HasPrefix(head, []byte("LPKSHHRH"))
	isSwapOfVim := bytes.HasPrefix(head, []byte("b0VIM"))
	mayHaveHoles := path.Ext(p) == ".log" || secrets.IsHistory(p) // after a truncation or a power cut
	return bytes.IndexByte(head, 0) < 0 || isTar || isJournal || isSwapOfVim || mayHaveHoles
}
