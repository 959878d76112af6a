package reconcile

import (
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/reconcile/revision"
)

// This file decides which keys a plan must show. Whoever can add a key to the directory can also edit the directory's
// record of its earlier settings, so only the cluster or this computer can vouch that a key is not new.

// appliedRecipients are those with which this computer has last seen the cluster match its directory.
type appliedRecipients struct {
	Time       time.Time         `json:"time"`
	Recipients revision.Settings `json:"recipients"`
}

const appliedRecipientsFile = "recipients.json"

var appliedRecipientsFormat = stored.Format[appliedRecipients]{Schema: "strongroom.applied-recipients/v1"}

// describeRecipients returns the keys and CAs that may be new, unless they are among the changes that the plan shows.
func (p *planner) describeRecipients(shown revision.Changes) string {
	known, reassurance := p.knownRecipients()
	if known == nil || p.isFirstStart() {
		return "These keys get secrets, and these CAs are trusted:\n" + p.Recipients.String()
	}
	added := p.Recipients.Since(known).Added()
	if len(added) == 0 {
		return reassurance
	}
	unmentioned := added.Without(shown)
	if len(unmentioned) == 0 {
		return ""
	}
	return newRecipientsHeading + unmentioned.String()
}

const newRecipientsHeading = "These keys get secrets, or these CAs are trusted, and they may be new:\n"

// knownRecipients returns nil if nothing vouches for any. A cluster's history lacks the CAs among the credentials,
// because their files need not be on every computer.
func (o observation) knownRecipients() (known revision.Settings, reassurance string) {
	own := o.applied
	if o.lock != nil {
		if finished := o.history().Finished; finished != nil {
			return finished.WithCredentialsOf(own.Recipients), ""
		}
	}
	return own.Recipients, "No key has been added since this computer last saw the cluster match its directory, on " +
		own.Time.Format(time.DateOnly) + ".\n"
}

// reportNewRecipients precedes the record of a version that needed no step, because no later plan calls its keys new.
func (u *up) reportNewRecipients(seen observation) {
	known, _ := seen.knownRecipients()
	added := seen.Recipients.Since(known).Added()
	if u.confirmed != nil {
		added = added.Without(u.confirmed.Recipients.Since(known))
	}
	if known != nil && len(added) > 0 {
		u.Say(newRecipientsHeading + added.String())
	}
}

// readAppliedRecipients returns none if the file is missing or damaged, so that the plan lists all keys.
func (o *observer) readAppliedRecipients() appliedRecipients {
	if o.OwnFile == nil {
		return appliedRecipients{}
	}
	path, err := o.OwnFile(appliedRecipientsFile)
	if err != nil {
		return appliedRecipients{}
	}
	content, _ := text.ReadFile(path) // Nothing can be decoded then.
	applied, err := appliedRecipientsFormat.Decode(content)
	if err != nil {
		return appliedRecipients{}
	}
	return applied
}

func (u *up) saveAppliedRecipients(recipients revision.Settings) error {
	if u.OwnFile == nil {
		return nil
	}
	path, err := u.OwnFile(appliedRecipientsFile)
	if err != nil {
		return err
	}
	content, err := appliedRecipientsFormat.Encode(appliedRecipients{Time: time.Now().UTC(), Recipients: recipients}, nil)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(path, content, 0o600)
}
