package objectstore

import "cmp"

// DefaultPart is the size of the parts of a large object. An upload keeps one in memory.
const DefaultPart = 8 << 20

// WriteParts appends p to a part of size bytes (0: 8 MiB). It calls send when the part is full and there is more;
// the last part is left to Commit.
func WriteParts(part *[]byte, size int, p []byte, send func() error) (written int, err error) {
	size, written = cmp.Or(size, DefaultPart), len(p)
	for len(p) > 0 {
		if len(*part) == size {
			if err := send(); err != nil {
				return 0, err
			}
		}
		n := min(size-len(*part), len(p))
		*part = append(*part, p[:n]...)
		p = p[n:]
	}
	return written, nil
}
