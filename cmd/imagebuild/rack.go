package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/platform/baremetal"
	"github.com/strongroom/strongroom/internal/platform/baremetal/rack"
	"github.com/strongroom/strongroom/internal/reconcile/departure"
)

func newRackCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "rack",
		Short: "Take physical machines from empty disks to a cluster",
		Long: `rack installs, watches, replaces and erases the machines of an inventory. It controls them through their BMCs, or
answers their network boot as a proxy DHCP server. It asks the nodes through the operator's API, so it needs a context,
or the directory of a cluster. "imagebuild help rack-commands" describes the inventory and the image.`,
		Example: `  imagebuild rack plan
  imagebuild rack up`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newRackDiscoverCommand(), newRackCheckCommand(), newRackPlanCommand(), newRackUpCommand(),
		newRackStatusCommand(), newRackEraseCommand(true), newRackEraseCommand(false))
	return c
}

// rackFlags are the flags of the rack commands. Each command registers those that it has.
type rackFlags struct {
	nodeTarget
	inventory string
	restart   bool
	limits    rack.Limits
}

func (f *rackFlags) register(c *cobra.Command) {
	f.limits = rack.DefaultLimits()
	c.Flags().StringVarP(&f.inventory, "inventory", "i", "rack.hcl", "read the machines from `FILE`")
	c.ValidArgsFunction = completeMachines
	contextFlag(c, &f.context)
	contextFileFlag(c, &f.file)
}

// onCluster lets the directory of a cluster supply the inventory, the context and the login.
func (f *rackFlags) onCluster(c *cobra.Command, otherwise fallback) *cobra.Command {
	_, arguments, _ := strings.Cut(c.Use, " ")
	return onCluster(c, clusterUse{arguments: arguments, claims: f.namesMachine, fallback: func([]string) fallback {
		_, absent := os.Stat(f.inventory)
		switch {
		case absent != nil:
			return noFallback
		case !clusterdir.Is("."), c.Flags().Changed("print-node-config"):
			return toFiles
		}
		return otherwise
	}})
}

func (f *rackFlags) namesMachine(args []string) bool {
	inv, err := inventory.Load(f.inventory)
	return err == nil && slices.ContainsFunc(inv.Machines, func(m inventory.Machine) bool { return m.Name == args[0] })
}

func (f *rackFlags) registerRestart(c *cobra.Command) {
	c.Flags().BoolVar(&f.restart, "restart", false, "cut the power of machines that are on, unless they seem to be nodes")
}

func (f *rackFlags) registerTimeout(c *cobra.Command) {
	commandline.Timeout(c, &f.limits.Wait, f.limits.Wait, "give up on a machine after this `TIME` without progress")
}

// These are the phases whose rules give only notices when a command reads the inventory.
var (
	// The rack applies the rules of a first start to the machines that it installs.
	whileInstalling   = []validate.Phase{validate.FirstBoot, validate.Bootstrap}
	withoutInstalling = []validate.Phase{validate.EveryBoot, validate.FirstBoot, validate.Bootstrap, validate.Attempt}
	// Only the nodes could say whether the cluster exists.
	withoutConnecting = []validate.Phase{validate.Bootstrap}
)

// load reads and checks the inventory. The result cannot ask nodes yet. It is returned with an error too, if the
// inventory could be parsed.
func (f *rackFlags) load(c *cobra.Command, lenient []validate.Phase) (*rack.Rack, error) {
	if f.limits.Parallel < 1 || f.limits.Wait <= 0 {
		return nil, &usageError{c.CommandPath(), errors.New("--parallel and --timeout must be greater than zero")}
	}
	if dir := cmp.Or(clusterOf(c).dir, baremetal.DirectoryOf(f.inventory)); dir != "" {
		r, err := baremetal.Rack(dir, lenient)
		if err != nil {
			return nil, err
		}
		r.Limits = f.limits
		return r, nil
	}
	inv, err := inventory.Load(f.inventory)
	if err != nil {
		return nil, err
	}
	r := &rack.Rack{Inventory: inv, Limits: f.limits}
	if r.Image, r.RootHash, err = bakedImage(inv.Image); err != nil {
		return r, fmt.Errorf("%s: image: %w", inv.Path, err)
	}
	r.Image.Lenient = lenient
	notices, err := inv.Check(r.Image)
	for _, notice := range notices {
		c.PrintErrln(notice)
	}
	return r, err
}

