package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/operate/auditsearch"
)

// auditHeap makes the garbage collector keep the whole program within 128 MiB.
const auditHeap = 64 << 20

type auditFlags struct {
	nodeTarget
	since, until string
	query        auditsearch.Query
	routine      bool
	format       *string
}

func newAuditCommand() *cobra.Command {
	var f auditFlags
	c := &cobra.Command{
		Use:   "audit [FOLDER]",
		Short: "Search the audit log of all nodes",
		Long: `audit searches the audit log of all nodes, including destroyed ones. It reads DIR/backups, the cluster's object stores,
and the nodes that answer, so it also works while the cluster is down. It requires an admin's key. With a FOLDER that
"imagebuild snapshot fetch" has filled, it reads only that folder.

The table has one row for each request, in the order of time. With --format json, each line is an entry as the server
has written it, and a request and its response are two entries. An entry must match each flag, and one value of a
repeated flag. Without --since, the search begins with the oldest entry.

A TIME is a date, a date with a time, "today", "yesterday", or a duration before now. It is in UTC unless it names an
offset, as in 'yesterday +01:00'. --until includes the whole day that it names.

The exit status is 1 if entries of the period may be missing: a piece of the log is damaged or missing, a store cannot
be read, a node does not answer, or a machine was lost. The command says what it lacks, and prints the other entries.`,
		Example: `  imagebuild audit prod --path secret/payments/db --operation read --since yesterday --until yesterday
  imagebuild audit prod --person alice --since 7d
  imagebuild audit prod --since '2026-03-01 14:30 +01:00' --format json
  imagebuild audit /srv/backup --identity backup.key --path 'secret/*/db'`,
		Args: atMostOneFolder,
		RunE: f.run,
	}
	flags := c.Flags()
	flags.StringVar(&f.since, "since", "", "begin at `TIME`, such as yesterday, 2026-03-01T14:30:00Z or 15m")
	flags.StringVar(&f.until, "until", "", "end before `TIME`, or with the day that it names")
	flags.StringArrayVar(&f.query.Paths, "path", nil, "select this `PATH` and what is below it; * matches any text; repeatable")
	flags.StringArrayVar(&f.query.People, "person", nil, "select the person, role or entity id with this `NAME`, and their tokens; repeatable")
	flags.StringSliceVar(&f.query.Operations, "operation", nil, "select this `OPERATION`, such as read, list, write or delete; repeatable")
	flags.BoolVar(&f.routine, "routine", false, "also show the nodes' own requests in a table without --path or --person")
	commandline.Complete(c, "operation", auditsearch.Operations...)
	backupIdentityFlag(c)
	f.registerContext(c)
	f.format = formatFlag(c, textOrJSON)
	checkFlags(c, f.check)
	return onCluster(c, clusterUse{arguments: "[FOLDER]", fallback: func(args []string) fallback {
		if len(args) > 0 {
			return toFiles
		}
		return toContext
	}})
}

func atMostOneFolder(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return oneDirectory(c, args)
}

// check completes the query.
func (f *auditFlags) check(c *cobra.Command, args []string) (err error) {
	q := &f.query
	now := time.Now()
	if c.Flags().Changed("since") {
		if q.Since, _, err = auditsearch.ParseTime(f.since, now); err != nil {
			return fmt.Errorf("--since: %w", err)
		}
	}
	if c.Flags().Changed("until") {
		if _, q.Until, err = auditsearch.ParseTime(f.until, now); err != nil {
			return fmt.Errorf("--until: %w", err)
		}
		if !q.Until.After(q.Since) {
			return fmt.Errorf("--until (%s) is not after --since (%s)", q.Until.Format(time.RFC3339), q.Since.Format(time.RFC3339))
		}
	}
	for flag, values := range map[string][]string{"path": q.Paths, "person": q.People, "operation": q.Operations} {
		if c.Flags().Changed(flag) && (len(values) == 0 || slices.Contains(values, "")) { // an unset variable of a script
			return fmt.Errorf("--%s is empty", flag)
		}
	}
	for _, operation := range q.Operations {
		if !slices.Contains(auditsearch.Operations, operation) {
			return fmt.Errorf("--operation: %q is not one of %s", operation, strings.Join(auditsearch.Operations, ", "))
		}
	}
	if len(args) > 0 && (f.context != "" || f.acceptExpired) {
		return errors.New("--context and --accept-expired do not apply to a folder")
	}
	return nil
}

