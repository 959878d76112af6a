package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir/scaffold"
)

// lineTerminal asks the questions of init.
type lineTerminal struct {
	ctx    context.Context
	fd     int
	lines  *bufio.Scanner
	screen io.Writer
}

// initTerminal returns nil unless standard input is a terminal.
func initTerminal(c *cobra.Command) scaffold.Terminal {
	input, isFile := c.InOrStdin().(*os.File)
	if !isFile || !term.IsTerminal(int(input.Fd())) {
		return nil
	}
	return lineTerminal{c.Context(), int(input.Fd()), bufio.NewScanner(input), c.ErrOrStderr()}
}

func (t lineTerminal) Say(sentence string) { sayTo(t.screen)(sentence) }

// Ask turns the echo on again after Ctrl-C.
func (t lineTerminal) Ask(prompt string, secret bool) (string, error) {
	state, err := term.GetState(t.fd)
	if err != nil {
		return "", err
	}
	defer term.Restore(t.fd, state)
	fmt.Fprint(t.screen, page.PrintableLines(prompt)+" ")
	var line string
	answered := make(chan struct{})
	go func() {
		line, err = t.read(secret)
		close(answered)
	}()
	select {
	case <-answered:
		if secret || err != nil {
			fmt.Fprintln(t.screen)
		}
		return line, err
	case <-t.ctx.Done():
		fmt.Fprintln(t.screen)
		return "", errors.New("interrupted")
	}
}

func (t lineTerminal) read(secret bool) (string, error) {
	if secret {
		line, err := term.ReadPassword(t.fd)
		return string(line), err
	}
	if !t.lines.Scan() {
		return "", cmp.Or(t.lines.Err(), errors.New("the input has ended"))
	}
	return t.lines.Text(), nil
}
