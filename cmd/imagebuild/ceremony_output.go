package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

const olderBackups = "Older backups still need the older shares, and those shares still open them. Keep your older files."

// describeRoster shows a holder what there is to approve.
func describeRoster(m *holder.Connection, roster keyshares.Roster) string {
	var b strings.Builder
	if m.Purpose == keyshares.Rekey {
		fmt.Fprintf(&b, "The new shares are for these holders, of whom %d will be required:\n", roster.Threshold)
	} else {
		b.WriteString("The root token, which can read and change everything, is for:\n")
	}
	present := m.Present()
	var rows [][]string
	for _, h := range roster.Holders {
		remark := "a key that your share does not list"
		if agekey.Bare(present.KeyOf(h.Name)) == agekey.Bare(h.Key) {
			remark = "the same key as before"
		}
		rows = append(rows, []string{"  " + h.Name, agekey.Short(h.Key), remark})
	}
	_ = printTable(&b, rows) // A builder does not fail.
	leaving := slices.DeleteFunc(present.Names(), func(name string) bool { return slices.Contains(roster.Names(), name) })
	if m.Purpose == keyshares.Rekey && len(leaving) > 0 {
		fmt.Fprintf(&b, "These holders get no new share: %s.\n", page.Printable(strings.Join(leaving, ", ")))
	}
	return b.String()
}

func startedBy(c *keyshares.Ceremony) string {
	return page.Printable(fmt.Sprintf("%s has started the %s %.8s at %s.", c.By, c.Purpose.Noun(), c.ID, c.Started.Format(time.RFC3339))) + "\n"
}

func ceremonyPlan(m *holder.Connection, roster keyshares.Roster) commandline.Plan {
	plan := commandline.Plan{Text: describeRoster(m, roster)}
	if m.Purpose != keyshares.Rekey {
		return plan
	}
	plan.Warn(olderBackups)
	if roster.Threshold == len(roster.Holders) {
		plan.Warn("Every share will be required, so the loss of one cannot be repaired.")
	}
	if missed := missedBy(m); missed != "" {
		plan.Warn("%s", missed)
	}
	return plan
}

func missedBy(m *holder.Connection) string {
	if len(m.Absent) == 0 {
		return ""
	}
	need := "a restart when they have caught up, because they miss the new data key"
	if m.Seal.Type == "shamir" {
		need = "the old shares once more and then a restart, or a reset"
	}
	return "These members do not follow the active node, and will need " + need + ": " + strings.Join(m.Absent, ", ") + "."
}

// lacksRotation reports whether the node would finish the rekey, or has finished it, without rotating the data key.
func lacksRotation(m *holder.Connection) bool {
	return m.Purpose == keyshares.Rekey && m.Running != nil && m.Running.Stage != keyshares.Foreign && !m.Running.Rotates
}

func rotationWarning(m *holder.Connection, cluster *connection) string {
	cause := "The policy " + policies.Agent + " lacks the right to sys/rotate, or the agent cannot log in. "
	remedy := "updates the policies (imagebuild help update-policies)"
	if cluster.dir != "" {
		remedy = "runs " + cluster.commandLine("up")
	}
	if m.HasRekeyed() {
		return "THE DATA KEY WAS NOT ROTATED, so the old shares and an old backup also open later data. " + cause +
			"An admin " + remedy + ", and starts another rekey."
	}
	return "The node cannot rotate the data key, so the old shares and an old backup would also open later data. " + cause +
		"Before the last proof, an admin " + remedy + "."
}

func approvalPlan(m *holder.Connection, cluster *connection) commandline.Plan {
	plan := ceremonyPlan(m, m.Running.For)
	plan.Text = startedBy(m.Running) + plan.Text
	if lacksRotation(m) {
		plan.Warn("%s", rotationWarning(m, cluster))
	}
	proves := m.Running.Stage == keyshares.Proving
	if proves {
		plan.Step("Save your new share, and give it to %s as proof that you can decrypt it.", m.Active)
	} else {
		plan.Step("Approve this by giving your share to %s.", m.Active)
	}
	if !proves && m.Purpose == keyshares.Rekey {
		plan.Step("If yours is the last approval and you get a new share, save and prove that share.")
	}
	if m.Purpose == keyshares.Rekey && !m.Tear().Exists() {
		plan.Step("If yours is the last proof, first copy a new backup to this computer, unless an object store has it.")
	}
	for _, e := range m.Enrolled {
		if e.Err != nil {
			plan.Warn("%s will no longer unseal itself: %s", e.Node.Address, operator.ErrorOf(e.Err).Message)
			continue
		}
		plan.Step("With your proof, have %s remember the new share, as it remembers the old ones.", e.Recipient)
	}
	return plan
}

func printCeremony(c *cobra.Command, format string, m *holder.Connection) error {
	if format == commandline.JSON {
		state := map[string]any{"ceremony": m.Running, "valid_shares": m.Valid()}
		if m.Tear().Exists() {
			state["torn_rekey"] = m.Tear()
		}
		return commandline.WriteJSON(c.OutOrStdout(), state)
	}
	text := strings.TrimSpace(nextStep(m, clusterOf(c).commandLine))
	if lacksRotation(m) {
		text += "\n" + rotationWarning(m, clusterOf(c))
	} else if m.HasRekeyed() {
		text += "\nThe data key was rotated."
	}
	if m.HasRekeyed() && clusterOf(c).dir != "" {
		text += "\nAn admin copies the new shares into the directory, and commits them: " + clusterOf(c).commandLine("up")
	}
	_, err := fmt.Fprintln(c.OutOrStdout(), page.PrintableLines(withNames(c, text)))
	return err
}

// nextStep says how things stand, and who does what next.
func nextStep(m *holder.Connection, command func(verb string) string) string {
	r := m.Running
	approve := command(string(m.Purpose) + " approve")
	switch {
	case r == nil && m.Tear().Exists():
		return fmt.Sprintf("No %s is running. The last rekey was torn.", m.Purpose.Noun())
	case r == nil && m.Valid() == nil:
		return fmt.Sprintf("No %s is running. The node cannot say which shares are valid.", m.Purpose.Noun())
	case r == nil:
		return fmt.Sprintf("No %s is running. The shares of %s are valid.", m.Purpose.Noun(), keyshares.Origin(m.Seal.Data.Rekey))
	case r.Stage == keyshares.Foreign:
		return hints.Render(r.InTheWay())
	case r.Stage == keyshares.Approving:
		return fmt.Sprintf("The %s %.8s has %d of %d approvals, and needs %s.\nThe next holder runs: %s --id %.8[2]s",
			m.Purpose.Noun(), r.ID, r.Tally.Progress, r.Tally.Required, holder.Missing(r.Tally, m.Present()), approve)
	case r.Stage == keyshares.Proving:
		return fmt.Sprintf("The rekey %.8s is approved, and the old shares are still the valid ones. It has %d of %d proofs, and needs %s.\n"+
			"The next holder runs: %s --id %.8[1]s", r.ID, r.Tally.Progress, r.Tally.Required, holder.Missing(r.Tally, r.For), approve)
	case m.Purpose == keyshares.GenerateRoot:
		return fmt.Sprintf("The root token is ready. %s runs %s, and then %s root-token.\n"+
			"The token does not expire, so revoke it after use.", strings.Join(r.For.Names(), ", "), command("shares fetch"), command("shares print"))
	}
	return fmt.Sprintf("The rekey %.8s has finished, and only the new shares are valid. Back yours up.\n"+
		"Holders who have not proven theirs run: %s\n%s\n%s", r.ID, command("shares fetch"), olderBackups, missedBy(m))
}
