package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

type rolloutFlags struct {
	image, user, passwordFile string
	apiPort, agentPort, size  int
	timeout                   time.Duration
	configs                   []string
	all, adopt, dryRun        bool
	inPlace                   inPlaceFlags
	add, test                 string
	tolerate                  []string
	format                    *string
}

func newRolloutCommand() *cobra.Command {
	var f rolloutFlags
	var command []string
	c := &cobra.Command{
		Use:   "rollout --image DIR [-- COMMAND [ARG]...]",
		Short: "Move the nodes of a cluster to a new image, one by one",
		Long: `rollout replaces every node of a cluster that does not run IMAGE, which is the output directory of a bake or its
manifest.json. It replaces the standbys first, beginning with the oldest version. The active node steps down and is
replaced last. With --node-config, it also replaces nodes whose node.hcl is outdated. With --replace-all, it replaces
every node.

With neither COMMAND nor --in-place, it only prints the nodes and the order in which it would replace them.

With COMMAND, it first checks that the image's server can join the cluster. Then it does the following for each node,
and stops at the first failure:

  1. It takes the cluster's retirement lock, and waits until the active node has heard from the remaining voters.
  2. It removes the node from the Raft configuration.
  3. It runs COMMAND, which must destroy the node's machine and start a new one from the image. COMMAND gets
     STRONGROOM_NODE_ID, STRONGROOM_NODE_HOST and STRONGROOM_IMAGE_VERSION in its environment.
  4. It waits for a new member that runs the image, is a healthy voter, and passes its own verification.

With --add, each new node joins before an old one is removed, so the cluster never has too few voters. The shell command
of --add starts one machine, and COMMAND only destroys one. The --add command gets STRONGROOM_IMAGE_VERSION, and in
STRONGROOM_SIZE the number of machines including the new one.

With --adopt, it also replaces servers that have no agent, which moves an existing cluster onto nodes. This requires
--add. Before the last of those servers is removed, a new node must serve as the active node and pass the command of
--smoke-test. If it fails, the old server becomes active again and stays.

With --in-place, it keeps the machines, their data and their node ids, and needs no COMMAND. The nodes must have two
slots, and the rollout reaches them through the operator API, as imagebuild node upgrade does. It stages the image on
all nodes, and then reboots one at a time in the same order. It stops at the first node that falls back to its previous
image. Pass --dry-run to see the plan, and whether every node accepts the image. Here --node-config only checks the
nodes' files against the image.

Without --node-config, the rollout warns if the image may refuse a node.hcl that the members have accepted.

The rollout stops if a new node could not take over as the active node, because it cannot use an audit device, lacks a
plugin or has shorter lease times than the cluster. It also stops while the cluster is changing its seal. On
OpenBao, it stops if node.hcl declares an audit device differently than the cluster has stored it. Pass --node-config to
learn that before the first node is replaced.

The cluster stores the rollout's progress and its intended size. After a failure or an interruption, run the same
command again. It continues where it stopped, and it does not remove a healthy node while another node is missing. It does
not run COMMAND again where a successor may be starting.

With the directory of a cluster, the command logs in by itself, which requires an admin.

Otherwise it connects with Vault's environment variables, such as VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT and
VAULT_CLIENT_CERT. If node.hcl has an operator block, the agents get the certificate of the selected context, and
otherwise the same certificates as the servers. A node's certificate must be valid either for the node's own address or
for the cluster's name, which is VAULT_TLS_SERVER_NAME or else the host of VAULT_ADDR.`,
		Example: `  imagebuild rollout out/image
  imagebuild rollout out/image -- sh -c 'aws autoscaling terminate-instance-in-auto-scaling-group \
      --instance-id "${STRONGROOM_NODE_ID%-*}" --no-should-decrement-desired-capacity'
  imagebuild rollout out/image --node-config node.hcl --add ./add.sh -- ./destroy.sh
  imagebuild rollout out/image --adopt --add ./add.sh -- ./stop.sh
  imagebuild rollout out/image --in-place
  imagebuild rollout prod prod/out/image --in-place --dry-run`,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c, command) },
	}
	f.format = formatFlag(c, textOrJSON)
	c.Flags().StringVar(&f.image, "image", "", "output `DIR` of the bake; the same as the argument IMAGE")
	c.Flags().IntVar(&f.size, "size", 0, "intended number of members (default: the size that an unfinished rollout stored, or else the current size)")
	c.Flags().StringArrayVar(&f.configs, "node-config", nil, "check `FILE` against the image, and also replace nodes whose node.hcl differs from it; repeat the flag if the nodes use different files")
	c.Flags().BoolVar(&f.all, "replace-all", false, "replace every node, whatever it runs")
	c.Flags().StringVar(&f.add, "add", "", "shell `COMMAND` that starts a spare machine, so that each new node joins before an old one is removed")
	c.Flags().BoolVar(&f.adopt, "adopt", false, "also replace members that have no agent; requires --add")
	c.Flags().StringVar(&f.test, "smoke-test", "", "with --adopt: shell `COMMAND` that must succeed while a new node is active")
	c.Flags().StringSliceVar(&f.tolerate, "tolerate", nil, "go on in spite of obstacles of this `KIND`: audit, plugins, leases, shares or backups")
	commandline.Timeout(c, &f.timeout, 20*time.Minute,
		"wait this `TIME` for each new node, and for the cluster to become healthy")
	c.Flags().IntVar(&f.apiPort, "api-port", 8200, "`PORT` of the servers' API")
	c.Flags().IntVar(&f.agentPort, "agent-port", rollout.DefaultAgentPort, "`PORT` of the agents")
	c.Flags().StringVar(&f.user, "agent-user", "", "log in to the agents as `USER`, if node.hcl sets basic_auth and you have no context")
	c.Flags().StringVar(&f.passwordFile, "agent-password-file", "", "`FILE` with the password of --agent-user")
	f.inPlace.register(c)
	checkFlags(c, func(c *cobra.Command, args []string) (err error) {
		f.dryRun = commandline.DryRun(c)
		command, err = f.check(c, args)
		return err
	})
	onCluster(c, clusterUse{arguments: "IMAGE [flags] [-- COMMAND [ARG]...]", fallback: f.fallback})
	return commandline.Changes(c, commandline.Change{
		What: "the cluster: replaces its nodes, or reboots them into a new image",
	})
}

