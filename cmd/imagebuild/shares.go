package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

func newSharesCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "shares",
		Short: "Fetch your key share or token from the nodes",
		Long: `A node keeps each new key share, the provisioner's token and a generated root token, encrypted to its owner, until the
owner has fetched it. The commands require the role holder. See "imagebuild help unsealing".`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newSharesFetchCommand(), newSharesMoveCommand(), newSharesListCommand(), newSharesPrintCommand(), newSharesDiscardCommand(), newSharesForgetCommand())
	c.AddCommand(newApproveAdminCommand())
	return c
}

// outstanding returns what the nodes keep, also with an error.
func (f *holderFlags) outstanding(c *cobra.Command) ([]holder.PendingShare, error) {
	nodes, err := f.nodes(c, operator.Shares)
	if err != nil {
		return nil, err
	}
	return holder.Outstanding(c.Context(), nodes)
}

func newSharesFetchCommand() *cobra.Command {
	var f holderFlags
	c := &cobra.Command{
		Use:   "fetch",
		Short: "Save the secrets that the nodes keep for you",
		Long: `fetch saves each secret that your key decrypts, still encrypted. It then shows the node that you can decrypt it, and the
node deletes its copy. Back the file up together with your key. You can interrupt the command and run it again.

With DIR, the nodes store your encrypted shares for the directory.`,
		Example: `  imagebuild shares fetch
  imagebuild shares fetch --identity key.txt`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			h, err := f.holder(c)
			if err != nil {
				return err
			}
			defer h.Close()
			kept, unreachable := f.outstanding(c)
			if err := fetchShares(c, c.OutOrStdout(), h, kept, unreachable == nil); err != nil {
				return errors.Join(err, unreachable)
			}
			return unreachable
		},
	}
	f.register(c)
	f.registerNodes(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: "the nodes: moves your secrets to this computer"})
}

func fetchShares(c *cobra.Command, out io.Writer, h *holder.Holder, kept []holder.PendingShare, allAnswered bool) error {
	own, others, err := h.Own(kept)
	if len(own) == 0 {
		if err == nil && (allAnswered || len(others) > 0) {
			err = h.WhyNothing(others)
		}
		if err == nil && allAnswered {
			fmt.Fprintf(out, "The nodes keep nothing for your key. What you have fetched is in %s.\n", h.Folder)
		}
		return err
	}
	if err := commandline.ConfirmPlan(c, fetchPlan(own)); err != nil {
		return err
	}
	err = saveShares(c, out, h, kept)
	for _, k := range others {
		fmt.Fprintf(out, "%s still keeps %s.\n", k.At.Label(), k)
	}
	return err
}

func fetchPlan(own []holder.PendingShare) commandline.Plan {
	var plan commandline.Plan
	for _, k := range own {
		plan.Step("Save %s for the cluster %q, and have %s delete its copy.", k, k.Cluster, k.At.Address)
	}
	return plan
}

func saveShares(c *cobra.Command, out io.Writer, h *holder.Holder, kept []holder.PendingShare) error {
	saved, err := h.Fetch(c.Context(), kept)
	for _, k := range saved {
		fmt.Fprintf(out, "Saved %s as %s.\n", k, h.Folder.Path(k.Envelope))
		if k.IsShare() && clusterOf(c).dir != "" {
			fmt.Fprintln(out, "Back your private key up.")
		} else if k.IsShare() {
			fmt.Fprintln(out, "Back this file up, and your private key too.")
		}
		if k.IsShare() && k.Ceremony != "" {
			fmt.Fprintf(out, "If %s shows that the rekey still waits for proofs, run %s.\n",
				clusterOf(c).commandLine("rekey status"), clusterOf(c).commandLine("rekey approve"))
		}
	}
	return err
}

// listedSecret is one line of shares list.
type listedSecret struct {
	ID        string    `json:"id"`
	Owner     string    `json:"owner"`
	Kind      string    `json:"kind"`
	Recipient string    `json:"recipient"`
	Made      time.Time `json:"made,omitzero"`
	Ceremony  string    `json:"ceremony,omitempty"`
	Node      string    `json:"node,omitempty"` // that keeps it
	File      string    `json:"file,omitempty"`
}

