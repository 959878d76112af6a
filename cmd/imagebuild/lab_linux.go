package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/supervisor"
)

// mostNodes is what fits onto the lab's network.
const mostNodes = 15

func newLabCommand() *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use:   "lab",
		Short: "Run a cluster of virtual machines from a baked image, and inject faults",
		Long: `lab runs a test cluster of virtual machines on this host. It boots the nodes from an image on an isolated network,
gives each node its credentials, and waits until the nodes have passed their checks and formed a cluster. You can then
cut a node's power, disconnect it, or replace it, and practise the runbooks. The lab needs no root privileges.

A background process keeps the lab running until you run "imagebuild lab down". A node boots in seconds with /dev/kvm.
Without it, QEMU emulates the processor and a boot takes minutes.

The lab of "imagebuild init DIR" is separate. Only the commands unplug and remove act on it.`,
		Example: `  imagebuild lab up out/image                             # three nodes, unsealed by the lab
  imagebuild lab up --seal transit --vault-binary vault   # auto-unseal by another Vault on this host
  imagebuild lab status                                   # verdicts, Raft roles and addresses
  eval "$(imagebuild lab env)"; vault operator raft list-peers
  imagebuild node status                                  # with the context that lab env has set
  imagebuild lab kill node-1; imagebuild lab start node-1
  imagebuild lab drill lost-quorum
  imagebuild lab down`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.PersistentFlags().StringVar(&dir, "state", "", "`DIR` for the lab's sockets, disks and consoles (default $XDG_STATE_HOME/strongroom/lab)")
	// where is the state directory, as the flag or the default has it.
	where := func() (string, error) {
		if dir != "" {
			return filepath.Abs(dir)
		}
		return supervisor.DefaultDir()
	}
	c.AddCommand(
		newLabUpCommand(where),
		newLabStatusCommand(where),
		newLabEnvCommand(where),
		newLabLogCommand(where),
		labVerb(where, supervisor.Kill, "kill NODE", "cuts the power of",
			"Cut the power of a node", "The node keeps its disk, and \"lab start\" boots it again."),
		labVerb(where, supervisor.Start, "start NODE", "boots",
			"Boot a node again from its disk", "It waits for the node's verdict."),
		labVerb(where, supervisor.PowerOff, "poweroff NODE", "shuts down",
			"Press the power button of a node, and wait for its shutdown", "An active node steps down first."),
		labVerb(where, supervisor.Cut, "cut NODE", "disconnects",
			"Disconnect a node from the network", "The link stays up, and packets are dropped. \"lab heal\" reconnects the node."),
		labVerb(where, supervisor.Heal, "heal [NODE]", "reconnects",
			"Reconnect a node to the network, or all nodes", ""),
		labVerb(where, supervisor.Replace, "replace NODE", "destroys and replaces",
			"Replace a node with a new one", "The old node is killed and removed from the cluster. The new one has an empty disk and another node ID."),
		newLabDrillCommand(where),
		newLabDownCommand(where),
		newLabRackCommand(),
		newLabUnplugCommand(),
		newLabRemoveCommand(),
		newLabServeCommand(),
		newLabSupervisorCommand(),
	)
	return c
}

func newLabUpCommand(where func() (string, error)) *cobra.Command {
	o := imagelab.ClusterOptions{Operator: true}
	var format *string
	c := &cobra.Command{
		Use:   "up [IMAGE]",
		Short: "Start a cluster, and wait until its nodes have joined",
		Long: `up boots the nodes, initialises the first node that passes its checks, and waits until the others have joined it.
IMAGE is the output directory of a bake, out/image by default.

With --seal shamir, the lab keeps the only unseal key and unseals every node. With --seal transit, it starts another
Vault on this host to act as the seal. That Vault keeps its data in memory and ends with the lab.

If you interrupt the command, it removes the lab. If a node does not pass or does not join, the lab keeps running so
that you can examine it with "imagebuild lab status" and "imagebuild lab log NODE".`,
		Example: `  imagebuild lab up out/image --nodes 3
  imagebuild lab up --seal transit --vault-binary /usr/bin/vault`,
		Args: optionalImage(&o.Image),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkLab(c, &o); err != nil {
				return err
			}
			dir, err := where()
			if err != nil {
				return err
			}
			program, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this program: %w", err)
			}
			status, err := supervisor.Up(c.Context(), []string{program, "lab", "supervise"}, dir, o, c.ErrOrStderr())
			switch {
			case errors.Is(err, context.Canceled):
				return errors.New("interrupted; the lab was removed")
			case status == nil:
				return err
			}
			if failing := status.Failing(); err == nil && len(failing) > 0 {
				err = hints.With(fmt.Errorf("the verdict of %s is not pass", strings.Join(failing, ", ")), "see its report, or `imagebuild lab log "+failing[0]+"`")
			}
			return errors.Join(writeLabStatus(c, status, *format), err)
		},
	}
	c.Flags().StringVar(&o.Image, "image", "out/image", "output `DIR` of the bake; the same as the argument IMAGE")
	format = formatFlag(c, textOrJSON)
	c.Flags().IntVar(&o.Nodes, "nodes", 3, "number of nodes")
	c.Flags().StringVar(&o.Seal, "seal", imagelab.SealShamir, "seal of the cluster: shamir or transit")
	c.Flags().StringVar(&o.VaultBinary, "vault-binary", "", "Vault program for --seal transit (default $VAULT_BINARY, or vault in PATH)")
	c.Flags().IntVar(&o.MemoryMiB, "memory", 1536, "memory of each node in MiB")
	c.Flags().IntVar(&o.CPUs, "cpus", 2, "processors of each node; without KVM, a node may get fewer")
	c.Flags().IntVar(&o.Boots, "boots", 0, "number of nodes that boot at once (default all with KVM, one per processor without)")
	commandline.Timeout(c, &o.Timeout, 15*time.Minute, "wait this `TIME` for each node to pass its checks, and then to join")
	return c
}