func (f *rolloutFlags) run(c *cobra.Command, command []string) error {
	files := rollout.Files{Image: f.image, NodeConfigs: f.configs, InPlace: f.inPlace.on}
	target, err := files.ReadTarget(func(finding string) { c.PrintErrln(finding) })
	if err != nil {
		return err
	}
	target.Tolerate = f.tolerate
	source, err := f.source(c)
	if err != nil {
		return err
	}
	session, err := clusterOf(c).optionalSession()
	if err != nil {
		return err
	}
	if session != nil {
		defer session.Close()
		target.UnfetchedBackup = func(ctx context.Context, id string) time.Time { return removal.UnfetchedBackup(ctx, session, id) }
	}
	r := rollout.New(source, target, f.timeout, func(line string) {
		fmt.Fprintf(c.OutOrStdout(), "%s  %s\n", time.Now().UTC().Format(time.TimeOnly), page.Printable(withNames(c, line)))
	})
	r.All = f.all
	r.Adopt = f.adopt
	r.Size = f.size
	r.OtherSize = "pass another --size"
	if f.inPlace.on {
		f.inPlace.nodes.wait = f.timeout
		slots, disk, err := f.inPlace.open(c, f.image)
		if err != nil {
			return err
		}
		defer disk.Close()
		r.InPlace = slots
	} else {
		r.ReplaceWith(rollout.Replacement{Add: f.add, Destroy: command, SmokeTest: f.test}, execTo(c.ErrOrStderr(), clusterOf(c).environment()))
	}
	if f.plans(command) {
		return f.printPlan(c, r)
	}
	if err := f.saveAuditLogs(c, r, session); err != nil {
		return err
	}
	if err := f.confirm(c, r, command); err != nil {
		return err
	}
	return r.Apply(c.Context())
}

// saveAuditLogs has a rollout save the audit log of each machine that it replaces. The session may be nil.
func (f *rolloutFlags) saveAuditLogs(c *cobra.Command, r *rollout.Rollout, session *nodeclient.Session) error {
	if f.inPlace.on {
		return nil
	}
	if session == nil {
		printErrLine(c, "warning: without a context, the audit entries that a machine has not uploaded are lost with it; see imagebuild help audit-copies")
		return nil
	}
	saver, err := clusterOf(c).auditSaver(session, "pass --tolerate "+rollout.LostBackups, r.Print)
	if err != nil {
		return err
	}
	saver.Risked = slices.Contains(f.tolerate, rollout.LostBackups)
	r.Audit = removal.MemberAudit{Audit: saver, Session: session}
	return nil
}

