package bake

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// logFile contains Packer's messages of the last bake.
const logFile = clusterdir.OutDir + "/bake.log"

var (
	// packerRecord is a line of packer -machine-readable. Only that format tells errors from other messages, and says
	// where a message of several lines ends.
	packerRecord  = regexp.MustCompile(`^\d+,[^,]*,([^,]+),([^,]*),?(.*)$`)
	packerEscapes = strings.NewReplacer("%!(PACKER_COMMA)", ",", `\n`, "\n", `\r`, "")
	buildPrefix   = regexp.MustCompile(`(?m)^==> \S+: `)
	// noteworthy matches warnings, the result of a scan that is not clean, and a verdict that follows findings.
	noteworthy = regexp.MustCompile(`(?im)^\s*(warnings?\b|notice:|vulnerable:|unknown:)|\nverdict `)
)

// executeLogged runs Packer, and afterwards shows only its warnings, or all its messages if it has failed.
func executeLogged(ctx context.Context, r *clusterdir.Run, packer clusterdir.Command) error {
	file, err := os.Create(r.Dir.Path(logFile))
	if err != nil {
		return err
	}
	defer file.Close()
	r.Say("Packer's output goes to " + file.Name() + ".")

	log := packerLog{file: file, display: r.Progress}
	output, input := io.Pipe()
	var reading sync.WaitGroup
	reading.Go(func() { log.read(output) })
	packer.Log = input
	err = r.Execute(ctx, packer)
	input.Close()
	reading.Wait()
	r.Progress.Show()

	shown := log.warnings
	hasFailed := err != nil && ctx.Err() == nil
	if hasFailed || log.writeErr != nil {
		shown = log.messages
	}
	for _, message := range shown {
		r.Say(strings.ReplaceAll(message, "\t", "    "))
	}
	if log.writeErr != nil {
		r.Say("warning: the log is incomplete: " + hints.Render(log.writeErr))
	}
	return err
}

type packerLog struct {
	file               io.Writer
	display            *progress.Display
	messages, warnings []string
	writeErr           error
}

func (l *packerLog) read(output io.Reader) {
	lines := bufio.NewReader(output)
	for {
		line, err := lines.ReadString('\n')
		l.add(decode(strings.TrimSuffix(line, "\n")))
		if err != nil {
			return
		}
	}
}

// decode returns no message for a record that is only for programs. What is no record, such as a crash, is an error.
func decode(line string) (message string, isError bool) {
	fields := packerRecord.FindStringSubmatch(line)
	if fields == nil {
		return line, true
	}
	kind, level, text := fields[1], fields[2], fields[3]
	if kind != "ui" {
		return "", false
	}
	return strings.Trim(packerEscapes.Replace(text), "\n"), level == "error"
}

func (l *packerLog) add(message string, isError bool) {
	if message == "" {
		return
	}
	l.messages = append(l.messages, message)
	if _, err := fmt.Fprintln(l.file, message); err != nil {
		l.writeErr = err
	}
	text := buildPrefix.ReplaceAllString(message, "")
	if isError || noteworthy.MatchString(text) {
		l.warnings = append(l.warnings, message)
		return
	}
	firstLine, _, _ := strings.Cut(text, "\n")
	l.display.Show(progress.State{Detail: "Packer: " + firstLine})
}
