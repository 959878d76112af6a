// Package workstation gives a test the computers on which people run imagebuild for a cluster on AWS.
package workstation

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/testkit/moto"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

const (
	// Cluster is the name of the cluster, and of its directory in the home directory.
	Cluster = "vault-prod"
	// Hostname is the cluster's name in DNS.
	Hostname = "vault.example.net"
)

// Tools returns what a computer takes from conda-forge. A test installs it before it leaves the network.
func Tools() []string {
	return []string{"awscli", "terraform", "terraform-provider-aws", "terraform-provider-time"}
}

// Computer runs imagebuild in a home directory of its own, for the key holder alice. Its Packer is that of [Main].
type Computer struct {
	Home string

	t   *testing.T
	env []string
	bin string
}

// New returns a computer with the programs hostcheck and imagebuild of a directory.
func New(t *testing.T, programs string, env []string) Computer {
	c := Computer{Home: t.TempDir(), t: t, env: env, bin: t.TempDir()}
	for name, program := range map[string]string{
		"hostcheck": programs + "/hostcheck", "imagebuild": programs + "/imagebuild",
		"packer": must.Get(os.Executable()), "terraform": tooltest.Path(t, "terraform"),
	} {
		must.NoError(t, os.Symlink(program, filepath.Join(c.bin, name)))
	}
	// Unlike the other programs, this one does not use the system's trust store by itself.
	cli := fmt.Sprintf("#!/bin/sh\nAWS_CA_BUNDLE=/etc/ssl/certs/ca-certificates.crt exec %s \"$@\"\n", hints.Quote(tooltest.Path(t, "awscli")))
	must.NoError(t, os.WriteFile(filepath.Join(c.bin, "aws"), []byte(cli), 0o755))
	c.Expect(0, `mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519`)
	return c
}

// Init writes the cluster's directory. It adds a lock, because Debian's archive cannot be reached.
func (c Computer) Init(flags string) {
	c.t.Helper()
	c.Expect(0, "imagebuild init "+Cluster+" --platform aws --name "+Hostname+" --holder alice=.ssh/id_ed25519.pub --region "+moto.Region+
		" --clients 10.0.0.0/8 --operators 10.8.0.0/24 --server-binary "+hints.Quote(servertest.Binary(c.t, servertest.Vault))+" "+flags)
	must.NoError(c.t, os.WriteFile(c.Path(bake.LockFile), baketest.Lock("vault/cloud").Bytes(), 0o644))
}

// Path returns the path of a file in the cluster's directory.
func (c Computer) Path(name string) string { return filepath.Join(c.Home, Cluster, name) }

// Edit replaces each match of a regular expression of sed in a file of the cluster's directory.
func (c Computer) Edit(name, old, new string) {
	c.t.Helper()
	before := string(must.Get(os.ReadFile(c.Path(name))))
	c.Expect(0, hints.Quote("sed", "-i", "s|"+old+"|"+new+"|", Cluster+"/"+name))
	if string(must.Get(os.ReadFile(c.Path(name)))) == before {
		c.t.Fatalf("%s does not contain %s:\n%s", name, old, before)
	}
}

// Commit puts the directory under version control as it is now, and pushes it.
func (c Computer) Commit() {
	c.t.Helper()
	c.Expect(0, "cd "+Cluster+`; git init -q -b main; git add -A; git -c user.name=a -c user.email=a@example.net commit -q --allow-empty -m cluster
		[ -n "$(git remote)" ] || { git init -q --bare -b main "$HOME/origin"; git remote add origin "$HOME/origin"; }
		git push -qu origin main`)
}

// Clone returns a computer that has only the person's key, and what version control takes from the directory.
func (c Computer) Clone() Computer {
	c.t.Helper()
	c.Commit()
	other := c
	other.Home = c.t.TempDir()
	remote := strings.TrimSpace(c.Expect(0, "git -C "+Cluster+" remote get-url origin"))
	other.Expect(0, hints.Quote("cp", "-a", c.Home+"/.ssh", ".")+"; "+hints.Quote("git", "clone", "-q", remote, Cluster))
	return other
}

// Command prepares a command line.
func (c Computer) Command(line string) *exec.Cmd {
	command := exec.Command("sh", "-ec", line)
	command.Dir = c.Home
	command.Env = append(slices.Clone(c.env), "HOME="+c.Home, "PATH="+c.bin+":"+os.Getenv("PATH"))
	return command
}

// Try runs a command line, and returns its exit status and its output, which the test also logs.
func (c Computer) Try(line string) (status int, output string) {
	c.t.Helper()
	c.t.Log("$ " + line)
	var shown proctest.Log
	command := c.Command(line)
	command.Stdout = io.MultiWriter(&shown, c.t.Output())
	command.Stderr = command.Stdout
	_ = command.Run() // The status says how it has ended.
	return command.ProcessState.ExitCode(), shown.String()
}

// Expect runs a command line, and returns its output. That must contain each text, or lack it if the text begins with "!".
func (c Computer) Expect(status int, line string, texts ...string) string {
	c.t.Helper()
	got, output := c.Try(line)
	if got != status {
		c.t.Fatalf("the exit status is %d, want %d", got, status)
	}
	for _, text := range texts {
		if wanted, isAbsent := strings.CutPrefix(text, "!"); strings.Contains(output, wanted) == isAbsent {
			c.t.Fatalf("the output does not fit %q", text)
		}
	}
	return output
}
