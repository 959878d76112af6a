package main

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/progress"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// connection reaches the cluster of a command through its directory, or else through a context and Vault's variables. It
// opens each part when that is first needed, so a command that needs no private key asks for no passphrase.
type connection struct {
	command *cobra.Command
	dir     clusterdir.Directory // empty: there is none
	isNamed bool                 // dir was the first argument
	// namesFrom is the enclosing directory if the shell selects its cluster. It supplies only the image and the machines' names.
	namesFrom clusterdir.Directory

	key       *holder.Identity
	access    *credentials.Access
	run       *clusterdir.Run
	location  clusterdir.Location // set by session
	variables []string            // of the last login
	logouts   []func()
}

type connectionKey struct{}

// clusterOf returns the connection that [onCluster] has chosen. Any other command gets one without a directory.
func clusterOf(c *cobra.Command) *connection {
	if chosen, ok := c.Context().Value(connectionKey{}).(*connection); ok {
		return chosen
	}
	return &connection{command: c}
}

// close revokes the tokens.
func (k *connection) close() {
	for _, logout := range k.logouts {
		logout()
	}
}

// identity returns the user's private key, which asks for its passphrase only once.
func (k *connection) identity() *holder.Identity {
	if k.key == nil {
		c := k.command
		k.key = holder.NewIdentity(flagValue(c, "identity"), terminalUI(c.Context(), sayTo(c.ErrOrStderr())))
	}
	return k.key
}

// open opens the directory for a command that only talks to its nodes, as [credentials.OpenLocator] describes.
func (k *connection) open() (*clusterdir.Run, error) {
	if k.run != nil {
		return k.run, nil
	}
	return k.openWith(credentials.OpenLocator(k.dir, platforms()))
}

// openPlatform opens the directory with its platform. It checks the platform's files before it may ask for a passphrase.
func (k *connection) openPlatform() (*clusterdir.Run, error) {
	provider, err := k.dir.Open(platforms())
	if err != nil {
		return nil, err
	}
	return k.openWith(provider)
}

func (k *connection) openWith(provider clusterdir.Provider) (*clusterdir.Run, error) {
	if k.run != nil {
		k.run.Provider = provider
		return k.run, nil
	}
	c := k.command
	if err := checkIdentityFlag(c); err != nil {
		return nil, err
	}
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	display := progress.New(c.ErrOrStderr())
	display.Names = commandline.NamesOf(c)
	say := sayWithNames(c, display)
	if k.key == nil {
		ui := terminalUI(c.Context(), say)
		pauseDuringQuestions(display, ui)
		k.key = holder.NewIdentity(flagValue(c, "identity"), ui)
	}
	k.access, err = credentials.Open(k.dir, k.key)
	if err != nil {
		return nil, err
	}
	k.access.ContextFile = flagValue(c, "context-file")
	k.run = &clusterdir.Run{Dir: k.dir, Provider: provider, Platforms: platforms(), Access: k.access, OwnFile: k.access.OwnPath,
		Program: program, Say: say, Names: display.Names, Output: display, Progress: display}
	return k.run, nil
}

// session opens the directory's context, or else the context with a name in a file. Both may be empty.
func (k *connection) session(file, name string) (*nodeclient.Session, error) {
	if k.dir == "" {
		if k.namesFrom != "" {
			record, _ := k.namesFrom.Record() // Without it, addresses and ids still work.
			k.location = record.Location
		}
		session, err := nodeclient.Open(file, name)
		if err != nil {
			return nil, err
		}
		session.UseNames(commandline.NamesOf(k.command), k.location.Names)
		return session, nil
	}
	r, err := k.open()
	if err != nil {
		return nil, err
	}
	k.location, err = r.Provider.Locate(k.command.Context(), r)
	if err != nil {
		return nil, err
	}
	return r.Connect(k.location)
}

// holder returns the user with their shares, and with those of the directory. Call session first.
func (k *connection) holder(session *nodeclient.Session) *holder.Holder {
	if k.run != nil {
		return shares.NewHolder(k.run, session)
	}
	return holder.New(session, k.identity(), sayWithNames(k.command, k.command.ErrOrStderr()))
}

// address returns the address of the machine with a name, and any other word as it is. Call session first.
func (k *connection) address(node string) string {
	for address, name := range k.location.Names {
		if name == node {
			return address
		}
	}
	return node
}

