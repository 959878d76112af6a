// Package clocktest lets years pass for real Go programs, and never touches this machine's clock.
//
// [Copy] changes a few instructions in a copy of a program, which then adds an offset to each reading of the wall clock. A
// [Clock] keeps that offset in the domain name of a namespace of its own, because every child, sandbox and container
// inherits that name, and can read it without a file. Outside a Clock, the offset is zero.
//
// The monotonic clock, the dates of files, and programs in other languages stay in the present. A program on a Clock takes
// all files for old, so give it no cache or temporary directory that others use.
package clocktest

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// markSize is the number of bytes in the domain name before the offset. An ordinary name is shorter, and zeros follow it.
const markSize = 48

// Clock is the time of the commands that [nstest.Names.CommandLine] starts, and of all their descendants.
type Clock struct {
	nstest.Names
	mark    []byte // tells the namespaces that have inherited this clock from all others
	seconds int64
}

// New returns a clock that shows the present.
func New(t testing.TB) *Clock {
	t.Helper()
	c := &Clock{Names: nstest.NewNames(t), mark: make([]byte, markSize)}
	copy(c.mark, rand.Text())
	c.Do(func() { must.Do(unix.Setdomainname(c.domain())) })
	return c
}

// Now returns what the programs on the clock see.
func (c *Clock) Now() time.Time { return time.Now().Add(time.Duration(c.seconds) * time.Second) }

// Advance has the clock jump by whole seconds, also for the programs that run. It finds a container through an ancestor
// that has stayed in the clock's own namespace.
func (c *Clock) Advance(by time.Duration) {
	c.seconds += int64(by / time.Second)
	for c.spread() { // Meanwhile, a new sandbox may have inherited the earlier time.
	}
}

// spread reports whether it has found a namespace that was behind.
func (c *Clock) spread() (hasChanged bool) {
	c.DoInFamily(func() {
		var names unix.Utsname
		must.Do(unix.Uname(&names))
		isOurs := bytes.HasPrefix(names.Domainname[:], c.mark)
		if isOurs && !bytes.HasPrefix(names.Domainname[:], c.domain()) {
			must.Do(unix.Setdomainname(c.domain()))
			hasChanged = true
		}
	})
	return hasChanged
}

func (c *Clock) domain() []byte {
	return binary.LittleEndian.AppendUint64(slices.Clone(c.mark), uint64(c.seconds))
}