func newSharesListCommand() *cobra.Command {
	f := holderFlags{offline: true}
	var format *string
	c := &cobra.Command{
		Use:   "list",
		Short: "List your secrets, and those that wait on the nodes",
		Long: `list shows the encrypted secrets on this computer and in DIR, and those that their owners have not fetched. It decrypts
nothing. The column FROM contains the id of a rekey, and "imagebuild rekey status" shows which one is valid.`,
		Example: `  imagebuild shares list`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			h, err := f.holder(c)
			if err != nil {
				return err
			}
			all := []listedSecret{}
			add := func(e keyshares.Envelope, node, file string) {
				all = append(all, listedSecret{e.ID(), e.Owner(), e.Kind, e.Recipient, e.Made, e.Ceremony, node, file})
			}
			saved, unreadable := h.Envelopes()
			for _, e := range saved {
				add(e, "", e.File)
			}
			kept, unreachable := f.outstanding(c)
			for _, k := range kept {
				add(k.Envelope, k.At.Address, "")
			}
			return errors.Join(printSecrets(c, *format, all), unreadable, unreachable)
		},
	}
	f.register(c)
	f.registerNodes(c)
	format = formatFlag(c, textOrJSON)
	return onNodes(c)
}

func printSecrets(c *cobra.Command, format string, all []listedSecret) error {
	if format == commandline.JSON {
		return commandline.WriteJSON(c.OutOrStdout(), map[string]any{"secrets": all})
	}
	rows := [][]string{{"ID", "OWNER", "KIND", "MADE", "FROM", "KEY", "WHERE"}}
	for _, s := range all {
		made := ""
		if !s.Made.IsZero() {
			made = s.Made.Format(time.RFC3339)
		}
		rows = append(rows, []string{s.ID, s.Owner, s.Kind, made, cmp.Or(fmt.Sprintf("%.8s", s.Ceremony), "bootstrap"), agekey.Short(s.Recipient), s.Node + s.File})
	}
	return printNodeTable(c, c.OutOrStdout(), rows)
}

func newSharesPrintCommand() *cobra.Command {
	f := holderFlags{offline: true}
	c := &cobra.Command{
		Use:   "print provisioner | root-token | ID",
		Short: "Decrypt a secret that you have fetched to standard output",
		Long: `print decrypts the provisioner's wrapping token, your newest root token, or the secret with an ID of "shares list".
The commands unseal, rekey and generate-root decrypt your share by themselves, so print a share only for another program.`,
		Example: `  VAULT_TOKEN=$(imagebuild shares print provisioner) vault unwrap
  export VAULT_TOKEN=$(imagebuild shares print root-token)`,
		Args:      cobra.ExactArgs(1),
		ValidArgs: []string{"provisioner", keyshares.RootToken},
		RunE: func(c *cobra.Command, args []string) error {
			h, err := f.holder(c)
			if err != nil {
				return err
			}
			defer h.Close()
			kinds := map[string]string{"provisioner": keyshares.WrappingToken, keyshares.RootToken: keyshares.RootToken}
			e, secret, err := h.Newest(func(e keyshares.Envelope) bool { return e.ID() == args[0] || e.Kind == kinds[args[0]] })
			if err != nil {
				return err
			}
			if expires, err := time.Parse(time.RFC3339, e.Expires); err == nil && time.Now().After(expires) {
				h.Say(fmt.Sprintf("%s has expired at %s: see imagebuild help login-roles", e, e.Expires))
			}
			_, err = fmt.Fprintln(c.OutOrStdout(), page.Printable(string(secret)))
			return err
		},
	}
	f.register(c)
	claims := func(args []string) bool { return slices.Contains(c.ValidArgs, args[0]) }
	return onCluster(c, clusterUse{arguments: "(provisioner | root-token | ID)", fallback: always(toContext), claims: claims})
}

func newSharesDiscardCommand() *cobra.Command {
	var f holderFlags
	c := &cobra.Command{
		Use:   "discard ID",
		Short: "Have a node delete a secret that nobody will fetch",
		Long: `discard is for the share of a holder who has left or has lost the key, and for an expired token. It first saves the
encrypted secret on this computer. The share stays valid until the next rekey. The command requires the role admin.`,
		Example: `  imagebuild shares discard 3f9c1a7be204`,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			h, err := f.holder(c)
			if err != nil {
				return err
			}
			kept, unreachable := f.outstanding(c)
			i := slices.IndexFunc(kept, func(k holder.PendingShare) bool { return k.ID() == args[0] })
			if i < 0 {
				return errors.Join(hints.With(errors.New("no node keeps a secret with this id"), clusterOf(c).commandLine("shares list")+" shows the ids"), unreachable)
			}
			var plan commandline.Plan
			plan.Step("Have %s delete %s, which its owner has not fetched.", kept[i].At.Address, kept[i])
			if err := commandline.ConfirmPlan(c, plan); err != nil {
				return err
			}
			spare, err := h.Discard(c.Context(), kept[i])
			if err == nil {
				fmt.Fprintf(c.OutOrStdout(), "The node has deleted %s. An encrypted copy is in %s.\n", kept[i], spare)
			}
			return err
		},
	}
	f.register(c)
	f.registerNodes(c)
	return commandline.Changes(onNodes(c), commandline.Change{What: "a node: deletes an encrypted secret"})
}