// warnOfUnknownMachine is for a word that differs from the machines' names only in its number. It is then tried as a host.
func (k *connection) warnOfUnknownMachine(node string) {
	const digits = "0123456789"
	names := slices.Sorted(maps.Values(k.location.Names))
	resembles := func(name string) bool { return strings.TrimRight(name, digits) == strings.TrimRight(node, digits) }
	if !slices.Contains(names, node) && slices.ContainsFunc(names, resembles) {
		warning := fmt.Sprintf("there is no machine %s, only %s", node, strings.Join(names, ", "))
		printErrLine(k.command, "imagebuild: warning: "+page.Printable(warning))
	}
}

// server returns the connection to the servers' API. With a directory it logs in with a role such as
// [clusterdir.RolloutLogin] until the command ends. Without one, it reads Vault's variables.
func (k *connection) server(role string, needs vaultclient.Needs) (vaultclient.Connection, error) {
	var none vaultclient.Connection
	if k.dir == "" {
		return k.serverOfVariables(needs)
	}
	c := k.command
	token := strings.TrimSpace(os.Getenv("VAULT_TOKEN"))
	if usesOwnToken(c) && token == "" {
		return none, &usageError{c.CommandPath(), errors.New("--with-token requires VAULT_TOKEN")}
	}
	v, err := k.observe()
	if err != nil {
		return none, err
	}
	server, err := k.access.Server(v)
	if err != nil {
		return none, err
	}
	if usesOwnToken(c) {
		server.Token = token
		return server, nil
	}
	login, err := k.access.Login(c.Context(), v, role)
	if err != nil {
		return none, err
	}
	k.logouts = append(k.logouts, login.Close)
	k.variables = login.Environment
	server.Token = login.Client.Token()
	return server, nil
}

func (k *connection) serverOfVariables(needs vaultclient.Needs) (vaultclient.Connection, error) {
	server, err := vaultclient.ReadEnvironment(needs)
	if err != nil {
		return server, err
	}
	return server, k.withContextCertificate(func(own *tls.Certificate) { vaultclient.OfferOperator(server.Transport, own) })
}

// optionalSession is session for a command that also works on a cluster without an operator block. It returns nil if
// there is no context, and no flag names one.
func (k *connection) optionalSession() (*nodeclient.Session, error) {
	name := flagValue(k.command, "context")
	session, err := k.session(flagValue(k.command, "context-file"), name)
	if err != nil && name == "" && k.dir == "" {
		return nil, nil
	}
	return session, err
}

// withContextCertificate calls use with the certificate of the selected context, if there is one. It opens the agents' ports.
func (k *connection) withContextCertificate(use func(*tls.Certificate)) error {
	session, err := k.optionalSession()
	if session == nil {
		return err
	}
	defer session.Close()
	use(session.Certificate())
	return nil
}

// environment returns that of the user's commands, which must reach the same cluster. Call server first.
func (k *connection) environment() []string {
	if k.dir == "" {
		return os.Environ()
	}
	return append(variables.WithoutVault(os.Environ()), k.variables...)
}

// breakGlass logs an admin in for a ceremony until the command ends. A login that fails is only a warning, because some
// servers require none, and because a root token is how lost logins are repaired.
func (k *connection) breakGlass(ceremony *holder.Connection) error {
	certificate, err := k.access.BreakGlass()
	if err != nil {
		return err
	}
	logout, err := ceremony.Login(k.command.Context(), certificate)
	if err != nil {
		k.run.Say("warning: going on without a login: " + operator.ErrorOf(err).Message)
		return nil
	}
	k.logouts = append(k.logouts, logout)
	return nil
}

// authMount returns the value of --mount. An opened directory supplies its default.
func (k *connection) authMount() string {
	mount := flagValue(k.command, "mount")
	if k.run == nil || k.command.Flags().Changed("mount") {
		return mount
	}
	return cmp.Or(k.run.Provider.Cluster().AuthMount, mount)
}

// commandLine returns a command for a message that reaches the same cluster from the same place.
func (k *connection) commandLine(verb string) string {
	if k.isNamed {
		return k.dir.Command(verb)
	}
	return "imagebuild " + verb
}

// observe asks the nodes of the directory for their status.
func (k *connection) observe() (clusterdir.View, error) {
	r, err := k.open()
	if err != nil {
		return clusterdir.View{}, err
	}
	return r.Observe(k.command.Context())
}

// usesOwnToken reports whether the user has passed --with-token. No directory's cluster gets VAULT_TOKEN otherwise,
// because the token may belong to another cluster.
func usesOwnToken(c *cobra.Command) bool {
	on, _ := c.Flags().GetBool("with-token") // A flag that the command lacks is off.
	return on
}

func rootTokenFlag(c *cobra.Command) {
	c.Flags().Bool("with-token", false, "with DIR, use the root token in $VAULT_TOKEN")
}