// plans reports whether the command line only asks for the plan.
func (f *rolloutFlags) plans(command []string) bool {
	return f.dryRun || len(command) == 0 && !f.inPlace.on
}

// check takes the image from the arguments and returns COMMAND. It reports all errors of the command line at once.
func (f *rolloutFlags) check(c *cobra.Command, args []string) (command []string, _ error) {
	if at := argsLenAtDash(c); at >= 0 {
		args, command = args[:at], args[at:]
	}
	mistakes := f.inPlace.mistakes(c, command)
	if len(args) > 0 && !c.Flags().Changed("image") {
		f.image, args = args[0], args[1:]
	}
	if f.image == "" {
		mistakes = append(mistakes, errors.New("name the image, as an argument or with --image"))
	}
	if len(args) > 0 {
		mistakes = append(mistakes, fmt.Errorf("unexpected argument %q: write COMMAND after --", args[0]))
	}
	if !f.plans(command) && *f.format != commandline.Text {
		mistakes = append(mistakes, fmt.Errorf("--format %s is for the plan: leave out COMMAND or --format, or pass --dry-run", *f.format))
	}
	if f.plans(command) && commandline.Agreed(c) {
		mistakes = append(mistakes, errors.New("--yes requires COMMAND or --in-place"))
	}
	if (f.user == "") != (f.passwordFile == "") {
		mistakes = append(mistakes, errors.New("--agent-user and --agent-password-file require each other"))
	}
	if f.adopt && f.add == "" && len(command) > 0 {
		mistakes = append(mistakes, errors.New("--adopt requires --add, because each new node joins before a server is removed"))
	}
	if f.test != "" && !f.adopt {
		mistakes = append(mistakes, errors.New("--smoke-test requires --adopt"))
	}
	for _, kind := range f.tolerate {
		if !slices.Contains(failover.Kinds, failover.Kind(kind)) && kind != rollout.LostShares && kind != rollout.LostBackups {
			mistakes = append(mistakes, fmt.Errorf("--tolerate: %q is not audit, plugins, leases, shares or backups", kind))
		}
	}
	if f.size < 0 {
		mistakes = append(mistakes, fmt.Errorf("--size: %d is negative", f.size))
	}
	if f.timeout <= 0 {
		mistakes = append(mistakes, fmt.Errorf("--timeout: %s is not positive", f.timeout))
	}
	for flag, port := range map[string]int{"--api-port": f.apiPort, "--agent-port": f.agentPort} {
		if port < 1 || port > 65535 {
			mistakes = append(mistakes, fmt.Errorf("%s: %d is not a port", flag, port))
		}
	}
	return command, errors.Join(mistakes...)
}

func (f *rolloutFlags) fallback([]string) fallback {
	if f.inPlace.on {
		return toVariables | toContext
	}
	return toVariables
}

func (f *rolloutFlags) connect(c *cobra.Command) (*rollout.Source, error) {
	cluster := clusterOf(c)
	if cluster.dir == "" {
		s, err := rollout.FromEnvironment(f.apiPort, f.agentPort)
		if err != nil {
			return nil, err
		}
		return s, cluster.withContextCertificate(s.OfferOperator)
	}
	server, err := cluster.server(clusterdir.RolloutLogin, vaultclient.Needs{})
	if err != nil {
		return nil, err
	}
	s, err := rollout.FromMember(server, f.agentPort)
	if err == nil && c.Flags().Changed("api-port") {
		s.APIPort = f.apiPort
	}
	return s, err
}

// source connects to the servers and the agents.
func (f *rolloutFlags) source(c *cobra.Command) (*rollout.Source, error) {
	s, err := f.connect(c)
	if err != nil {
		return nil, err
	}
	if f.user != "" {
		password, err := readLine(f.passwordFile)
		if err != nil {
			return nil, fmt.Errorf("--agent-password-file: %w", err)
		}
		s.User, s.Password = f.user, string(password)
	}
	return s, nil
}

// execTo runs the user's commands.
func execTo(output io.Writer, environment []string) rollout.Exec {
	return func(ctx context.Context, argv, variables []string) error {
		command := exec.CommandContext(ctx, argv[0], argv[1:]...)
		command.Env = slices.Concat(environment, variables)
		command.Stdout = output
		command.Stderr = output
		if err := command.Run(); err != nil {
			return fmt.Errorf("%s: %w", argv[0], err)
		}
		return nil
	}
}
