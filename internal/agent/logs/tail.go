package logs

// Tail reads the lines that the server appends to the audit file from the first call of Lines on, across rotations.
type Tail struct {
	follow follower
	isOpen bool
}

// NewTail takes the path of the file, which need not exist.
func NewTail(path string) *Tail { return &Tail{follow: follower{path: path}} }

// Lines calls each for every new line, with nil for one that exceeds [MaxLine]. The line is valid during the call.
func (t *Tail) Lines(each func(line []byte)) error {
	if !t.isOpen {
		if err := t.follow.open(nil); err != nil {
			return err
		}
		t.isOpen = true
	}
	return t.follow.lines(each)
}

// Close releases the file.
func (t *Tail) Close() { t.follow.close() }