// checkLab checks the flags before anything is started.
func checkLab(c *cobra.Command, o *imagelab.ClusterOptions) error {
	usage := func(format string, args ...any) error {
		return &usageError{c.CommandPath(), fmt.Errorf(format, args...)}
	}
	if o.Nodes < 1 || o.Nodes > mostNodes {
		return usage("--nodes %d: want 1 to %d", o.Nodes, mostNodes)
	}
	if o.MemoryMiB < 512 || o.CPUs < 1 || o.Boots < 0 || o.Timeout <= 0 {
		return usage("want --memory of at least 512, --cpus of at least 1, and neither --boots nor --timeout negative")
	}
	switch o.Seal {
	case imagelab.SealShamir:
		if o.VaultBinary != "" {
			return usage("--vault-binary requires --seal transit")
		}
	case imagelab.SealTransit:
		path, err := transitProgram(o.VaultBinary)
		if err != nil {
			return usage("--seal transit requires a Vault program: %v: set --vault-binary", err)
		}
		o.VaultBinary = path
	default:
		return usage("--seal %q: want shamir or transit", o.Seal)
	}
	// The supervisor has another working directory.
	image, err := filepath.Abs(o.Image)
	if err != nil {
		return err
	}
	o.Image = image
	return nil
}

// transitProgram returns the absolute path of the Vault that acts as the lab's seal.
func transitProgram(flag string) (string, error) {
	path, err := exec.LookPath(cmp.Or(flag, os.Getenv("VAULT_BINARY"), "vault"))
	if err != nil {
		return "", err
	}
	return filepath.Abs(path)
}

func newLabStatusCommand(where func() (string, error)) *cobra.Command {
	var format *string
	c := &cobra.Command{
		Use:   "status",
		Short: "Show nodes, verdicts, Raft roles and addresses",
		Long: `status queries every node for its report, and the active node for the members of the cluster. The addresses are on
this host's loopback interface; their certificates are issued by the lab's own CA (see "lab env").`,
		Example: `  imagebuild lab status
  imagebuild lab status --format json`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			reply, err := queryLab(c, where, supervisor.Status, "", io.Discard)
			if err != nil {
				return err
			}
			return writeLabStatus(c, reply.Status, *format)
		},
	}
	format = formatFlag(c, textOrJSON, commandline.JSON)
	return c
}

func writeLabStatus(c *cobra.Command, status *imagelab.Status, format string) error {
	if format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), status)
	}
	return imagelab.WriteStatus(c.OutOrStdout(), *status)
}

func newLabEnvCommand(where func() (string, error)) *cobra.Command {
	return &cobra.Command{
		Use:   "env",
		Short: "Print the environment of a Vault client for this lab, root token included",
		Long: `env prints shell commands that point the Vault CLI at the lab. They set VAULT_ADDR to the active node, VAULT_CACERT to
the lab's CA, and VAULT_TOKEN to the root token of the lab's cluster. They also point "imagebuild node" at a context
with an admin's certificate for the lab's nodes.`,
		Example: `  eval "$(imagebuild lab env)"; vault status`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			reply, err := queryLab(c, where, supervisor.Env, "", io.Discard)
			if err != nil {
				return err
			}
			variables := [][2]string{{"VAULT_ADDR", reply.Env.Address}, {"VAULT_CACERT", reply.Env.CA}, {"VAULT_TOKEN", reply.Env.Token}}
			if file := reply.Env.Context; file != "" {
				variables = append(variables, [2]string{nodeclient.FileVariable, file}, [2]string{nodeclient.ContextVariable, "lab"})
			}
			for _, v := range variables {
				fmt.Fprintf(c.OutOrStdout(), "export %s=%s\n", v[0], quoted(v[1]))
			}
			return nil
		},
	}
}

