package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/docs"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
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

func TestHelpPrintsEveryTopic(t *testing.T) {
	_, list, _ := cli("help", "topics")
	_, offered, _ := cli("__complete", "help", "")
	for _, topic := range docs.Topics() {
		if code, text, _ := cli("help", topic.Name); code != exitOK || text != topic.Text() {
			t.Errorf("imagebuild help %s: exit status %d, and not the topic; is it the name of a command?", topic.Name, code)
		}
		if !strings.Contains(list, topic.Name+" ") || !strings.Contains(offered, topic.Name+"\t"+topic.Title) {
			t.Errorf("the list of topics or the completion lacks %s", topic.Name)
		}
	}
}

func TestHelpOfACommandIsThatOfItsFlag(t *testing.T) {
	_, want, _ := cli("node", "status", "--help")
	if code, got, _ := cli("help", "node", "status"); code != exitOK || got != want {
		t.Errorf("exit status %d, and\n%s\nwant\n%s", code, got, want)
	}
}

func TestHelpSuggestsSimilarNames(t *testing.T) {
	for word, want := range map[string]string{"bakups": `"backups"`, "quorum": `"lost-quorum"`, "stauts": `"status"`} {
		if _, _, problem := cli("help", word); !strings.Contains(problem, want) {
			t.Errorf("imagebuild help %s does not suggest %s: %s", word, want, problem)
		}
	}
}

func TestHelpHasEveryTopicThatASourceNames(t *testing.T) {
	known := []string{"topics", "commands"}
	for _, topic := range docs.Topics() {
		known = append(known, topic.Name)
	}
	for _, c := range newRootCommand().Commands() {
		known = append(known, c.Name())
	}
	reference := regexp.MustCompile(`imagebuild\s+help\s+([a-z][a-z0-9-]*)`)
	for _, source := range docstest.Sources(t, "../..") {
		for _, m := range reference.FindAllStringSubmatch(source.Text, -1) {
			if !slices.Contains(known, m[1]) {
				t.Errorf("%s names the topic %s, which does not exist", source.Name, m[1])
			}
		}
	}
}
