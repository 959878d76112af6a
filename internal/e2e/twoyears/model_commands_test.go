package twoyears

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/reconcile/clusterstatus"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// process is one run of imagebuild on the model. It takes the place of package main, which a test cannot import.
type process struct {
	model          *model
	identity       *holder.Identity
	stdout, stderr io.Writer

	options            clusterdir.Options
	dryRun             bool
	nodes, credentials []string
	from, clusterCA    string
	destroyed          string
	argument           string // the directory, or the name of a context
}

// exit is an error that is only an exit status.
type exit int

func (e exit) Error() string { return fmt.Sprint("exit status ", int(e)) }

var commands = map[string]func(*process, context.Context) error{
	"up":               (*process).up,
	"destroy":          (*process).destroy,
	"status":           (*process).status,
	"unseal":           (*process).unseal,
	"rekey start":      (*process).startRekey,
	"rekey approve":    (*process).approveRekey,
	"shares move":      (*process).moveShares,
	"shares fetch":     (*process).fetchShares,
	"snapshot take":    (*process).takeBackup,
	"snapshot fetch":   (*process).fetchBackup,
	"node reload":      (*process).sendCredentials,
	"node status":      (*process).acceptExpired,
	"node context set": (*process).acceptCA,
}

// start lets the test's process be one on a computer, which knows no key of the previous command.
func (m *model) start(c *computer, stdout, stderr io.Writer) *process {
	time.Sleep(time.Second)
	must.Do(os.Chdir(c.home))
	must.Do(os.Setenv("HOME", c.home))
	p := &process{model: m, identity: holder.NewIdentity("", nil), stdout: stdout, stderr: stderr}
	keyfile.Forget()
	must.Do(keyfile.Start(p.identity.Keys))
	return p
}

func (m *model) imagebuild(ctx context.Context, c *computer, arguments []string, stdout, stderr io.Writer) int {
	p := m.start(c, stdout, stderr)
	command := commands[p.parse(arguments)]
	if command == nil {
		m.t.Fatalf("the model lacks the command %q", arguments)
	}
	err := command(p, ctx)
	if code, isExit := errors.AsType[exit](err); isExit || err == nil {
		return int(code)
	}
	p.say("imagebuild: " + hints.Render(err))
	if ctx.Err() != nil {
		return interrupted
	}
	return failed
}

// parse returns the command's name.
func (p *process) parse(arguments []string) string {
	flags := pflag.NewFlagSet("imagebuild", pflag.ContinueOnError)
	flags.StringSliceVar(&p.options.Replace, "replace-machine", nil, "")
	flags.StringVar(&p.options.ReplaceKey, "replace-key", "", "")
	flags.StringVar(&p.options.Restore, "restore", "", "")
	flags.BoolVar(&p.options.AllowOutdated, "allow-outdated", false, "")
	flags.BoolVar(&p.options.NoBackup, "no-backup", false, "")
	flags.BoolVar(&p.options.DeleteBackups, "delete-backups", false, "")
	flags.BoolVar(&p.dryRun, "dry-run", false, "")
	flags.DurationVar(&p.options.Timeout, "timeout", 15*time.Second, "")
	flags.StringSliceVar(&p.nodes, "node", nil, "")
	flags.StringVar(&p.from, "from", "", "")
	flags.StringVar(&p.destroyed, "destroyed", "", "")
	flags.StringVar(&p.clusterCA, "cluster-ca", "", "")
	flags.String("format", "", "")
	flags.StringArrayVar(&p.credentials, "credential", nil, "")
	for _, ignored := range []string{"embed", "all", "allow-unencrypted", "from-store", "newest", "accept-expired"} {
		flags.Bool(ignored, false, "")
	}
	must.NoError(p.model.t, flags.Parse(arguments))
	last := flags.NArg() - 1
	p.argument = flags.Arg(last)
	return strings.Join(flags.Args()[:last], " ")
}

func (p *process) say(sentence string) { fmt.Fprintln(p.stderr, sentence) }

