package diagnose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Entry is an entry of the journal.
type Entry struct {
	Time       time.Time `json:"time"`
	Boot       string    `json:"boot"`
	Unit       string    `json:"unit,omitempty"`
	Identifier string    `json:"identifier,omitempty"` // the program's name
	PID        int       `json:"pid,omitempty"`
	Priority   int       `json:"priority"`
	Message    string    `json:"message"`
}

// Line formats the entry as journalctl does, with the time in UTC. It escapes what a terminal would interpret. host may
// be empty.
func (e Entry) Line(host string) string {
	source := strings.TrimSpace(host + " " + cmp.Or(e.Identifier, e.Unit, "unknown"))
	if e.PID != 0 {
		source += fmt.Sprintf("[%d]", e.PID)
	}
	lines := strings.Split(strings.TrimRight(e.Message, "\n"), "\n")
	for i, line := range lines {
		lines[i] = page.Printable(strings.ReplaceAll(line, "\t", "    "))
	}
	return fmt.Sprintf("%s %s: %s",
		e.Time.UTC().Format("2006-01-02T15:04:05.000Z"), page.Printable(source), strings.Join(lines, "\n    "))
}

// record is a line of journalctl's JSON. Only journald can set the fields that begin with an underscore.
type record struct {
	Time       field `json:"__REALTIME_TIMESTAMP"`
	Boot       field `json:"_BOOT_ID"`
	Unit       field `json:"_SYSTEMD_UNIT"`
	PID        field `json:"_PID"`
	Transport  field `json:"_TRANSPORT"`
	Stream     field `json:"_STREAM_ID"`
	LineBreak  field `json:"_LINE_BREAK"`
	Identifier field `json:"SYSLOG_IDENTIFIER"`
	Priority   field `json:"PRIORITY"`
	Message    field `json:"MESSAGE"`
}

// recordFields are the fields of a record that journalctl does not always print.
const recordFields = "_SYSTEMD_UNIT,_PID,_TRANSPORT,_STREAM_ID,_LINE_BREAK,SYSLOG_IDENTIFIER,PRIORITY,MESSAGE"

// field is a value in journalctl's JSON: a string, the bytes of a value that is not printable, or a list of those if
// the entry repeats the field. Of a list, it keeps the first value.
type field string

func (f *field) UnmarshalJSON(raw []byte) error {
	if json.Unmarshal(raw, (*string)(f)) == nil {
		return nil
	}
	var bytes []byte
	if json.Unmarshal(raw, &bytes) == nil {
		*f = field(bytes)
		return nil
	}
	var repeated []json.RawMessage
	if err := json.Unmarshal(raw, &repeated); err != nil || len(repeated) == 0 || repeated[0][0] != '"' {
		*f = ""
		return nil
	}
	return json.Unmarshal(repeated[0], (*string)(f))
}

// maxMessage is a little more than journald's limit for a line of standard output.
const maxMessage = 64 << 10

func (r record) entry() Entry {
	micros, _ := strconv.ParseInt(string(r.Time), 10, 64)
	pid, _ := strconv.Atoi(string(r.PID))
	priority, err := strconv.Atoi(string(r.Priority))
	if err != nil {
		priority = 6
	}
	clip := func(text string, limit int) string {
		if len(text) > limit {
			text = text[:limit] + "…"
		}
		return strings.ToValidUTF8(text, "\uFFFD")
	}
	return Entry{
		Time: time.UnixMicro(min(max(micros, 0), 1<<57)).UTC(), Boot: clip(string(r.Boot), 64), Unit: clip(string(r.Unit), 256),
		Identifier: clip(string(r.Identifier), 256), PID: pid, Priority: priority,
		Message: clip(secrets.RedactMessage(string(r.Message)), maxMessage),
	}
}

// isAboutAbsentCredential reports whether systemd has noted that a unit starts without an optional credential. It does
// so for about forty of them at each renewal. hostcheck itself names a credential that node.hcl needs.
func (r record) isAboutAbsentCredential() bool {
	message := string(r.Message)
	return strings.HasPrefix(message, "Couldn't read inherited credential '") &&
		strings.HasSuffix(message, "', skipping: No such file or directory")
}

// auditFilter recognizes audit entries. The server sends them by syslog, and [withoutSyslog] already leaves those out.
// But an administrator of the server can also add a device that writes to standard output, among the server's own log.
type auditFilter struct {
	// split is the stream whose last line journald has cut at its limit, so that the next entry continues it.
	split map[field]bool
}

func (f *auditFilter) hides(r record) bool {
	continued := f.split[r.Stream]
	delete(f.split, r.Stream)
	// The first part of a long entry may lack the marks, so no part of a long line is shown.
	if r.LineBreak == "line-max" {
		if f.split == nil {
			f.split = map[field]bool{}
		}
		f.split[r.Stream] = true
		return true
	}
	if continued || strings.HasSuffix(string(r.Identifier), "-audit") && r.Transport == "syslog" {
		return true
	}
	for _, mark := range []string{`"type":"request"`, `"type":"response"`, "hmac-sha256:", "<json:", "</json:"} {
		if strings.Contains(string(r.Message), mark) {
			return true
		}
	}
	return false
}
