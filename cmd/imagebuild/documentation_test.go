package main

import (
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

var program = docstest.Program{Name: "imagebuild", Root: newRootCommand, Files: []string{
	"prod/" + clusterdir.GrantsFile,
	"try/" + clusterdir.GrantsFile,
}}

// What the documentation tells to type, the program takes.
func TestDocumentedCommands(t *testing.T) { program.Documented(t, "../..") }

func TestHelpTeaches(t *testing.T) { program.Teaches(t) }

// A block of the manual fails its test if it lacks something, although the command does not run.
func TestIncompleteCallsAreRefused(t *testing.T) {
	const installed = "imagebuild metal --distribution rhel/9 --url https://a.example"
	program.Refuses(t, map[string]string{
		"imagebuild metal out/a":                      "--url is required",
		"imagebuild metal out/a out/b":                "name only one image",
		"imagebuild metal --url https://a.example":    "name the output directory of a bake",
		"imagebuild metal out/a --node-config a.hcl":  "--node-config: not for a baked image",
		"imagebuild metal out/a --erase-disk":         "only to an empty disk",
		installed + " --seed a.iso":                   "--seed: only for a baked image",
		installed:                                     "--server and --image-version are required",
		installed + " --server a --image-version 1.0": "source: required",
	})
	program.Refuses(t, map[string]string{
		"imagebuild up":                                  "name one directory",
		"imagebuild up prod --frobnicate":                "unknown flag",
		"imagebuild up prod --timeout soon":              "must be a duration",
		"imagebuild destroy prod --yes":                  "--yes requires --cluster",
		"imagebuild diff out/a":                          "want two images",
		"imagebuild verify out/image":                    "exactly one of --key and --transit",
		"imagebuild scan out/image":                      "--feed is required",
		"imagebuild node reboot prod":                    "name a node with --node",
		"imagebuild node reset prod --all":               "name exactly one node",
		"imagebuild node upgrade --all":                  "name one image",
		"imagebuild node support prod":                   "--recipient is required",
		"imagebuild node recover undo prod":              "name a node with --keep",
		"imagebuild node context add a --node 10.0.0.1":  "--certificate and --node are required",
		"imagebuild rollout prod --adopt \\\n -- ./stop": "--adopt requires --add",
		"imagebuild generate-root start prod":            "--for NAME=KEY",
		"imagebuild roles install --nodes a.example.net": "requires --ca",
		"imagebuild certificate create-ca ca":            "--nodes must name",
		"imagebuild certificate issue ca":                "--output is required",
		"imagebuild certificate request --key a":         "--key and --output are required",
		"imagebuild certificate sign ca --serial 0":      "anybody could guess",
		"imagebuild certificate renew":                   "name a node with --node",
		"imagebuild cloud check aws":                     "name a file of variables",
		"imagebuild verify-attest a.json --ak ak.pem":    "--nonce is required",
		`x=$(ssh host sudo imagebuild fleet -o "$OUT")`:  "set --prometheus URL",
	})
}

// A shell is told what flags take.
func TestCompletion(t *testing.T) {
	program.Completes(t, map[string]string{"report --format": "oscal", "inspect --format": "json", "diff --format": "json", "verify --format": "json"})
}
