package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	vault "github.com/hashicorp/vault/api"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/rollout"
	"github.com/strongroom/strongroom/internal/image/rollouttarget"
)

type rolloutFlags struct {
	image, user, passwordFile string
	apiPort, agentPort, size  int
	patience                  time.Duration
	configs                   []string
	all                       bool
	add                       string
}

const (
	// rolloutPace is the polling interval. Autopilot itself updates every two seconds.
	rolloutPace = 2 * time.Second
	// rolloutSettle is how long a new node may fail, until its server has opened its ports and locked its memory.
	rolloutSettle = 90 * time.Second
)

func newRolloutCommand() *cobra.Command {
	var f rolloutFlags
	c := &cobra.Command{
		Use:   "rollout --image DIR [-- COMMAND [ARG]...]",
		Short: "Replace the nodes of a cluster with a new image, one by one",
		Long: `rollout replaces the nodes of a cluster that run another image: standbys first, the oldest version first, and the active node last,
after it has stepped down. With --node-config it also replaces nodes whose node.hcl is outdated, and with --all every node.

For each node it takes the cluster's retirement lock, waits until the active node has heard from the remaining voters, removes the node from
the Raft configuration, runs COMMAND, and waits for a new member that runs the image, is a voter, is healthy and passes its own verification.
It stops at the first node that does not. It refuses an image whose server could not join before it changes anything.

COMMAND destroys the node's machine and starts another one from the image. Its environment has STRONGROOM_NODE_ID, STRONGROOM_NODE_HOST and
STRONGROOM_IMAGE_VERSION. Without COMMAND the nodes and their order are printed, and nothing is changed.

With --add each new node joins before an old one is removed, so the cluster never has fewer voters than it should. The shell command of --add
starts one machine; its environment has STRONGROOM_IMAGE_VERSION, and in STRONGROOM_SIZE the number of machines with the new one. COMMAND then
only destroys a machine.

The cluster keeps the progress and the intended size. After a failure or an interruption, run the same command again: it continues, and
removes no healthy node while one is missing.

It connects to the cluster with Vault's environment variables: VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT, VAULT_CLIENT_CERT and so on. It uses the same
CA certificates and client certificate for the agents. A node's certificate must be valid for its own address or for the cluster's name, which is
VAULT_TLS_SERVER_NAME or else the host of VAULT_ADDR.`,
		Example: `  imagebuild rollout --image out/image
  imagebuild rollout --image out/image -- sh -c 'aws autoscaling terminate-instance-in-auto-scaling-group \
      --instance-id "${STRONGROOM_NODE_ID%-*}" --no-should-decrement-desired-capacity'
  imagebuild rollout --image out/image --node-config node.hcl --add ./add.sh -- ./destroy.sh`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.check(c, args); err != nil {
				return &usageError{c.CommandPath(), err}
			}
			target, err := rollouttarget.Read(f.image, f.configs)
			if err != nil {
				return err
			}
			source, err := f.source()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return printPlan(c.Context(), c.OutOrStdout(), source, target, f.all)
			}
			r := &rollout.Rollout{
				Cluster: source, Target: target, All: f.all, Size: f.size, Timeout: f.patience, Settle: rolloutSettle, Interval: rolloutPace,
				Replace: func(ctx context.Context, m rollout.Member) error {
					return replaceBy(ctx, args, target, m, c.ErrOrStderr())
				},
				Print: func(line string) {
					fmt.Fprintf(c.OutOrStdout(), "%s  %s\n", time.Now().UTC().Format(time.TimeOnly), page.Printable(line))
				},
			}
			if f.add != "" {
				r.Add = func(ctx context.Context, members int) error {
					return runFor(ctx, []string{"sh", "-c", f.add}, target, c.ErrOrStderr(), "STRONGROOM_SIZE="+strconv.Itoa(members))
				}
			} else if target.Release == "" {
				r.Print("warning: the image does not say which release its server is; a node with an older one than the cluster cannot join")
			}
			return r.Run(c.Context())
		},
	}
	c.Flags().StringVar(&f.image, "image", "", "output `DIR` of the bake, or its manifest.json")
	c.Flags().IntVar(&f.size, "size", 0, "intended number of members; 0: that of an unfinished rollout, or else as many as now")
	c.Flags().StringArrayVar(&f.configs, "node-config", nil, "also replace nodes that have booted with another node.hcl than this `FILE`; repeat it if the nodes have different ones")
	c.Flags().BoolVar(&f.all, "all", false, "replace every node, whatever it runs")
	c.Flags().StringVar(&f.add, "add", "", "shell `COMMAND` that starts a spare machine, so that each new node joins before an old one is removed")
	c.Flags().DurationVar(&f.patience, "patience", 20*time.Minute, "timeout of each wait: for a new node, or for a healthy cluster")
	c.Flags().IntVar(&f.apiPort, "api-port", 8200, "`PORT` of the servers' API")
	c.Flags().IntVar(&f.agentPort, "agent-port", 9810, "`PORT` of the agents")
	c.Flags().StringVar(&f.user, "agent-user", "", "`USER` for the agents, if node.hcl has basic_auth")
	c.Flags().StringVar(&f.passwordFile, "agent-password-file", "", "`FILE` with that user's password")
	return c
}

