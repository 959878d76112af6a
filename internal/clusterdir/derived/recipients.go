package derived

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// Encrypted is a kind of file that the nodes encrypt to a key of the directory.
type Encrypted struct {
	what, publicFile, privateFile string
	// withoutKey is the effect of a list that lacks the directory's key.
	withoutKey Effect
}

// The kinds. A cluster can be restored without the recovery keys of its disks.
var (
	Backups      = Encrypted{"backups", clusterdir.BackupPublicKey, clusterdir.BackupKey, BlocksChanges}
	RecoveryKeys = Encrypted{"disks' recovery keys", clusterdir.RecoveryPublicKey, clusterdir.RecoveryKey, NeedsEdit}
)

// StatedRecipients is a list of public keys in a platform's file.
type StatedRecipients struct {
	Place
	Of   Encrypted
	Keys []string
	// These say which parts of [keys.Recipients.Complete] the platform applies to the list.
	GainsPresent, LosesRetired bool
}

func (e Encrypted) compare(r *clusterdir.Run, lists []StatedRecipients) Differences {
	lists = slices.DeleteFunc(slices.Clone(lists), func(s StatedRecipients) bool { return s.Of != e })
	if len(lists) == 0 {
		return nil
	}
	public, err := keys.ReadRecipients(r.Dir, e.publicFile)
	if err != nil {
		return Differences{{err, BlocksChanges}}
	}
	private := e.privateKeys(r)
	if public.Present != "" && private.Present != "" && !private.Contains(public.Present) {
		return Differences{Place{r.Dir.Path(e.publicFile), 1}.Differs(BlocksChanges, "replace it by "+private.Present,
			"the %s would be encrypted to %s, which is not in %s", e.what, public.Present, r.Dir.Path(e.privateFile))}
	}
	var all Differences
	for _, stated := range lists {
		if stated.lacksKey(public, private) {
			fix := fmt.Sprintf("add %q to the list", cmp.Or(public.Present, private.Present))
			if stated.GainsPresent { // The list is complete only with the public file.
				fix = fmt.Sprintf("restore %s from version control, or %s", r.Dir.Path(e.publicFile), fix)
			}
			all = append(all, stated.Differs(e.withoutKey, fix,
				"the recipients of the %s lack the present key of %s", e.what, r.Dir.Path(e.privateFile)))
		}
		all = append(all, stated.retiredKeys(public)...)
	}
	return all
}

// privateKeys is zero unless this person can open the file. The check of the backups reports an admin who cannot.
func (e Encrypted) privateKeys(r *clusterdir.Run) keys.Recipients {
	if r.Access == nil {
		return keys.Recipients{}
	}
	if _, role := r.Access.Person(); role != operator.Admin {
		return keys.Recipients{}
	}
	content, _ := r.Access.ReadSecret(e.privateFile)
	defer clear(content)
	private, _ := keys.RecipientsOf(content)
	return private
}

func (s StatedRecipients) lacksKey(public, private keys.Recipients) bool {
	if public.Present != "" {
		return !s.GainsPresent && !slices.Contains(s.Keys, public.Present)
	}
	return private.Present != "" && !slices.ContainsFunc(s.Keys, private.Contains)
}

func (s StatedRecipients) retiredKeys(public keys.Recipients) Differences {
	effect := BlocksChanges
	if s.LosesRetired {
		effect = NeedsEdit
	}
	var all Differences
	for _, key := range s.Keys {
		if public.IsRetired(key) {
			all = append(all, s.Differs(effect, "delete it from the list", "the recipient %s of the %s was retired", key, s.Of.what))
		}
	}
	return all
}