func (f *rackFlags) open(c *cobra.Command, lenient []validate.Phase) (*rack.Rack, error) {
	r, err := f.load(c, lenient)
	if err != nil {
		return nil, err
	}
	session, err := f.session(c)
	if err != nil {
		return nil, hints.With(err, "rack asks the nodes through the operator's API; imagebuild help rack-commands shows the context")
	}
	r.Use(session)
	r.Say = func(name, sentence string) {
		if name != "" {
			sentence = name + ": " + sentence
		}
		printErrLine(c, time.Now().Format(time.TimeOnly)+" "+sentence)
	}
	r.Guard = rackGuard(c, r, nil)
	return r, nil
}

// rackGuard returns the guard that up uses too. Only an erasure requires audit.
func rackGuard(c *cobra.Command, r *rack.Rack, audit *removal.Audit) departure.Guard {
	return departure.Guard{Removal: removal.Removal{By: "imagebuild rack", Pace: r.Limits.Pace, Timeout: r.Limits.Quorum},
		Connect: func() (quorum.API, error) { return connectForRemoval(clusterOf(c), r.APIPort()) }, Dir: r.Dir, Audit: audit}
}

func connectForRemoval(cluster *connection, apiPort int) (quorum.API, error) {
	if cluster.dir == "" {
		return rollout.FromEnvironment(apiPort, rollout.DefaultAgentPort)
	}
	server, err := cluster.server(clusterdir.RolloutLogin, vaultclient.Needs{})
	if err != nil {
		return nil, err
	}
	return rollout.FromMember(server, rollout.DefaultAgentPort)
}

func newRackPlanCommand() *cobra.Command {
	var f rackFlags
	var nodeHCL bool
	c := &cobra.Command{
		Use:   "plan [MACHINE...]",
		Short: "Show what rack up would do",
		Long: `plan checks the inventory, the image, each machine's node.hcl, and the credentials of the machines that would be
installed. It asks the BMCs and the nodes, and prints what "imagebuild rack up" would do with each machine. It changes
nothing. The exit status is 1 if a machine is blocked.`,
		Example: `  imagebuild rack plan
  imagebuild rack plan --print-node-config vault-1 > node.hcl`,
	}
	f.register(c)
	f.registerRestart(c)
	c.Flags().BoolVar(&nodeHCL, "print-node-config", false, "print the node.hcl of one machine instead, and connect to nothing")
	format := formatFlag(c, textOrJSON)
	c.RunE = func(c *cobra.Command, names []string) error {
		if nodeHCL {
			return f.printNodeHCL(c, names)
		}
		r, err := f.open(c, whileInstalling)
		if err != nil {
			return err
		}
		steps, err := r.Plan(c.Context(), rack.Selection{Names: names, Restart: f.restart})
		if err != nil {
			return err
		}
		out := rackOutput{rows: [][]string{{"MACHINE", "ACTION", "DETAIL"}}}
		for _, s := range steps {
			if s.Action == rack.Blocked {
				out.add([]string{s.Name, string(s.Action), "see below"}, s.Notices, s.Detail)
			} else {
				out.add([]string{s.Name, string(s.Action), s.Detail}, s.Notices)
			}
		}
		return out.print(c, *format, "strongroom.rack-plan/v1", steps)
	}
	checkFlags(c, func(c *cobra.Command, names []string) error {
		if nodeHCL && len(names) != 1 {
			return errors.New("--print-node-config needs the name of exactly one machine")
		}
		return nil
	})
	return f.onCluster(c, toContext)
}

func (f *rackFlags) printNodeHCL(c *cobra.Command, names []string) error {
	r, err := f.load(c, withoutConnecting)
	if err != nil {
		return err
	}
	machines, err := r.Inventory.Select(names...)
	if err == nil {
		_, err = c.OutOrStdout().Write(machines[0].NodeHCL)
	}
	return err
}

