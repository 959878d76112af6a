package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	vault "github.com/hashicorp/vault/api"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/strictjson"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/rollout"
	"github.com/strongroom/strongroom/internal/image"
)

type rolloutFlags struct {
	image, user, passwordFile string
	apiPort, agentPort, size  int
	patience                  time.Duration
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
after it has stepped down.

For each node it waits until the cluster tolerates a failure, removes the node from the Raft configuration, runs COMMAND, and waits for a
new member that runs the image, is a voter, is healthy and passes its own verification. It stops at the first node that does not. It keeps
no state: after an interruption run it again, and it continues.

COMMAND destroys the node's machine and starts another one from the image. Its environment has STRONGROOM_NODE_ID, STRONGROOM_NODE_HOST and
STRONGROOM_IMAGE_VERSION. Without COMMAND the nodes and their order are printed, and nothing is changed.

It connects to the cluster with Vault's environment variables: VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT, VAULT_CLIENT_CERT and so on. It uses the same
CA certificates and client certificate for the agents.`,
		Example: `  imagebuild rollout --image out/image
  imagebuild rollout --image out/image -- sh -c 'aws autoscaling terminate-instance-in-auto-scaling-group \
      --instance-id "${STRONGROOM_NODE_ID%-*}" --no-should-decrement-desired-capacity'`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.check(c, args); err != nil {
				return &usageError{c.CommandPath(), err}
			}
			target, err := readTarget(f.image)
			if err != nil {
				return err
			}
			source, err := f.source()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return printPlan(c.Context(), c.OutOrStdout(), source, target)
			}
			r := &rollout.Rollout{
				Cluster: source, Target: target, Size: f.size, Timeout: f.patience, Settle: rolloutSettle, Interval: rolloutPace,
				Replace: func(ctx context.Context, m rollout.Member) error {
					return replaceBy(ctx, args, target, m, c.ErrOrStderr())
				},
				Print: func(line string) {
					fmt.Fprintf(c.OutOrStdout(), "%s  %s\n", time.Now().UTC().Format(time.TimeOnly), page.Printable(line))
				},
			}
			return r.Run(c.Context())
		},
	}
	c.Flags().StringVar(&f.image, "image", "", "output `DIR` of the bake, or its manifest.json")
	c.Flags().IntVar(&f.size, "size", 0, "expected number of members; 0: as many as now. Set it after an interrupted rollout, when one is missing")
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

// readTarget reads root hash and version from an image's manifest.
func readTarget(name string) (rollout.Target, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		name = filepath.Join(name, image.ManifestName)
	}
	content, err := text.ReadFile(name)
	if err != nil {
		return rollout.Target{}, fmt.Errorf("read the image's manifest: %w", err)
	}
	var manifest struct {
		Schema   string `json:"schema"`
		Version  string `json:"version"`
		RootHash string `json:"root_hash"`
	}
	if err := strictjson.Extensible(content, &manifest); err != nil {
		return rollout.Target{}, fmt.Errorf("read the image's manifest %s: %w", name, err)
	}
	if manifest.Schema != image.ManifestSchema || manifest.RootHash == "" {
		return rollout.Target{}, fmt.Errorf("%s is not an image manifest (%s)", name, image.ManifestSchema)
	}
	return rollout.Target{Root: manifest.RootHash, Version: manifest.Version}, nil
}

// source connects to the cluster with Vault's environment variables.
func (f *rolloutFlags) source() (*rollout.Source, error) {
	config := vault.DefaultConfig()
	if config.Error != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", config.Error)
	}
	client, err := vault.NewClient(config)
	if err != nil {
		return nil, fmt.Errorf("connect to the cluster: %w", err)
	}
	if client.Token() == "" {
		return nil, hints.With(errors.New("connect to the cluster: VAULT_TOKEN is not set"), "docs/upgrades.md has the policy for its token")
	}
	client.SetMaxRetries(0) // the rollout polls anyway
	transport, ok := config.HttpClient.Transport.(*http.Transport)
	if !ok {
		return nil, errors.New("connect to the agents: the Vault client has an unsupported transport")
	}
	trust := new(tls.Config)
	if transport.TLSClientConfig != nil {
		trust = transport.TLSClientConfig.Clone()
		trust.ServerName = "" // VAULT_TLS_SERVER_NAME is the cluster's name; an agent has that of its node
		trust.NextProtos = nil
	}
	s := &rollout.Source{
		Client: client, APIPort: f.apiPort, AgentPort: f.agentPort,
		Agents: &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, DisableKeepAlives: true}},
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

// printPlan shows what a rollout would do.
func printPlan(ctx context.Context, w io.Writer, source *rollout.Source, target rollout.Target) error {
	c, err := source.Look(ctx)
	if err != nil {
		return err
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
		} else if m.Root != target.Root {
			when = "unknown"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", page.Printable(m.ID), page.Printable(m.Host), role, page.Printable(strings.TrimSpace(m.Image)), page.Printable(verdict), when)
	}
	return table.Flush()
}

// replaceBy runs the user's command for one node.
func replaceBy(ctx context.Context, argv []string, target rollout.Target, m rollout.Member, output io.Writer) error {
	command := exec.CommandContext(ctx, argv[0], argv[1:]...)
	command.Env = append(os.Environ(), "STRONGROOM_NODE_ID="+m.ID, "STRONGROOM_NODE_HOST="+m.Host, "STRONGROOM_IMAGE_VERSION="+target.Version)
	command.Stdout, command.Stderr = output, output
	if err := command.Run(); err != nil {
		return fmt.Errorf("%s: %w", argv[0], err)
	}
	return nil
}
