// Command suites runs the slow tests of tools/slow-suites, and records the results. tools/slow starts it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

const usage = `usage: tools/slow COMMAND [-suite NAME | -area NAME]

  suites, areas            print the names
  tests                    print the tests
  tools                    print what tools/build must get first
  run [-again] GO-TEST...  run that command for the tests that have not passed on this commit
  table                    print the recorded results as Markdown
  page                     write them into ` + testedPage

type usageError struct{ error }

func main() {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	err := execute(ctx, os.Stdout, os.Args[1:])
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "tools/slow:", err)
	if _, isUsage := errors.AsType[usageError](err); isUsage {
		os.Exit(64)
	}
	os.Exit(1)
}

func execute(ctx context.Context, out io.Writer, args []string) error {
	if len(args) == 0 {
		return usageError{errors.New(usage)}
	}
	command := args[0]
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	suiteName := flags.String("suite", "", "")
	area := flags.String("area", "", "")
	again := flags.Bool("again", false, "")
	if err := flags.Parse(args[1:]); err != nil {
		return usageError{fmt.Errorf("%w\n%s", err, usage)}
	}
	if needsArguments := command == "run"; needsArguments != (flags.NArg() > 0) {
		return usageError{errors.New(usage)}
	}
	all, err := readSuites()
	if err != nil {
		return err
	}
	chosen, err := all.choose(*suiteName, *area)
	if err != nil {
		return usageError{err}
	}
	var lines []string
	switch command {
	case "suites":
		lines = all.names()
	case "areas":
		lines = all.areas()
	case "tools":
		lines = chosen.tools()
	case "tests":
		lines = chosen.tests()
	case "table":
		return printTable(out, all, nil)
	case "page":
		return writePage(all)
	case "run":
		r := runner{out: out, goTest: flags.Args(), again: *again, isArea: *area != ""}
		err := r.runAll(ctx, chosen)
		if r.isArea {
			return err
		}
		return errors.Join(err, printTable(out, all, nil))
	default:
		return usageError{errors.New(usage)}
	}
	for _, line := range lines {
		fmt.Fprintln(out, line)
	}
	return nil
}