func newRackStatusCommand() *cobra.Command {
	var f rackFlags
	c := &cobra.Command{
		Use:   "status [MACHINE...]",
		Short: "Show each machine's power, image, verdict and Raft role",
		Long: `status asks the BMCs and the nodes, and prints a line for each machine. The exit status is 1 if a BMC cannot be asked,
or if a machine is neither off nor a verified member.`,
		Example: `  imagebuild rack status
  imagebuild rack status --format json`,
	}
	f.register(c)
	format := formatFlag(c, textOrJSON)
	c.RunE = func(c *cobra.Command, names []string) error {
		r, err := f.open(c, withoutInstalling)
		if err != nil {
			return err
		}
		all, err := r.Status(c.Context(), names...)
		if err != nil {
			return err
		}
		out := rackOutput{rows: [][]string{{"MACHINE", "ADDRESS", "POWER", "IMAGE", "VERDICT", "SERVER", "RAFT"}}}
		for _, s := range all {
			image := strings.TrimSpace(s.Image + " " + s.ImageVersion)
			out.add([]string{s.Name, s.Address, s.Power, image, s.Verdict, s.Server, s.RaftRole}, s.Notices, s.Problems...)
		}
		return out.print(c, *format, "strongroom.rack-status/v1", all)
	}
	return f.onCluster(c, toContext)
}

// rackOutput is a table with a row for each machine, and what follows it on standard error.
type rackOutput struct {
	rows     [][]string
	notices  []string
	problems []error
}

func (o *rackOutput) add(row, notices []string, problems ...string) {
	o.rows = append(o.rows, row)
	for _, notice := range notices {
		o.notices = append(o.notices, row[0]+": notice: "+page.Printable(notice))
	}
	for _, problem := range problems {
		o.problems = append(o.problems, errors.New(row[0]+": "+page.PrintableLines(problem)))
	}
}

func (o *rackOutput) print(c *cobra.Command, format, schema string, machines any) (err error) {
	if format == commandline.JSON {
		err = commandline.WriteJSON(c.OutOrStdout(), map[string]any{"schema": schema, "machines": machines})
	} else {
		err = printTable(c.OutOrStdout(), o.rows)
		for _, notice := range o.notices {
			c.PrintErrln(notice)
		}
	}
	return errors.Join(append(o.problems, err)...)
}

func newRackUpCommand() *cobra.Command {
	var f rackFlags
	c := &cobra.Command{
		Use:   "up [MACHINE...]",
		Short: "Install the machines, and wait until they are verified members",
		Long: `up serves the image, boots each machine that is off into the installer, and gives it its node.hcl and its secrets.
It shows each machine's progress until it is a verified member. A machine that fails does not stop the others.
With cluster_ca in the inventory, it also signs the first certificates of the nodes, and their intermediate CA.

Run again, up does only what is missing. It never restarts a node, and never writes to a disk that is not empty. The
nodes do not need it for later boots.`,
		Example: `  imagebuild rack up
  imagebuild rack up --inventory fra-2.hcl vault-4 vault-5`,
		RunE: func(c *cobra.Command, names []string) error {
			r, err := f.open(c, whileInstalling)
			if err != nil {
				return err
			}
			selection := rack.Selection{Names: names, Restart: f.restart}
			if err := confirmRackUp(c, r, selection); err != nil {
				return err
			}
			return r.Up(c.Context(), selection)
		},
	}
	f.register(c)
	f.registerRestart(c)
	f.registerTimeout(c)
	c.Flags().IntVar(&f.limits.Parallel, "parallel", f.limits.Parallel, "install at most `N` machines at the same time")
	return commandline.Changes(f.onCluster(c, toContext), commandline.Change{
		What: "the machines of the inventory: switches them on, and installs the image on empty disks",
	})
}

