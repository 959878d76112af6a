package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"filippo.io/age/plugin"
	"golang.org/x/term"

	"github.com/strongroom/strongroom/internal/base/progress"
)

// terminalUI asks for passphrases, PINs and shares. Ctrl-C ends a question, and turns the terminal's echo on again.
func terminalUI(ctx context.Context, say func(string)) *plugin.ClientUI {
	sayf := func(format string, args ...any) { say(fmt.Sprintf(format, args...)) }
	ui := plugin.NewTerminalUI(sayf, func(string, ...any) {}) // Its warnings repeat the errors that it returns.
	request := ui.RequestValue
	interrupted := errors.New("interrupted")
	ui.RequestValue = func(name, prompt string, secret bool) (string, error) {
		if ctx.Err() != nil {
			return "", interrupted
		}
		terminal := os.Stdin
		if tty, err := os.Open("/dev/tty"); err == nil {
			defer tty.Close()
			terminal = tty
		}
		if state, err := term.GetState(int(terminal.Fd())); err == nil {
			defer term.Restore(int(terminal.Fd()), state)
		}
		var value string
		var err error
		answered := make(chan struct{})
		go func() {
			value, err = request(name, prompt, secret)
			close(answered)
		}()
		select {
		case <-answered:
			return value, err
		case <-ctx.Done():
			return "", interrupted
		}
	}
	return ui
}

// pauseDuringQuestions keeps the status line from overwriting a question, which goes directly to the terminal.
func pauseDuringQuestions(display *progress.Display, ui *plugin.ClientUI) {
	request := ui.RequestValue
	ui.RequestValue = func(name, prompt string, secret bool) (string, error) {
		resume := display.Pause()
		defer resume()
		return request(name, prompt, secret)
	}
	confirm := ui.Confirm
	ui.Confirm = func(name, prompt, yes, no string) (bool, error) {
		resume := display.Pause()
		defer resume()
		return confirm(name, prompt, yes, no)
	}
}
