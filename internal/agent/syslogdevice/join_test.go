package syslogdevice

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const vaultsFragment = 2004 // with the tag vault-audit

// longEntry has hashes of the real length, and as many bytes as asked for, without its newline.
func longEntry(number, size int, salt string) string {
	hash := sha256.Sum256(fmt.Append(nil, number, salt))
	head := fmt.Sprintf(`{"auth":{"client_token":"hmac-sha256:%x"},"request":{"id":"00000000-0000-0000-0000-%012d","path":"`, hash, number)
	tail := fmt.Sprintf(`"},"response":{"auth":{"accessor":"hmac-sha256:%x"}},"time":"14:00:00.%09dZ","type":"response"}`, hash, number)
	return head + strings.Repeat("x", size-len(head)-len(tail)) + tail + "\n"
}

// cut returns the texts of the datagrams in which Vault 2.2.2 sends an entry.
func cut(entry string) (texts []string) {
	for text := range slices.Chunk([]byte(entry), vaultsFragment) {
		texts = append(texts, strings.TrimSuffix(string(text), "\n")+"\n")
	}
	return texts
}

func (m *machine) sendAll(texts ...string) {
	for _, text := range texts {
		must.NoError(m.t, m.send(text))
		must.Get(m.receive(m.now))
	}
}

// copies collects the entries that the journal would get.
func (m *machine) copies() *[]string {
	var entries []string
	m.Copy = func(datagram []byte) {
		_, text := split(datagram)
		entries = append(entries, string(text)+"\n")
	}
	return &entries
}

// The sizes move the cut through each byte of the entry's end: a hash, the start of an object, and the newline.
func TestEntryIsJoinedWhereverItIsCut(t *testing.T) {
	for name, fileWorks := range map[string]bool{"with the file": true, "without the file": false} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			copies := m.copies()
			var sent []string
			for size := vaultsFragment - 2; size < vaultsFragment+200; size++ {
				if fileWorks {
					m.write(longEntry(size, size, "file"))
				}
				sent = append(sent, longEntry(size, size, "a"))
				m.sendAll(cut(longEntry(size, size, "a"))...)
			}
			m.pass(3 * grace)
			if !slices.Equal(*copies, sent) {
				t.Errorf("the journal gets %d lines that are not the %d entries", len(*copies), len(sent))
			}
			if fileWorks {
				sent = nil
			}
			m.requireKept(strings.Join(sent, ""))
		})
	}
}

func TestFileShowsWhichFragmentsBelongTogether(t *testing.T) {
	m := newMachine(t)
	copies := m.copies()
	first, second, missed := longEntry(1, 2500, "a"), longEntry(2, 2500, "a"), longEntry(3, 2500, "a")
	// Each end would continue each beginning.
	m.sendAll(cut(missed)[0], cut(first)[0], cut(second)[0], cut(second)[1], cut(first)[1], cut(missed)[1])
	m.write(longEntry(1, 2500, "file") + longEntry(2, 2500, "file"))
	m.pass(3 * grace)
	if want := []string{first, second, missed}; !slices.Equal(*copies, want) {
		t.Errorf("the journal gets %q", *copies)
	}
	m.requireKept(missed)
}

func TestSyntaxJoinsConcurrentEntriesThatTheFileLacks(t *testing.T) {
	m := newMachine(t)
	huge, inHash, short := longEntry(1, 5000, "a"), longEntry(2, vaultsFragment+80, "a"), entry(3, "request", "a")
	m.sendAll(cut(huge)[0], cut(inHash)[0], short, cut(inHash)[1])
	m.pass(grace / 2)
	m.sendAll(cut(huge)[1:]...)
	m.pass(3 * grace)
	m.requireKept(short + inHash + huge)
}

func TestHugeEntryIsKeptOnlyIfTheFileLacksIt(t *testing.T) {
	m := newMachine(t)
	m.write(longEntry(1, logs.MaxLine+1, "file"))
	for texts := range slices.Chunk(cut(longEntry(1, logs.MaxLine+1, "a")), 200) {
		m.sendAll(texts...)
		m.pass(grace / 2)
	}
	m.pass(3 * grace)
	missed := longEntry(2, logs.MaxLine+1, "a")
	m.sendAll(cut(missed)...)
	m.pass(3 * grace)
	if m.kept.String() != missed {
		t.Errorf("kept %d bytes in place of the second entry's %d", m.kept.Len(), len(missed))
	}
}

func TestUnfinishedEntryIsDropped(t *testing.T) {
	m := newMachine(t)
	m.sendAll(cut(longEntry(1, 2500, "a"))[0])
	m.pass(3 * grace)
	m.sendAll(cut(longEntry(2, 2500, "a"))...)
	m.pass(3 * grace)
	m.requireKept(longEntry(2, 2500, "a"))
}

func TestEntriesOfAnotherFormatAreJoinedInOrder(t *testing.T) {
	m := newMachine(t)
	long := `<json:object name="request">` + strings.Repeat("x", 5000) + "</json:object>\n"
	short := `<json:object name="request"/>` + "\n"
	m.sendAll(cut(long)...)
	m.sendAll(short)
	m.pass(3 * grace)
	m.requireKept(long + short)
}

// Whatever a client puts into a request, the entry is kept as the server has written it.
func FuzzJoin(f *testing.F) {
	f.Add(`"}]: {"auth":\`, uint16(1990))
	f.Fuzz(func(t *testing.T, path string, padding uint16) {
		want := fmt.Sprintf(`{"request":{"id":"%s","path":%+q},"type":"request"}`+"\n", strings.Repeat("x", int(padding)), path)
		var got string
		j := joiner{emit: func(_, entry []byte, _ time.Time) { got += string(entry) + "\n" }}
		now := time.Now()
		for _, text := range cut(want) {
			j.receive([]byte("<38>Jan  5 14:00:00 vault-audit[7]: "+text), now)
		}
		j.settle(now)
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