// check reports all errors of the command line at once.
func (f *rolloutFlags) check(c *cobra.Command, args []string) error {
	var mistakes []error
	if f.image == "" {
		mistakes = append(mistakes, errors.New("--image is required"))
	}
	if at := c.ArgsLenAtDash(); len(args) > 0 && at != 0 {
		mistakes = append(mistakes, fmt.Errorf("unexpected argument %q: write COMMAND after --", args[0]))
	}
	if (f.user == "") != (f.passwordFile == "") {
		mistakes = append(mistakes, errors.New("--agent-user and --agent-password-file require each other"))
	}
	if f.size < 0 {
		mistakes = append(mistakes, fmt.Errorf("--size: %d is negative", f.size))
	}
	if f.patience <= 0 {
		mistakes = append(mistakes, fmt.Errorf("--patience: %s is not positive", f.patience))
	}
	for flag, port := range map[string]int{"--api-port": f.apiPort, "--agent-port": f.agentPort} {
		if port < 1 || port > 65535 {
			mistakes = append(mistakes, fmt.Errorf("%s: %d is not a port", flag, port))
		}
	}
	return errors.Join(mistakes...)
}

// source connects to the cluster with Vault's environment variables.
func (f *rolloutFlags) source() (*rollout.Source, error) {
	config := vault.DefaultConfig()
	if config.Error != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", config.Error)
	}
	transport, ok := config.HttpClient.Transport.(*http.Transport)
	if !ok {
		return nil, errors.New("connect to the agents: the Vault client has an unsupported transport")
	}
	client, err := vault.NewClient(config)
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	if client.Token() == "" {
		return nil, hints.With(errors.New("connect to the cluster: VAULT_TOKEN is not set"), "docs/upgrades.md has the policy for its token")
	}
	client.SetMaxRetries(0) // the rollout polls anyway
	address, err := url.Parse(client.Address())
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	name := cmp.Or(transport.TLSClientConfig.ServerName, address.Hostname())
	config.HttpClient.Transport = rollout.EitherName(transport, name)
	agents := rollout.EitherName(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: transport.TLSClientConfig}, name)
	s := &rollout.Source{Client: client, Agents: &http.Client{Transport: agents}, APIPort: f.apiPort, AgentPort: f.agentPort}
	if f.user != "" {
		password, err := readLine(f.passwordFile)
		if err != nil {
			return nil, fmt.Errorf("--agent-password-file: %w", err)
		}
		s.User, s.Password = f.user, string(password)
	}
	return s, nil
}

// printPlan shows what a rollout would do.
func printPlan(ctx context.Context, w io.Writer, source *rollout.Source, target rollout.Target, all bool) error {
	c, err := rollout.Look(ctx, source)
	if err != nil {
		return err
	}
	if all {
		target.Old = c.IDs()
	}
	order := map[string]int{}
	for i, m := range c.Order(target) {
		order[m.ID] = i + 1
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tHOST\tROLE\tIMAGE\tVERDICT\tREPLACED")
	for _, m := range c.Members {
		role, verdict, when := "standby", string(m.Verdict), "no: runs "+target.Version
		switch {
		case m.Active:
			role = "active"
		case !m.Voter:
			role = "non-voter"
		}
		if !m.Healthy {
			role += ", not healthy"
		}
		if m.AgentError != nil {
			verdict = m.AgentError.Error()
		}
		if place, outdated := order[m.ID]; outdated {
			when = fmt.Sprint(place)
			if why := target.Outdated(m); why != rollout.ForImage {
				when += ": " + why
			}
		} else if m.Root != target.Root {
			when = "unknown"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", page.Printable(m.ID), page.Printable(m.Host), role, page.Printable(strings.TrimSpace(m.Image)), page.Printable(verdict), when)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	if err := target.Admits(c); err != nil && len(order) > 0 {
		fmt.Fprintf(w, "\nThe rollout would be refused: %s\n", err)
	}
	return nil
}

// replaceBy runs the user's command for one node.
func replaceBy(ctx context.Context, argv []string, target rollout.Target, m rollout.Member, output io.Writer) error {
	return runFor(ctx, argv, target, output, "STRONGROOM_NODE_ID="+m.ID, "STRONGROOM_NODE_HOST="+m.Host)
}

// runFor runs one of the user's commands, with more variables in its environment.
func runFor(ctx context.Context, argv []string, target rollout.Target, output io.Writer, variables ...string) error {
	command := exec.CommandContext(ctx, argv[0], argv[1:]...)
	command.Env = append(append(os.Environ(), variables...), "STRONGROOM_IMAGE_VERSION="+target.Version)
	command.Stdout, command.Stderr = output, output
	if err := command.Run(); err != nil {
		return fmt.Errorf("%s: %w", argv[0], err)
	}
	return nil
}