// quoted quotes a value for a shell.
func quoted(value string) string { return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'" }

func newLabLogCommand(where func() (string, error)) *cobra.Command {
	return &cobra.Command{
		Use:   "log NODE",
		Short: "Print the serial console of a node since its last start",
		Long: `log prints what the firmware, the kernel and systemd have written to a node's serial console. If the gate keeps the
server down, the reason is there too. The command prints the console once and does not follow it.`,
		Example: `  imagebuild lab log node-1 | tail`,
		Args:    oneNode,
		RunE: func(c *cobra.Command, args []string) error {
			reply, err := queryLab(c, where, supervisor.Status, "", io.Discard)
			if err != nil {
				return err
			}
			for _, n := range reply.Status.Nodes {
				if n.Name != args[0] {
					continue
				}
				console, err := os.Open(n.Console)
				if err != nil {
					return fmt.Errorf("read the console of %s: %w", n.Name, err)
				}
				defer console.Close()
				_, err = io.Copy(c.OutOrStdout(), console)
				return err
			}
			return unknownLabNode(args[0])
		},
	}
}

// labVerb is a command that does one thing to one node.
func labVerb(where func() (string, error), verb supervisor.Verb, use, does, short, long string) *cobra.Command {
	optional := strings.Contains(use, "[")
	c := &cobra.Command{
		Use:     use,
		Short:   short,
		Long:    strings.TrimSpace(short + ".\n" + long),
		Example: "  imagebuild lab " + strings.NewReplacer("[", "", "]", "", "NODE", "node-1").Replace(use),
		Args: func(c *cobra.Command, args []string) error {
			if optional && len(args) == 0 {
				return nil
			}
			return oneNode(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			name := ""
			if len(args) > 0 {
				name = args[0]
			}
			if err := confirmInLab(c, where, "The lab "+does, name); err != nil {
				return err
			}
			_, err := queryLab(c, where, verb, name, c.ErrOrStderr())
			return err
		},
	}
	return commandline.Changes(c, commandline.Change{What: "the lab: " + does + " a node", Unattended: commandline.Acts})
}

// confirmInLab has an action confirmed, whose sentence ends with the node's name, or else with the names of all nodes.
func confirmInLab(c *cobra.Command, where func() (string, error), action, node string) error {
	return commandline.Confirm(c, func() (commandline.Plan, error) {
		var plan commandline.Plan
		reply, err := queryLab(c, where, supervisor.Status, "", io.Discard)
		if err != nil {
			return plan, err
		}
		var names []string
		for _, n := range reply.Status.Nodes {
			if node == "" || n.Name == node {
				names = append(names, n.Name)
			}
		}
		if len(names) == 0 {
			return plan, unknownLabNode(node)
		}
		plan.Step("%s %s.", action, strings.Join(names, ", "))
		return plan, nil
	})
}

func unknownLabNode(name string) error {
	return hints.With(fmt.Errorf("the lab has no node %q", name), "`imagebuild lab status` lists them")
}

func newLabDownCommand(where func() (string, error)) *cobra.Command {
	c := &cobra.Command{
		Use:   "down",
		Short: "Stop the lab and remove its files",
		Long: `down kills the virtual machines and removes disks, consoles and keys. It also cleans up after a crash of the
supervisor.`,
		Example: `  imagebuild lab down`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			dir, err := where()
			if err != nil {
				return err
			}
			err = commandline.Confirm(c, func() (plan commandline.Plan, _ error) {
				// The supervisor is not asked, because it may have crashed.
				if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
					return plan, hintNoLab(supervisor.ErrNoLab, dir)
				}
				plan.Step("Kill the virtual machines of the lab in %s, and remove their disks, consoles and keys.", dir)
				return plan, nil
			})
			if err != nil {
				return err
			}
			return hintNoLab(supervisor.TakeDown(c.Context(), dir), dir)
		},
	}
	return commandline.Changes(c, commandline.Change{
		What:       "the lab: destroys its machines and their data",
		Unattended: commandline.Acts,
	})
}

// newLabSupervisorCommand is what `lab up` leaves in the background.
func newLabSupervisorCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "supervise",
		Hidden: true,
		Args:   noArguments,
		RunE: func(*cobra.Command, []string) error {
			return supervisor.Serve(func(ctx context.Context, o imagelab.ClusterOptions) (supervisor.Lab, error) {
				return imagelab.NewCluster(ctx, o)
			})
		},
	}
}

// oneNode requires the name of one node.
func oneNode(c *cobra.Command, args []string) error {
	if len(args) != 1 {
		return &usageError{c.CommandPath(), fmt.Errorf("want the name of one node, got %d", len(args))}
	}
	return nil
}

func queryLab(c *cobra.Command, where func() (string, error), verb supervisor.Verb, node string, progress io.Writer) (supervisor.Reply, error) {
	dir, err := where()
	if err != nil {
		return supervisor.Reply{}, err
	}
	reply, err := supervisor.Do(c.Context(), dir, verb, node, progress)
	return reply, hintNoLab(err, dir)
}

// hintNoLab adds the directory and a hint to the error that there is no lab.
func hintNoLab(err error, dir string) error {
	if errors.Is(err, supervisor.ErrNoLab) {
		return hints.With(fmt.Errorf("%w in %s", err, dir), "`imagebuild lab up out/image`")
	}
	return err
}
