package syslogdevice

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// entry has the order of Vault's fields. The salt stands for a device's hashes.
func entry(number int, kind, salt string) string {
	return fmt.Sprintf(`{"auth":{"entity_id":"%[1]s","metadata":{"id":"%[1]s"}},"request":{"client_id":"%[1]s","data":{"id":"hmac-sha256:%[2]s"},`+
		`"id":"00000000-0000-0000-0000-%012[3]d","namespace":{"id":"root"}},"type":"%[4]s"}`+"\n", uuid.Max, salt, number, kind)
}

// machine has a device whose time the test advances.
type machine struct {
	*Device
	t      *testing.T
	now    time.Time
	server net.Conn
	kept   bytes.Buffer
	isFull bool // Keep fails
}

func listen(t *testing.T, path string) *net.UnixConn {
	socket := must.Get(net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"}))
	t.Cleanup(func() { socket.Close() })
	return socket
}

func newMachine(t *testing.T) *machine {
	directory := t.TempDir()
	held := must.Get(listen(t, directory+"/log").File())
	m := &machine{t: t, now: time.Now(), server: must.Get(net.Dial("unixgram", directory+"/log"))}
	m.Device = &Device{Socket: int(held.Fd()), File: filepath.Join(directory, logs.AuditFile), Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
	m.Keep = func(lines []byte) (int, error) {
		if m.isFull {
			return 0, errors.New("no room")
		}
		return m.kept.Write(lines)
	}
	must.NoError(t, m.begin())
	t.Cleanup(func() { must.NoError(t, errors.Join(held.Close(), m.server.Close())) })
	return m
}

func (m *machine) send(entry string) error {
	_, err := fmt.Fprint(m.server, "<38>Jan  5 14:00:00 vault-audit[7]: ", entry)
	return err
}

func (m *machine) write(text string) {
	file := must.Get(os.OpenFile(m.File, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600))
	must.Get(file.WriteString(text))
	must.NoError(m.t, file.Close())
}

func (m *machine) pass(d time.Duration) {
	for end := m.now.Add(d); m.now.Before(end); {
		m.now = m.now.Add(compareInterval)
		must.Get(m.receive(m.now))
		must.NoError(m.t, m.work(m.now))
	}
}

func (m *machine) requireKept(want string) {
	m.t.Helper()
	if got := m.kept.String(); got != want {
		m.t.Errorf("kept:\n%swant:\n%s", got, want)
	}
}

func TestKeepsOnlyWhatTheFileLacks(t *testing.T) {
	m := newMachine(t)
	m.write(entry(1, "request", "file"))
	m.pass(grace / 2)
	for _, e := range []string{entry(1, "request", "a"), entry(1, "response", "a"), entry(2, "request", "a"), entry(3, "request", "a")} {
		must.NoError(t, m.send(e))
	}
	must.NoError(t, m.send(`{"request":{"operation":"update","path":"sys/audit/test"},"type":"request"}`))
	m.pass(grace / 2)
	must.NoError(t, os.Rename(m.File, m.File+".1"))
	m.write(entry(3, "request", "file"))
	m.pass(2 * grace)
	m.requireKept(entry(1, "response", "a") + entry(2, "request", "a"))
}

func TestEntryThatContinuesATornLineIsKept(t *testing.T) {
	m := newMachine(t)
	m.write(entry(1, "request", "file")[:20])
	must.NoError(t, m.send(entry(1, "request", "a")))
	m.pass(grace / 2)
	m.write(entry(2, "request", "file"))
	must.NoError(t, m.send(entry(2, "request", "a")))
	m.pass(2 * grace)
	m.requireKept(entry(1, "request", "a") + entry(2, "request", "a"))
}

func TestUnreadableFileLacksEverything(t *testing.T) {
	m := newMachine(t)
	must.NoError(t, os.Mkdir(m.File, 0o700))
	must.NoError(t, m.send(entry(1, "request", "a")))
	m.pass(2 * grace)
	m.requireKept(entry(1, "request", "a"))
}

func TestRefusesEntriesWhileItCannotKeepThem(t *testing.T) {
	m := newMachine(t)
	m.isFull = true
	must.NoError(t, m.send(entry(1, "request", "a")))
	m.pass(time.Minute)
	if m.send(entry(2, "request", "a")) == nil {
		t.Error("the server takes an entry for recorded")
	}
	m.isFull = false
	m.pass(retryInterval)
	must.NoError(t, m.send(entry(3, "request", "a")))
	m.pass(2 * grace)
	m.requireKept(entry(1, "request", "a") + entry(3, "request", "a"))
}

func TestNewRunKeepsWhatWaitedBehindARefusal(t *testing.T) {
	m := newMachine(t)
	must.NoError(t, m.send(entry(1, "request", "a")))
	must.NoError(t, m.socket.refuse())
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	must.NoError(t, m.Run(ended))
	m.requireKept(entry(1, "request", "a"))

	m.isFull = true
	must.NoError(t, m.send(entry(2, "request", "a")))
	if err := m.Run(ended); err == nil || !strings.Contains(err.Error(), "1 audit entries are lost") {
		t.Errorf("the loss is reported as %v", err)
	}
}

func TestKeyIsTheSameInEachFormat(t *testing.T) {
	const id = "00000000-0000-0000-0000-000000000007"
	want := key{request: uuid.MustParse(id), isResponse: true}
	for name, text := range map[string]string{
		"Vault":   entry(7, "response", "a"),
		"OpenBao": `{"time":"2027-01-05T14:00:00Z","type":"response","auth":{"token_type":"default"},"request":{"id":"` + id + `"},"response":{}}`,
		"jsonx":   `<json:object name="request"><json:string name="id">` + id + `</json:string></json:object><json:string name="type">response</json:string>`,
	} {
		if got := keyOf([]byte(text)); got != want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func FuzzKeyOf(f *testing.F) {
	f.Add([]byte("<38>vault-audit[7]: " + entry(1, "request", "a")))
	f.Fuzz(func(t *testing.T, datagram []byte) {
		_, text := split(datagram)
		k := keyOf(text)
		if k.request != uuid.Nil && !bytes.Contains(bytes.ToLower(datagram), []byte(k.request.String())) {
			t.Errorf("%q does not contain %s", datagram, k.request)
		}
	})
}

func TestJournalGetsTheEntriesThatWaitedForIt(t *testing.T) {
	path := t.TempDir() + "/log"
	journal := NewJournal(path, slog.New(slog.NewTextHandler(t.Output(), nil)))
	datagram := []byte("one")
	journal.Send(datagram)
	journal.Send(make([]byte, maxQueued/2)) // No socket takes this one.
	copy(datagram, "two")
	journal.Send(datagram)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		journal.Run(ctx)
		close(ended)
	}()
	journald := listen(t, path)
	cancel()
	<-ended
	must.NoError(t, journald.SetReadDeadline(time.Now().Add(time.Minute)))
	for _, want := range []string{"one", "two"} {
		if n := must.Get(journald.Read(datagram)); string(datagram[:n]) != want {
			t.Errorf("journald got %q in place of %q", datagram[:n], want)
		}
	}
}
