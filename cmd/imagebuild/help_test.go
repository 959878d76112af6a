package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// listedCommands returns the commands that a help lists with a description.
func listedCommands(help string) []string {
	var names []string
	for _, match := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) +[A-Z]`).FindAllStringSubmatch(help, -1) {
		names = append(names, match[1])
	}
	return names
}

func TestHelpFitsOneScreen(t *testing.T) {
	for _, args := range []string{"--help", "-h", "help", ""} {
		code, help, _ := cli(strings.Fields(args)...)
		lines := strings.Split(help, "\n") // The last one is for the prompt.
		if code != exitOK || len(lines) > 24 {
			t.Errorf("imagebuild %s: exit status %d, %d lines", args, code, len(lines))
		}
		for _, line := range lines {
			if len(line) > 80 {
				t.Errorf("imagebuild %s: wider than 80 columns: %s", args, line)
			}
		}
		names := listedCommands(help)
		if len(names) > 16 || !strings.HasPrefix(strings.Join(names, " "), "init up status ") {
			t.Errorf("imagebuild %s lists %v, want at most 16 commands that begin with init, up and status", args, names)
		}
	}
}

func TestHelpLeadsToEveryCommand(t *testing.T) {
	_, first, _ := cli("--help")
	if !strings.Contains(first, "imagebuild help commands") {
		t.Error("the first screen does not point to the complete list")
	}
	_, complete, _ := cli("help", "commands")
	all := listedCommands(complete)
	for _, name := range listedCommands(first) {
		if !slices.Contains(all, name) {
			t.Errorf("the first screen lists %s, which is not a command", name)
		}
	}
	_, offered, _ := cli("__complete", "")
	for _, c := range newRootCommand().Commands() {
		isShown := slices.Contains(all, c.Name()) && strings.Contains(offered, c.Name()+"\t")
		if c.Runnable() && !isShown {
			t.Errorf("the complete list or the completion lacks %s", c.Name())
		}
	}
}
