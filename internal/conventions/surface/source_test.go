package surface_test

import (
	"bytes"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

var (
	ownPath  = regexp.MustCompile(`^/(etc|run|usr|var)/[^*%]*(strongroom|hostcheck|vault|openbao|/bao$)([^*%]*[^/*%-])?$`)
	endpoint = regexp.MustCompile(`^GET (/[a-z/]*)$`)
	variable = regexp.MustCompile(`^(STRONGROOM_[A-Z_]+=|VAULT_[A-Z_]+)$`)

	// digested is the part of a file's name that follows its content. Nobody can rely on it.
	digested = regexp.MustCompile(`-[0-9a-f]{16}\b`)

	setting = regexp.MustCompile(`(?m)^(Label|Type|Format|Encrypt|What|Where)=(.+)$`)
)

// Scripts, units and mounts of users name the files of a node, and load balancers the pages of its agent.
func TestSurfaceOfPaths(t *testing.T) {
	all := surface.Promises{}
	everyProfile(t, func(_ control.Profile, b *baseline.Baseline) {
		tree, err := b.Overlay()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range tree.Fragments() {
			path := digested.ReplaceAllString(f.Path, "-DIGEST")
			all[path] = "file" // a link is as good
			if f.Mode&fs.ModeDir != 0 {
				all[path] = "directory"
			}
			// The data of a node is found by the labels of its partitions, whatever image it starts from.
			has := map[string]string{}
			for _, m := range setting.FindAllStringSubmatch(string(f.Content), -1) {
				has[m[1]] = m[2]
			}
			switch {
			case has["Label"] != "":
				all[strings.TrimSpace("partition "+has["Label"]+" "+has["Type"]+" "+has["Format"]+" "+has["Encrypt"])] = "partition"
			case has["Where"] != "":
				all["mount "+has["Where"]+" "+has["What"]] = "mount"
			}
		}
	})
	words(t, "./cmd/hostcheck", func(_, word string) {
		if page := endpoint.FindStringSubmatch(word); page != nil {
			all["GET "+page[1]] = "page"
		}
		if _, known := all[word]; !known && ownPath.MatchString(word) {
			all[word] = "path"
		}
	})
	surface.Keep(t, "paths", all)
}

// What programs read from their environment, and what they give to the commands that they start.
func TestSurfaceOfEnvironment(t *testing.T) {
	all := surface.Promises{}
	words(t, "./cmd/...", func(call, word string) {
		if call == "Getenv" || call == "LookupEnv" || variable.MatchString(word) {
			all[strings.TrimSuffix(word, "=")] = "variable"
		}
	})
	surface.Keep(t, "environment", all)
}

// words calls do with each text in the code of programs, and with the function whose first argument it is.
func words(t *testing.T, programs string, do func(call, word string)) {
	t.Helper()
	list := exec.Command("go", "list", "-deps", "-f", `{{if .Module}}{{if .Module.Main}}{{range .GoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}{{end}}{{end}}`, programs)
	list.Dir, list.Stderr = surface.Root(t), os.Stderr
	files, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for file := range bytes.FieldsSeq(files) {
		text, err := os.ReadFile(string(file))
		if err != nil {
			t.Fatal(err)
		}
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile("", -1, len(text)), text, nil, 0)
		var last, before string
		for {
			_, kind, literal := s.Scan()
			if kind == token.EOF {
				break
			}
			if kind == token.STRING {
				word, err := strconv.Unquote(literal)
				if err != nil {
					t.Fatal(err)
				}
				call := ""
				if last == "(" {
					call = before
				}
				do(call, word)
				n++
			}
			before, last = last, literal
			if literal == "" {
				last = kind.String()
			}
		}
	}
	if n < 1000 {
		t.Errorf("only %d texts in the code of %s", n, programs)
	}
}

// `make help` lists the targets; the documentation tells to call them and to set the variables.
func TestSurfaceOfMake(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(surface.Root(t), "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	all := surface.Promises{}
	for _, m := range regexp.MustCompile(`(?m)^([a-z-]+):.*## `).FindAllSubmatch(text, -1) {
		all["make "+string(m[1])] = "target"
	}
	for _, m := range regexp.MustCompile(`(?m)^([A-Z_]+) *\?=`).FindAllSubmatch(text, -1) {
		all["make "+string(m[1])+"="] = "variable"
	}
	surface.Keep(t, "make", all)
}
