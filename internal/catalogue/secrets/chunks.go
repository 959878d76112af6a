package secrets

import (
	"bytes"
	"errors"
	"io"
	"sync"
)

// Limits of the range around a keyword. A PEM private key of RSA with 16384 bits is 13 KiB long.
const (
	MostBefore = 4 << 10
	MostAfter  = 16 << 10
)

// File is what rules know about the file of a chunk.
type File struct {
	Path string
	Text bool // it has no zero byte in its first 8000 bytes, which is also how Git decides
}

// Chunk is a part of a file. It overlaps with its neighbours, so that a secret at a boundary is whole in one of them.
type Chunk struct {
	File *File
	Data []byte
	At   int64 // offset of the data in the file

	lines int // before the data
	// Keywords in Data[lead:len(Data)-tail] belong to this chunk, and the others to its neighbours.
	lead, tail int
	buffer     *[]byte
}

// First reports whether the file begins with the chunk.
func (c *Chunk) First() bool { return c.At == 0 }

// Last reports whether the file ends with the chunk.
func (c *Chunk) Last() bool { return c.tail == 0 }

// lineAt returns the number of the line at an offset of the data.
func (c *Chunk) lineAt(at int) int { return c.lines + bytes.Count(c.Data[:at], []byte("\n")) + 1 }

// Buffers are the memory of chunks, which is used again.
type Buffers struct {
	Size int // of a chunk; well above MostBefore+MostAfter
	pool sync.Pool
}

func (b *Buffers) get() *[]byte {
	if buffer, ok := b.pool.Get().(*[]byte); ok {
		return buffer
	}
	buffer := make([]byte, b.Size)
	return &buffer
}

// Release wipes a chunk and takes its memory back.
func (b *Buffers) Release(c *Chunk) {
	clear(c.Data)
	b.pool.Put(c.buffer)
}

// Cut reads a file to its end and returns its size. It passes each chunk to a function, which must see to its Release.
// An empty file has no chunks.
func (b *Buffers) Cut(path string, content io.Reader, each func(*Chunk) error) (int64, error) {
	const overlap = MostBefore + MostAfter
	var total int64
	file, buffer := &File{Path: path}, b.get()
	for lines, kept := 0, 0; ; {
		n, err := io.ReadFull(content, (*buffer)[kept:])
		total += int64(n)
		c := &Chunk{File: file, Data: (*buffer)[:kept+n], At: total - int64(kept+n), lines: lines, buffer: buffer}
		end := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !end {
			b.Release(c)
			return total, err
		}
		if total == 0 {
			b.Release(c)
			return 0, nil
		}
		if c.First() {
			file.Text = bytes.IndexByte(c.Data[:min(len(c.Data), 8000)], 0) < 0
		} else {
			c.lead = MostBefore
		}
		if !end {
			c.tail, buffer = MostAfter, b.get()
			kept = copy(*buffer, c.Data[len(c.Data)-overlap:])
			lines += bytes.Count(c.Data[:len(c.Data)-overlap], []byte("\n"))
		}
		if err := each(c); err != nil || end {
			return total, err
		}
	}
}
