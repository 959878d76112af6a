package conventions_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The programs that tools/build calls, as scripts that record each call. A source listed in $AVAILABLE delivers a
// program that prints the name of that source.
var sources = map[string]string{
	"tools/official": `echo official >>"$TREE/calls"; [[ $AVAILABLE == *official* ]]
		printf '#!/bin/sh\necho official\n' >"$3"; chmod +x "$3"`,
	"bin/micromamba": `[[ $1 == create ]] || exit 0
		echo conda >>"$TREE/calls"; [[ $AVAILABLE == *conda* && $* == *"--channel conda-forge"*vault==2.* ]]
		until [[ $1 == --prefix ]]; do shift; done
		mkdir -p "$2/bin"; printf '#!/bin/sh\necho conda\n' >"$2/bin/vault"; chmod +x "$2/bin/vault"`,
	"bin/go": `[[ $1 == build ]] || exit 0; echo compiler >>"$TREE/calls"
		until [[ $1 == -o ]]; do shift; done
		printf '#!/bin/sh\necho compiler\n' >"$2"; chmod +x "$2"`,
	"bin/vault": `echo 'Vault v1.0.0'`, // hides one that this machine may have
}

func TestVaultComesFromTheFirstAvailableSource(t *testing.T) {
	const (
		download = "PREBUILT=vault tools/build vault; "
		compile  = "tools/build vault; "
	)
	for name, c := range map[string]struct {
		available, script string
		calls             string
		prebuilt, pinned  string // the source of the program with PREBUILT, and without
		printed           string
	}{
		"official release": {"official conda", download, "official", "official", "official", "official release"},
		"conda-forge":      {"conda", download, "official conda", "conda", "conda", "from conda-forge"},
		"last resort":      {"", download, "official conda compiler", "compiler", "compiler", "from its source"},
		"a download alone": {"conda", `[[ $($(tools/build --prebuilt vault)) == conda ]]`, "official conda", "conda", "conda", "from conda-forge"},
		"a download alone never compiles": {
			"", `none=$(tools/build --prebuilt vault); [[ -z $none && $(tail -n 1 calls) == conda ]]; ` + compile,
			"official conda compiler", "compiler", "compiler", "from its source",
		},
		"a download is kept":       {"conda", download + download, "official conda", "conda", "conda", "from conda-forge"},
		"a build after a download": {"conda", download + compile, "official conda compiler", "conda", "compiler", "from conda-forge"},
		"a download after a build": {"conda", compile + download, "compiler official conda", "conda", "compiler", "from conda-forge"},
	} {
		t.Run(name, func(t *testing.T) {
			tree := t.TempDir()
			env := []string{
				"TREE=" + tree, "STRONGROOM_CACHE=" + tree + "/cache", "PATH=" + tree + "/bin:" + os.Getenv("PATH"),
				"AVAILABLE=" + c.available, "PREBUILT=",
			}
			if out, err := run(t, "../..", `mkdir "$TREE/bin"; cp --parents Makefile tools/{build,conda,conda-packages,vault/go.mod} "$TREE"`, env...); err != nil {
				t.Fatal(err, out)
			}
			for path, script := range sources {
				if err := os.WriteFile(filepath.Join(tree, path), []byte("#!/bin/bash -e\n"+script+"\n"), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			if out, err := run(t, tree, c.script, env...); err != nil {
				t.Fatal(err, out)
			}
			for script, want := range map[string]string{
				"echo $(cat calls)":                           c.calls,
				"$(PREBUILT=vault tools/build --path vault)":  c.prebuilt,
				"$(tools/build --path vault)":                 c.pinned,
				"find cache -name '.conda*' -o -name '*.new'": "",
			} {
				if got, err := run(t, tree, script, env...); err != nil || got != want {
					t.Errorf("%s: %q, %v; want %q", script, got, err, want)
				}
			}
			const ofMakeTest = `unset MAKEFLAGS VAULT_BINARY; $(make --dry-run test 2>/dev/null | grep -oP -m 1 "VAULT_BINARY='\K[^']+")`
			if got, err := run(t, tree, ofMakeTest, env...); err != nil || got != c.prebuilt {
				t.Errorf("make test uses the Vault from %q, %v; want %q", got, err, c.prebuilt)
			}
			if got, err := run(t, tree, "PREBUILT=vault tools/build --source vault", env...); err != nil || !strings.Contains(got, c.printed) {
				t.Errorf("the source is %q, %v; want %q", got, err, c.printed)
			}
		})
	}
}