// confirmRackUp fails a dry run if a machine is blocked, as rack plan does.
func confirmRackUp(c *cobra.Command, r *rack.Rack, selection rack.Selection) error {
	var blocked []error
	err := commandline.Confirm(c, func() (commandline.Plan, error) {
		steps, err := r.Plan(c.Context(), selection)
		if err != nil {
			return commandline.Plan{}, err
		}
		blocked = blockedMachines(steps)
		// There is nothing to confirm if no machine can go on.
		allBlocked := len(blocked) == len(steps)
		if allBlocked && !commandline.DryRun(c) {
			return commandline.Plan{}, errors.Join(blocked...)
		}
		plan := planRack(steps, selection)
		if ca := r.Inventory.ClusterCA; ca != "" {
			plan.Step("With the CA in %s, sign for each node that has no valid certificate, and sign the intermediate CA if it is due.", ca)
		}
		return plan, nil
	})
	if errors.Is(err, commandline.ErrPreviewed) && len(blocked) > 0 {
		return errors.Join(blocked...)
	}
	return err
}

func blockedMachines(steps []rack.Step) []error {
	var blocked []error
	for _, s := range steps {
		if s.Action == rack.Blocked {
			blocked = append(blocked, fmt.Errorf("%s: %w", s.Name, s.Err))
		}
	}
	return blocked
}

func planRack(steps []rack.Step, selection rack.Selection) commandline.Plan {
	plan := commandline.Plan{Recheck: true}
	for _, s := range steps {
		switch s.Action {
		case rack.Blocked:
			plan.Warn("%s is blocked: %s", s.Name, hints.Line(s.Err))
		case rack.Nothing, rack.Wait: // Their details change while a node starts.
			plan.Step("%s: change nothing, and wait until it is a verified member.", s.Name)
		default:
			plan.Step("%s: %s; %s.", s.Name, s.Action, s.Detail)
		}
	}
	if selection.Restart {
		plan.Warn("With --restart a machine that is to be installed loses its power if it is on.")
	}
	return plan
}

func newRackEraseCommand(replace bool) *cobra.Command {
	var f rackFlags
	what := "one machine and its cluster: removes the member, and erases its disk"
	e := rack.Erasure{Replace: replace}
	const leaves = `

A member is removed only if the cluster can lose it. That needs DIR, or VAULT_ADDR, VAULT_CACERT and a VAULT_TOKEN with the
policy of a rollout. The member is removed only after the installer has checked the disk, and returns if that fails.
The disk of another machine, or one with other partitions than those of Strongroom, is never touched.`
	c := &cobra.Command{
		Use:     "erase MACHINE",
		Short:   "Remove a machine from its cluster, erase its disk, and switch it off",
		Long:    "erase removes one machine from its cluster, erases its whole disk, and switches it off." + leaves,
		Example: "  imagebuild rack erase vault-5",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), errors.New("name exactly one machine")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			lenient := withoutInstalling
			if replace {
				lenient = whileInstalling
			}
			r, err := f.open(c, lenient)
			if err != nil {
				return err
			}
			e.Name = args[0]
			audit, err := clusterOf(c).auditSaver(f.opened, "switch the machine off first", func(sentence string) { r.Say("", sentence) })
			if err != nil {
				return err
			}
			r.Guard = rackGuard(c, r, audit)
			e.Confirm = func(description string) error {
				return commandline.ConfirmPlan(c, commandline.Plan{Text: description + "\n", Record: c.ErrOrStderr()})
			}
			return r.Erase(c.Context(), e)
		},
	}
	if replace {
		c.Use, c.Short = "replace MACHINE", "Remove a machine from its cluster, and install it again"
		c.Long = `replace removes one machine from its cluster, erases its disk, installs it again with the inventory's image, node.hcl
and credentials, and waits until it is a verified member. Use it also for a new disk, or for new hardware.` + leaves
		what = "one machine and its cluster: removes the member, erases its disk, and installs it again"
		c.Example = "  imagebuild rack replace vault-2"
	}
	f.register(c)
	f.registerTimeout(c)
	c.Flags().BoolVar(&e.Abandon, "abandon", false, "do not ask the cluster, even if it loses its quorum or its last copy")
	return commandline.Changes(f.onCluster(c, toContext|toVariables), commandline.Change{What: what})
}
