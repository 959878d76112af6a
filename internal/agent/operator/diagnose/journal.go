package diagnose

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// Journal reads a journal with journalctl, which knows every version of its format, and copes with files that are
// rotated while it reads or that a power cut has damaged. It is the only program that hostcheck starts.
type Journal struct {
	Directory string // empty: the journal of this machine
}

const journalctl = "/usr/bin/journalctl"

// LogsResult ends the entries of the operation logs.
type LogsResult struct {
	Entries int `json:"entries"`
}

// Handlers returns the operation logs, whose items are of the type [Entry].
func (j Journal) Handlers() worker.Handlers {
	logs := func(ctx context.Context, call *worker.Call, q Query) (result LogsResult, err error) {
		err = j.Read(ctx, q, func(e Entry) error {
			result.Entries++
			return call.Item(e)
		})
		return result, err
	}
	return worker.Handlers{operator.Logs: worker.Handle(logs)}
}

// withoutSyslog matches every entry but those that an unprivileged service other than chrony sent by syslog, as the
// server does with its audit entries. journalctl finds matches in an index, so millions of audit entries cost little.
var withoutSyslog = []string{
	"_TRANSPORT=stdout", "_TRANSPORT=journal", "_TRANSPORT=kernel", "_TRANSPORT=driver", "_TRANSPORT=audit",
	"+", "_TRANSPORT=syslog", "_UID=0",
	"+", "_SYSTEMD_UNIT=chrony.service", "_SYSTEMD_UNIT=chronyd.service",
}

// Read passes the entries that a query selects to handle, from the oldest. Secrets in them are redacted, and audit
// entries are left out.
func (j Journal) Read(ctx context.Context, q Query, handle func(Entry) error) error {
	selection, err := q.arguments(time.Now())
	if err != nil {
		return err
	}
	args := []string{journalctl, "--no-pager", "--quiet", "--all", "--output=json", "--output-fields=" + recordFields}
	if j.Directory != "" {
		args = append(args, "--directory="+j.Directory)
	}
	matches := withoutSyslog
	if q.Kernel {
		matches = []string{"_TRANSPORT=kernel", "_TRANSPORT=audit"} // the second has the denials of AppArmor
	}
	// Within a period, the meaning of journalctl's --lines depends on its version, so the last entries are kept here.
	keepLast := q.Lines > 0 && (q.Since != "" || q.Until != "")
	lines := "all"
	if q.Lines > 0 && !keepLast {
		lines = strconv.Itoa(q.Lines)
	}
	args = slices.Concat(args, []string{"--lines=" + lines}, selection, matches)
	if !keepLast {
		return run(ctx, args, handle)
	}
	var last []Entry
	err = run(ctx, args, func(e Entry) error {
		last = append(last[max(0, len(last)-q.Lines+1):], e)
		return nil
	})
	for i := 0; i < len(last) && err == nil; i++ {
		err = handle(last[i])
	}
	return err
}

// run runs journalctl until its output ends, handle fails, or the context ends.
func run(ctx context.Context, args []string, handle func(Entry) error) error {
	output, outputEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	defer output.Close()
	defer outputEnd.Close()
	messages, messagesEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	defer messages.Close()
	process, err := os.StartProcess(journalctl, args, &os.ProcAttr{
		Env: []string{"SYSTEMD_COLORS=0", "TZ=UTC"}, Files: []*os.File{nil, outputEnd, messagesEnd},
	})
	outputEnd.Close()
	messagesEnd.Close()
	if err != nil {
		return fmt.Errorf("cannot read the journal: %w", err)
	}
	complaint := make(chan string, 1)
	go func() {
		text, _ := io.ReadAll(io.LimitReader(messages, 2<<10))
		_, _ = io.Copy(io.Discard, messages)
		complaint <- strings.Join(strings.Fields(string(text)), " ")
	}()
	defer context.AfterFunc(ctx, func() { _ = process.Kill() })()
	if err = decode(output, handle); err != nil {
		_ = process.Kill()
	}
	state, waitErr := process.Wait()
	if err = cmp.Or(ctx.Err(), err, waitErr); err != nil || state.Success() {
		return err
	}
	reason := cmp.Or(<-complaint, state.String())
	return hints.With(fmt.Errorf("%w: %s", operator.ErrJournal, reason), "check the boot and the units that you asked for")
}

// maxRecord is the size of the largest line of journalctl that is shown. A byte that is not printable takes four.
const maxRecord = 8 * maxMessage

// decode reads the output of journalctl. A line that is too long or no JSON becomes an entry that says so.
func decode(r io.Reader, handle func(Entry) error) error {
	var filter auditFilter
	var previous record
	lines := bufio.NewReaderSize(r, maxRecord)
	for {
		line, err := lines.ReadSlice('\n')
		var rec record
		valid := !errors.Is(err, bufio.ErrBufferFull) && json.Unmarshal(line, &rec) == nil
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = lines.ReadSlice('\n')
		}
		if errors.Is(err, io.EOF) {
			return nil // journalctl ends each line, so what remains was cut off when it was stopped
		}
		if err != nil {
			return fmt.Errorf("cannot read the journal: %w", err)
		}
		if !valid {
			rec = record{Time: previous.Time, Boot: previous.Boot, Identifier: "hostcheck",
				Message: "An entry is left out here, because it is too large or damaged."}
		}
		previous = rec
		if filter.hides(rec) || rec.isAboutAbsentCredential() {
			continue
		}
		if err := handle(rec.entry()); err != nil {
			return err
		}
	}
}
