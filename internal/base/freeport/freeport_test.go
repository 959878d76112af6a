package freeport

import (
	"errors"
	"strings"
	"testing"
)

func TestStartRepeatsOnlyForItsOwnAddress(t *testing.T) {
	errExited := errors.New("exited")
	for output, want := range map[string]int{
		"listen tcp ADDRESS: bind: address already in use":     attempts,
		"listen tcp 127.0.0.1:1: bind: address already in use": 1,
		"invalid configuration":                                1,
	} {
		starts := 0
		err := Start(func(address string) (string, error) {
			starts++
			return strings.ReplaceAll(output, "ADDRESS", address), errExited
		})
		if !errors.Is(err, errExited) || starts != want {
			t.Errorf("%s: %v after %d starts, want %d", output, err, starts, want)
		}
	}
}