func (f *auditFlags) run(c *cobra.Command, args []string) error {
	search, err := f.newSearch(c, args)
	if err != nil {
		return err
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(auditHeap))
	search.Problem = func(err error) { printErrLine(c, "imagebuild: "+page.PrintableLines(hints.Render(err))) }
	search.Warn = func(text string) { auditWarning(c, text) }

	out := bufio.NewWriterSize(c.OutOrStdout(), 64<<10)
	write := f.writeTable
	if *f.format == commandline.JSON {
		write = writeAuditLines
	}
	summary, err := write(c, search, out)
	readerHasLeft := errors.Is(err, syscall.EPIPE)
	if err != nil && !readerHasLeft {
		return err
	}
	if err == nil && summary.Pieces == 0 && summary.Problems == 0 {
		auditWarning(c, "no store or node has a log of this period")
	}
	if summary.Problems > 0 {
		return fmt.Errorf("the result may be incomplete, because of %s above", page.Plural(summary.Problems, "problem", "problems"))
	}
	return nil
}

func auditWarning(c *cobra.Command, text string) {
	printErrLine(c, "imagebuild: warning: "+page.PrintableLines(text))
}

func writeAuditLines(c *cobra.Command, search auditsearch.Search, out *bufio.Writer) (auditsearch.Summary, error) {
	write := auditsearch.WriteLine
	if isTerminal(c.OutOrStdout()) {
		write = auditsearch.WritePrintableLine
	}
	search.BetweenPieces = out.Flush
	summary, err := search.Lines(c.Context(), func(line []byte) error { return write(out, line) })
	return summary, cmp.Or(err, out.Flush())
}

func isTerminal(out io.Writer) bool {
	file, isFile := out.(*os.File)
	return isFile && term.IsTerminal(int(file.Fd()))
}

func (f *auditFlags) writeTable(c *cobra.Command, search auditsearch.Search, out *bufio.Writer) (auditsearch.Summary, error) {
	table := auditsearch.Table{Out: out}
	flushed := time.Now()
	search.BetweenPieces = func() error {
		if time.Since(flushed) < time.Second { // A quick search chooses its widths once.
			return nil
		}
		flushed = time.Now()
		return table.Flush()
	}
	showsRoutine := f.routine || len(f.query.Paths) > 0 || len(f.query.People) > 0
	leftOut := 0
	summary, err := search.Requests(c.Context(), func(r auditsearch.Request) error {
		if r.IsRoutine && !showsRoutine {
			leftOut++
			return nil
		}
		r.Node = commandline.NamesOf(c).Name(r.Node) // In some clouds, a node knows only its id.
		return table.Add(r)
	})
	if err := cmp.Or(err, table.Flush()); err != nil {
		return summary, err
	}
	printErrLine(c, fmt.Sprintf("Found %s in %s of the log%s.",
		page.Plural(table.Rows, "request", "requests"), page.Plural(summary.Pieces, "piece", "pieces"), describePeriod(f.query)))
	if search.IsFolder && f.query.Until.IsZero() && !summary.End.IsZero() {
		printErrLine(c, "The folder's log ends at "+summary.End.Format(time.RFC3339)+".")
	}
	if leftOut > 0 {
		printErrLine(c, fmt.Sprintf("The nodes' own requests (%d) are left out. To see them, pass --routine.", leftOut))
	}
	return summary, nil
}

// describePeriod shows how the times were understood.
func describePeriod(q auditsearch.Query) (text string) {
	if !q.Since.IsZero() {
		text += " from " + q.Since.Format(time.RFC3339)
	}
	if !q.Until.IsZero() {
		text += " until " + q.Until.Format(time.RFC3339)
	}
	return text
}
