package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/bundle"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func newNodeSupportCommand() *cobra.Command {
	var target nodeTarget
	var keys []string
	var output string
	c := &cobra.Command{
		Use:   "support --recipient KEY",
		Short: "Collect an encrypted archive for a ticket",
		Long: `support writes one archive with a directory for each node. The directory contains the node's status, report and
node.hcl, the end of its journal in this boot and in the previous one, the result of a probe, its addresses and routes,
and a recording for "hostcheck verify --capture". The command requires the role reader.

The archive contains no audit entries and no data of the server, and secrets are redacted. It still describes your
network, so it is encrypted with age before it is written. To unpack it, run: age --decrypt -i key.txt FILE | tar xz

If a node does not answer or a part is missing, the archive is still written, and problems.txt names the reason. The
exit status is then 1.`,
		Example: `  imagebuild node support --recipient "$(age-keygen -y key.txt)"
  imagebuild node support --node 10.0.1.11 --recipient recipients.txt --output ticket.tar.gz.age`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			recipients, err := readRecipients(keys)
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			now := time.Now().UTC()
			if output == "" {
				output = "support-" + now.Format("20060102T150405Z") + ".tar.gz.age"
			}
			if err := atomicfile.CheckWritable(output); err != nil {
				return err
			}
			nodes, err := target.nodes(c, operator.Support)
			if err != nil {
				return err
			}
			outcomes := nodeclient.Each(c.Context(), nodes, bundle.Collect)
			answered := slices.ContainsFunc(outcomes, func(o nodeclient.Outcome[*bundle.Contents]) bool { return o.Err == nil })
			if !answered || c.Context().Err() != nil {
				return errors.Join(c.Context().Err(), failedNodes(outcomes))
			}
			err = atomicfile.Write(output, 0o600, func(w io.Writer) error { return bundle.Write(w, recipients, now, outcomes) })
			if err != nil {
				return err
			}
			fmt.Fprintln(c.OutOrStdout(), page.Printable(output))
			for i, o := range outcomes {
				if o.Err == nil && len(o.Result.Problems) > 0 {
					outcomes[i].Err = errors.New("the archive lacks " + strings.Join(o.Result.Problems, "; "))
				}
			}
			return failedNodes(outcomes)
		},
	}
	target.register(c)
	c.Flags().StringArrayVarP(&keys, "recipient", "r", nil,
		"encrypt for this public age `KEY`, or for the keys in a file of that name; repeatable")
	c.Flags().StringVarP(&output, "output", "o", "", "write the archive to `FILE` (default: support-TIME.tar.gz.age)")
	checkFlags(c, func(c *cobra.Command, _ []string) error {
		if len(keys) == 0 {
			return errors.New("--recipient is required: name a public key, which age-keygen makes")
		}
		return nil
	})
	return onNodes(c)
}

// readRecipients never quotes a value that is no public key, because it may be a private one.
func readRecipients(keys []string) (recipients []age.Recipient, _ error) {
	for _, key := range keys {
		if r, err := node.ParseRecipient(strings.TrimSpace(key)); err == nil {
			recipients = append(recipients, r)
			continue
		}
		content, err := text.ReadFile(key)
		if err != nil {
			return nil, errors.New("--recipient is neither a public key (age1…) nor a readable file")
		}
		//lint:ignore SA1019 People choose their own kind of key.
		inFile, err := age.ParseRecipients(bytes.NewReader(content))
		if err != nil {
			return nil, fmt.Errorf("--recipient: %s must contain one public key (age1…) on each line", key)
		}
		recipients = append(recipients, inFile...)
	}
	return recipients, nil
}