func (p *process) openWith(provider clusterdir.Provider) (*clusterdir.Run, error) {
	access, err := credentials.Open("prod", p.identity)
	return &clusterdir.Run{Dir: "prod", Provider: provider, Platforms: p.model.platforms(), Access: modelAccess{access, p.model}, Options: p.options,
		Program: filepath.Join(p.model.programs, "imagebuild"), Say: p.say, Output: p.stderr}, err
}

func (p *process) open() (*clusterdir.Run, error) {
	described := string(must.Get(os.ReadFile(inventory)))
	locator := p.model.locators[described]
	if locator == nil {
		locator = credentials.OpenLocator("prod", p.model.platforms())
	}
	if isIntact := locator.Cluster().Name != ""; isIntact {
		p.model.locators[described] = locator
	}
	return p.openWith(locator)
}

func (p *process) openPlatform() (*clusterdir.Run, error) {
	provider, err := clusterdir.Directory("prod").Open(p.model.platforms())
	if err != nil {
		return nil, err
	}
	return p.openWith(provider)
}

func (p *process) up(ctx context.Context) error {
	r, err := p.openPlatform()
	if err != nil {
		return err
	}
	confirm := func(plan commandline.Plan) error {
		p.say(plan.String())
		if p.dryRun {
			return exit(2)
		}
		return nil
	}
	outcome, err := reconcile.Up(ctx, r, reconcile.Approval{DryRun: p.dryRun, Confirm: confirm})
	if err != nil {
		return err
	}
	if outcome.Steps > 0 || outcome.Waits {
		fmt.Fprintln(p.stdout, r.Dir.CommitAdvice("Commit prod."))
	}
	fmt.Fprintln(p.stdout, "To do:")
	for _, task := range outcome.Tasks {
		fmt.Fprintln(p.stdout, strings.Join(append([]string{"* " + task.Text}, task.Commands...), "\n    "))
	}
	if outcome.Waits {
		return exit(waitsForPeople)
	}
	return outcome.Unfinished
}

func (p *process) status(ctx context.Context) error {
	r, err := p.openPlatform()
	if err != nil {
		return err
	}
	report, err := clusterstatus.Collect(ctx, r, scan.Options{})
	if err != nil {
		return err
	}
	p.stdout.Write(toJSON(object{"tasks": report.Tasks, "directory": report.Directory}))
	switch {
	case report.State != clusterstatus.Serving:
		return exit(3)
	case len(report.Tasks) > 0:
		return exit(2)
	}
	return nil
}

func (p *process) acceptCA(context.Context) error {
	return nodeclient.Update(must.Get(nodeclient.Path("")), func(f *nodeclient.File) error {
		f.Contexts[p.argument].ClusterCA = string(must.Get(os.ReadFile(p.clusterCA)))
		return nil
	})
}

func (p *process) acceptExpired(ctx context.Context) error {
	r, err := p.open()
	if err != nil {
		return err
	}
	session, err := r.Connect(must.Get(r.Provider.Locate(ctx, r)))
	if err != nil {
		return err
	}
	defer session.Close()
	session.AcceptExpired = true
	_, err = session.Members(ctx)
	return err
}

func (m *model) logIn(c *computer) (*clusterdir.Login, error) {
	r, err := m.start(c, io.Discard, io.Discard).open()
	if err != nil {
		return nil, err
	}
	return r.Login(m.t.Context(), clusterdir.AdminLogin)
}

func (m *model) writeSecrets(c *computer, value string, names ...string) error {
	login, err := m.logIn(c)
	if err != nil {
		return err
	}
	defer login.Close()
	for _, name := range names {
		if err := login.Client.Write(m.t.Context(), "secret/"+name, object{"value": value}, nil); err != nil {
			return err
		}
	}
	return nil
}

func (m *model) readSecret(c *computer, name string) (string, error) {
	login, err := m.logIn(c)
	if err != nil {
		return "", err
	}
	defer login.Close()
	var answer struct{ Data struct{ Value string } }
	err = login.Client.Read(m.t.Context(), "secret/"+name, &answer)
	return answer.Data.Value, err
}
