package diagnose

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

const (
	earlierBoot = "11111111111111111111111111111111"
	lastBoot    = "22222222222222222222222222222222"
)

// testJournal is a real journal, which systemd-journal-remote writes with the fields that journald would set.
type testJournal struct {
	Journal
	t       testing.TB
	start   time.Time
	written int
}

func newJournal(t testing.TB) *testJournal {
	return &testJournal{Journal: Journal{Directory: t.TempDir()}, t: t, start: time.Now().Add(-time.Hour).Truncate(time.Second)}
}

type line struct {
	boot, message string
	fields        []string
}

func of(unit, transport, message string, more ...string) line {
	fields := []string{"_SYSTEMD_UNIT=" + unit, "_TRANSPORT=" + transport, "_UID=900", "_PID=7", "PRIORITY=6"}
	return line{lastBoot, message, append(fields, more...)}
}

// add writes entries that are one minute apart.
func (j *testJournal) add(lines ...line) {
	j.t.Helper()
	var export bytes.Buffer
	for _, l := range lines {
		j.written++
		at := time.Duration(j.written) * time.Minute
		fmt.Fprintf(&export, "__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%s\n%s\nMESSAGE\n",
			j.start.Add(at).UnixMicro(), at.Microseconds(), l.boot, strings.Join(l.fields, "\n"))
		export.Write(binary.LittleEndian.AppendUint64(nil, uint64(len(l.message))))
		export.WriteString(l.message + "\n\n")
	}
	c := exec.Command("/lib/systemd/systemd-journal-remote", "--output", filepath.Join(j.Directory, "system.journal"), "-")
	c.Stdin = &export
	if out, err := c.CombinedOutput(); err != nil {
		j.t.Fatalf("systemd-journal-remote: %v: %s", err, out)
	}
}

func (j *testJournal) messages(q Query) (got []string) {
	j.t.Helper()
	err := j.Read(j.t.Context(), q, func(e Entry) error {
		got = append(got, e.Message)
		return nil
	})
	if err != nil {
		j.t.Fatalf("%+v: %v", q, err)
	}
	return got
}

func TestLogsSelectByUnitBootTimeAndPriority(t *testing.T) {
	j := newJournal(t)
	old := of("vault.service", "stdout", "before the reboot")
	old.boot = earlierBoot
	j.add(old,
		line{lastBoot, "kernel", []string{"_TRANSPORT=kernel", "PRIORITY=3"}},
		of("hostcheck-gate.service", "stdout", "gate"),
		line{lastBoot, "started", []string{"_TRANSPORT=journal", "_PID=1", "_UID=0", "UNIT=vault.service", "PRIORITY=6"}},
		of("vault.service", "stdout", "unsealed"),
		of("chrony.service", "syslog", "clock"),
	)
	at := func(minute int) string { return j.start.Add(time.Duration(minute) * time.Minute).Format(time.RFC3339) }
	for _, c := range []struct {
		q    Query
		want []string
	}{
		{Query{}, []string{"kernel", "gate", "started", "unsealed", "clock"}},
		{Query{Units: []string{"vault"}}, []string{"started", "unsealed"}},
		{Query{Units: []string{"hostcheck*", "chrony"}}, []string{"gate", "clock"}},
		{Query{Units: []string{"vault"}, Boot: AllBoots}, []string{"before the reboot", "started", "unsealed"}},
		{Query{Boot: "-1"}, []string{"before the reboot"}},
		{Query{Boot: "11111111-1111-1111-1111-111111111111"}, []string{"before the reboot"}},
		{Query{Kernel: true}, []string{"kernel"}},
		{Query{Priority: "err"}, []string{"kernel"}},
		{Query{Lines: 2}, []string{"unsealed", "clock"}},
		{Query{Since: at(3), Until: at(5)}, []string{"gate", "started", "unsealed"}},
		{Query{Since: at(3), Until: at(5), Lines: 2}, []string{"started", "unsealed"}},
		{Query{Since: "55m30s"}, []string{"unsealed", "clock"}},
		{Query{Since: "1m"}, nil},
	} {
		if diff := cmp.Diff(c.want, j.messages(c.q)); diff != "" {
			t.Errorf("%+v\n%s", c.q, diff)
		}
	}
	err := j.Read(t.Context(), Query{Boot: "-9"}, func(Entry) error { return nil })
	if err == nil || !strings.Contains(hints.Render(err), "boot") {
		t.Errorf("a boot that is not in the journal: %v", err)
	}
}

func TestLogsContainNoAuditEntriesAndNoSecrets(t *testing.T) {
	const audit = `{"auth":{"display_name":"private"},"request":{"path":"secret/private"},"type":"response"}`
	const token = "hvs.CAESIJx7Qm2Zk9Lp4Rt8Vw1Yb3Nd5Fg6Hj0Ac"
	j := newJournal(t)
	j.add(
		of("vault.service", "syslog", audit, "SYSLOG_IDENTIFIER=vault-audit"),
		of("vault.service", "syslog", "private, under another tag", "SYSLOG_IDENTIFIER=other"),
		line{lastBoot, "private, after its sender has exited", []string{"_TRANSPORT=syslog", "_UID=900"}},
		of("vault.service", "stdout", audit, "_STREAM_ID=a"),
		of("vault.service", "stdout", `{"auth":"private`, "_STREAM_ID=a", "_LINE_BREAK=line-max"),
		of("hostcheck.service", "stdout", "cannot read the secret: permission denied", "_STREAM_ID=b"),
		of("vault.service", "stdout", `private"}`, "_STREAM_ID=a"),
		of("vault.service", "stdout", "revoke "+token+" password=private https://user:private@db", "_STREAM_ID=a"),
		line{lastBoot, "Command line: systemd.set_credential=strongroom.tls.key:private", []string{"_TRANSPORT=kernel"}},
	)
	for _, q := range []Query{{}, {Units: []string{"vault", "hostcheck"}}, {Units: []string{"*"}, Boot: AllBoots}} {
		got := j.messages(q)
		if all := strings.Join(got, "\n"); strings.Contains(all, "private") || strings.Contains(all, token) ||
			!slices.Contains(got, "cannot read the secret: permission denied") || !strings.Contains(all, "revoke hvs.") {
			t.Errorf("%+v:\n%s", q, all)
		}
	}
}

