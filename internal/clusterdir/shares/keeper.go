package shares

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// proofInterval is the age at which a proof is renewed. Each new date ends up in a commit.
const proofInterval = keyshares.ProofLifetime / 3

// Keeper is a [State] with the private key of one person. It is not safe for concurrent use.
type Keeper struct {
	*State
	holder *holder.Holder
	// deposited contains what the nodes have got since the view, by their address.
	deposited map[string][]keyshares.Proof
}

// NewHolder returns the user of a run with the shares of the directory. It sends no request.
func NewHolder(r *clusterdir.Run, session *nodeclient.Session) *holder.Holder {
	h := holder.New(session, r.Access.Identity(), r.Say)
	NewKeeper(r, h)
	return h
}

// NewKeeper gives a holder the shares of the directory, and has the nodes store whatever that holder fetches.
func NewKeeper(r *clusterdir.Run, h *holder.Holder) *Keeper {
	k := &Keeper{State: Read(r, clusterdir.View{}), holder: h}
	for _, folder := range []keyshares.Folder{h.Folder, h.Spares()} {
		saved, _ := folder.List() // The holder reports a damaged file if there is no other copy.
		for _, e := range saved {
			k.learn(keyshares.CopyOf(e, keyshares.Proof{}), onThisComputer)
		}
	}
	k.updateHolder()
	h.BeforeReceipt = k.beforeReceipt
	return k
}

// Open is [NewKeeper] and [Keeper.Load] for a command that has no view. It also returns the members.
func Open(ctx context.Context, r *clusterdir.Run, h *holder.Holder) (*Keeper, []*nodeclient.Node, error) {
	k := NewKeeper(r, h)
	v, err := k.observe(ctx)
	if err != nil {
		return nil, nil, err
	}
	k.Load(ctx, v)
	for _, dispute := range k.disputes() {
		h.Say("warning: " + dispute.Text)
	}
	return k, clusterdir.Clients(v.Nodes), nil
}

// observe uses the holder's session, so that the platform is not asked again.
func (k *Keeper) observe(ctx context.Context) (clusterdir.View, error) {
	members, err := k.holder.Session.Members(ctx)
	v := clusterdir.View{Recoveries: k.holder.Session.Recoveries()}
	for _, m := range members {
		n := clusterdir.Node{Node: m.Node, Name: m.Node.Address, Err: m.Err}
		if m.Err == nil {
			n.Status = &m.Result
		}
		v.Nodes = append(v.Nodes, n)
	}
	return v, err
}

// Prove is [Read] after a key holder has deposited the proofs that are due. It writes nothing into the directory.
func Prove(ctx context.Context, r *clusterdir.Run, v clusterdir.View) *State {
	recorded := Read(r, v)
	if v.Session == nil || !hasRole(r, operator.Holder) {
		return recorded
	}
	defer v.Session.Close()
	h := holder.New(v.Session, r.Access.Identity(), r.Say)
	defer h.Close()
	k := NewKeeper(r, h)
	k.Load(ctx, v)
	recorded.Required = k.Required
	if err := k.Deposit(ctx); err != nil || !k.NodesTakeDeposits() {
		k.warn(err)
		return recorded
	}
	return k.State
}

func hasRole(r *clusterdir.Run, needed operator.Role) bool {
	_, role := r.Access.Person()
	return role.Includes(needed)
}

// Load takes a new view, gets what only the nodes have, and decrypts this person's shares whose proofs are due. It changes
// nothing, and asks no node whose status shows nothing new.
func (k *Keeper) Load(ctx context.Context, v clusterdir.View) {
	k.State = read(k.run, v, k.known)
	k.deposited = map[string][]keyshares.Proof{}
	if !hasRole(k.run, operator.Holder) {
		return
	}
	for _, n := range k.view.Nodes {
		if err := k.download(ctx, n); err != nil {
			k.warn(fmt.Errorf("get the encrypted shares of %s: %w", n.Name, err))
		}
	}
	k.learnProofs()
	if n := k.leadingNode(); n.Answers() && k.Required.Digest == "" {
		seal, _ := readSeal(ctx, n) // Required stays unknown.
		k.Required = seal.Data
		k.threshold = seal.Tally.Required
	}
	k.renewProofs()
	k.updateHolder()
}

// renewProofs leaves out the envelopes for earlier keys, which this person may still have.
func (k *Keeper) renewProofs() {
	accepted := set(k.known.accepted())
	for _, h := range k.roster.Holders {
		for _, c := range accepted.forKey(h.Key) {
			sameShare := accepted.where(func(other keyshares.Copy) bool { return other.Check == c.Check })
			lastUsedOtherKey := !sameShare.lastProven().IsFor(h.Key)
			isDue := time.Since(c.Proven) > proofInterval || lastUsedOtherKey
			if isDue && k.holder.Opens(c.Envelope) {
				k.known.prove(c)
			}
		}
	}
}

func (k *Keeper) updateHolder() {
	k.holder.Stored = nil
	for _, c := range k.known.accepted() {
		k.holder.Stored = append(k.holder.Stored, c.Envelope)
	}
}

func (k *Keeper) warn(err error) {
	if err != nil {
		k.holder.Say("warning: " + operator.ErrorOf(err).Message)
	}
}

// person returns the user as a holder. The key is empty if the user is none.
func (k *Keeper) person() keyshares.Holder {
	name, _ := k.run.Access.Person()
	return keyshares.Holder{Name: name, Key: k.roster.KeyOf(name)}
}

// CheckOwn decrypts this person's share of the present set, and fails if they should have one and cannot.
func (k *Keeper) CheckOwn() error {
	me := k.person()
	all := k.present()
	if me.Key == "" || k.holder.Given != nil || k.view.Tear().Exists() || k.hasOnlyAdoptedShares(all) {
		return nil
	}
	condition, c := k.examine(all, me)
	rekey := "an admin runs " + k.dir.Command("rekey start")
	switch condition {
	case notIssued:
		k.holder.Say("You have no key share until " + rekey + ".")
		return nil
	case missing:
		return hints.With(fmt.Errorf("neither this computer, the directory nor the nodes have a share of %s that the cluster requires", me.Name),
			"pull the directory, or run the command on the computer that has fetched the share; if it is lost, "+rekey)
	case stranded:
		return hints.With(fmt.Errorf("%s is encrypted to %s, and the directory has another key for you", c.Envelope, agekey.Short(c.Recipient)),
			"if you still have the earlier key, run "+k.moveCommand()+"; otherwise "+rekey)
	}
	var failure error
	for _, own := range all.of(c.Owner()).forKey(me.Key) {
		_, failure = k.holder.Open(own.Envelope)
		if failure == nil {
			k.holder.Say("Your key decrypts your share.")
			return nil
		}
	}
	return hints.With(failure, "name the private key for "+agekey.Short(me.Key)+" with --identity; if that does not help, "+rekey)
}
