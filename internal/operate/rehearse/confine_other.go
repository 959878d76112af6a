//go:build !linux

package rehearse

import "os/exec"

func confine(*exec.Cmd) error { return nil }

func killPlugins(*exec.Cmd) {}

func removeIfKilled(string) (cancel func()) { return func() {} }

func hangUpWithCaller(*exec.Cmd) {}