func TestLogsSurviveOddEntries(t *testing.T) {
	j := newJournal(t)
	j.add(
		of("a.service", "journal", "\x1b[2Jred\xff\nsecond line"),
		of("a.service", "journal", strings.Repeat("x", 2*maxRecord)),
		of("a.service", "journal", "twice", "SYSLOG_IDENTIFIER=one", "SYSLOG_IDENTIFIER=two"),
	)
	var got []string
	if err := j.Read(t.Context(), Query{}, func(e Entry) error {
		_, text, _ := strings.Cut(e.Line(""), " ")
		got = append(got, text)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if len(got) != 3 || strings.Contains(got[0], "\x1b") || !strings.HasSuffix(got[0], "\n    second line") ||
		!strings.Contains(got[1], "too large") || got[2] != "one[7]: twice" {
		t.Errorf("got %.200q", got)
	}
}

func TestFollowingShowsNewEntriesUntilTheClientGoesAway(t *testing.T) {
	j := newJournal(t)
	j.add(of("vault.service", "stdout", "first"), of("vault.service", "stdout", "second"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var got []string
	err := j.Read(ctx, Query{Follow: true, Lines: 1}, func(e Entry) error {
		if got = append(got, e.Message); len(got) == 1 {
			j.add(of("vault.service", "syslog", "audit"), of("vault.service", "stdout", "third"))
		} else {
			cancel()
		}
		return nil
	})
	if !errors.Is(err, context.Canceled) || !slices.Equal(got, []string{"second", "third"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestInvalidQueriesAreRefusedWithAHint(t *testing.T) {
	for _, q := range []Query{
		{Units: []string{"--file=/etc/shadow"}}, {Units: []string{"/usr/bin/vault"}}, {Units: []string{"a b"}}, {Units: []string{""}},
		{Units: make([]string, maxUnits+1)}, {Kernel: true, Units: []string{"vault"}}, {Boot: "1"}, {Boot: "last"},
		{Since: "yesterday"}, {Since: "1h", Until: "2h"}, {Priority: "loud"}, {Lines: -1}, {Lines: maxLines + 1},
		{Follow: true, Until: "1m"}, {Follow: true, Since: "1m", Lines: 1},
	} {
		if err := q.Validate(); err == nil || !strings.Contains(hints.Render(err), "hint:") {
			t.Errorf("%+v: %v", q, err)
		}
	}
}

func FuzzQuery(f *testing.F) {
	f.Add(`{"units":["vault"],"boot":"-1","since":"3d","until":"2036-01-01","priority":"err","lines":5}`)
	allowed := []string{"--unit", "--boot", "--since", "--until", "--priority", "--follow"}
	f.Fuzz(func(t *testing.T, text string) {
		var q Query
		_ = json.Unmarshal([]byte(text), &q)
		args, _ := q.arguments(time.Unix(2e9, 0))
		for _, arg := range args {
			if option, value, _ := strings.Cut(arg, "="); !slices.Contains(allowed, option) || strings.ContainsAny(value, "/=\x00 ") {
				t.Errorf("argument %q", arg)
			}
		}
	})
}

const sampleRecord = `{"__REALTIME_TIMESTAMP":"1790000000000000","_PID":"7","_SYSTEMD_UNIT":"vault.service",` +
	`"MESSAGE":"2026-09-21T14:13:20.000Z [INFO]  core: vault is unsealed"}` + "\n"

func FuzzJournalOutput(f *testing.F) {
	f.Add(sampleRecord + `{"MESSAGE":[27,255],"SYSLOG_IDENTIFIER":["a",null]}` + "\n")
	f.Fuzz(func(t *testing.T, output string) {
		err := decode(strings.NewReader(output), func(e Entry) error {
			if strings.ContainsAny(e.Line(""), "\x1b\r\x00") {
				t.Errorf("%q is not printable", e.Line(""))
			}
			_, err := json.Marshal(e)
			return err
		})
		if err != nil {
			t.Error(err)
		}
	})
}

func BenchmarkJournalOutput(b *testing.B) {
	benchtest.Growth(b, "filter %d entries of the journal", 1000, func(b *testing.B, size int) func() {
		output := strings.Repeat(sampleRecord, size)
		return func() {
			if err := decode(strings.NewReader(output), func(Entry) error { return nil }); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func TestAbsentOptionalCredentialsAreLeftOut(t *testing.T) {
	const denied = "Couldn't read inherited credential 'strongroom.tls.key', skipping: Permission denied"
	j := newJournal(t)
	j.add(of("hostcheck-renew.service", "journal", "Couldn't read inherited credential 'strongroom.proxy', skipping: No such file or directory"),
		of("hostcheck-renew.service", "journal", denied))
	if diff := cmp.Diff([]string{denied}, j.messages(Query{Boot: "all"})); diff != "" {
		t.Error(diff)
	}
}
