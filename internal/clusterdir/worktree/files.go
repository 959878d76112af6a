package worktree

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// essential are the pathspecs of files that a clone needs, whatever a .gitignore says. None contains a secret in clear.
var essential = []string{
	":(glob)keys/**/*.age", ":(glob)keys/**/*.pub", ":(glob)keys/shares/*.json", ":(glob)keys/shares/*.proof",
	clusterdir.GrantsFile, clusterdir.ClusterCA, clusterdir.OperatorCA, clusterdir.SecureBootCertificate,
	clusterdir.RecordFile, "machines.state", "bootstrap.state", clusterdir.ThresholdFile, ":(glob)image/*.pkr.hcl", "image/strongroom.lock",
}

// described are the pathspecs of all that up reads.
var described = []string{
	clusterdir.KeysDir, clusterdir.TemplateDir, "measurements", "modules",
	":(glob)*.hcl", ":(glob)*.tf", ":(glob)*.tf.json", ":(glob)*.tfvars", ":(glob)*.state",
}

// withLink adds the link to a shared folder of backups, if there is one.
func (t tree) withLink(pathspecs []string) []string {
	if t.dir.SharedBackups() == "" {
		return pathspecs
	}
	return append(slices.Clip(pathspecs), clusterdir.BackupsDir)
}

// change is a file that differs from the last commit.
type change struct {
	name      string
	isIgnored bool
}

func (t tree) uncommitted(ctx context.Context) ([]change, error) {
	// Unlike --porcelain, --short prints paths relative to the directory.
	status := []string{"-c", "status.relativePaths=true", "-c", "color.status=false", "status", "--short", "--no-branch", "--untracked-files=all", "--"}
	changed, err := t.git(ctx, slices.Concat(status, t.withLink(described))...)
	if err != nil {
		return nil, err
	}
	ignored, err := t.git(ctx, slices.Concat([]string{"ls-files", "--others", "--ignored", "--exclude-standard", "--"}, t.withLink(essential))...)
	if err != nil {
		return nil, err
	}

	var changes []change
	for line := range strings.Lines(changed) {
		_, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		changes = append(changes, change{name: strings.TrimSpace(name)})
	}
	for line := range strings.Lines(ignored) {
		changes = append(changes, change{name: strings.TrimSpace(line), isIgnored: true})
	}
	return changes, nil
}

func (t tree) commitCommands(changes []change) []string {
	var ignored []string
	for _, c := range changes {
		if c.isIgnored {
			ignored = append(ignored, c.name)
		}
	}
	commands := []string{t.command("add", "--all", ".")}
	if len(ignored) > 0 {
		commands = append(commands, t.command(append([]string{"add", "--force"}, ignored...)...))
	}
	return append(commands, t.command("commit", "--message", "Update the cluster"))
}

func namesOf(changes []change) []string {
	var names []string
	for _, c := range changes {
		names = append(names, c.name)
	}
	return names
}

func abbreviate(names []string) string {
	const shown = 3
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s, and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}
