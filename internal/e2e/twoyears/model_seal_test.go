package twoyears

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/ProtonMail/go-crypto/openpgp"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const idEntry = "core/cluster/id"

// raft is what the servers of one cluster share.
type raft struct {
	members []*machine
	leader  *machine // nil without a quorum
	seal    storage  // the entries outside the barrier

	// After a restore, there is only the snapshot until shares have decrypted it.
	restored storage
	rootKey  []byte
	entries  storage

	rekey      rekey // in the leader's memory
	heartbeats int
}

func (r *raft) healthy() []*machine {
	return where(r.members, func(n *machine) bool { return n.unsealed })
}

func (r *raft) elect() {
	healthy := r.healthy()
	switch {
	case len(healthy) <= len(r.members)/2:
		r.lead(nil)
	case !slices.Contains(healthy, r.leader):
		r.lead(healthy[0])
	}
}

func (r *raft) lead(n *machine) {
	r.leader = n
	r.rekey = rekey{}
}

type sealConfig struct {
	Type      string `json:"type"`
	Nonce     string `json:"nonce"`
	Shares    int    `json:"secret_shares"`
	Threshold int    `json:"secret_threshold"`
}

// split lets recovery keys decrypt the root key too, although a real server only compares them.
func (c sealConfig) split(rootKey []byte, sealType string) (seal storage, made [][]byte) {
	c.Type = "shamir"
	wrapped, made := wrapRootKey(rootKey, c.Threshold, c.Shares)
	if sealType == "shamir" {
		return storage{sealEntry: toJSON(c), rootKeyEntry: wrapped}, made
	}
	return storage{sealEntry: toJSON(sealConfig{Type: sealType}), rootKeyEntry: sealRootKey(rootKey, transit),
		recoveryEntry: toJSON(c), recoveryKeyEntry: wrapped}, made
}

// ofShares returns the recovery keys' entry if there is one, and otherwise that of the unseal keys.
func (s storage) ofShares(recovery, unseal string) []byte {
	if s[recovery] != nil {
		return s[recovery]
	}
	return s[unseal]
}

func (s storage) threshold() int {
	return fromJSON[sealConfig](s.ofShares(recoveryEntry, sealEntry)).Threshold
}

func (n *machine) sealType() string { return n.config.Seal.Type }

func (n *machine) initialise(threshold, count int) (made [][]byte) {
	n.data = &raft{members: []*machine{n}, rootKey: randomKey(), entries: storage{idEntry: []byte(uuid())}}
	n.data.entries[issuersPath] = toJSON(object{"default": ""})
	n.seal, made = sealConfig{Shares: count, Threshold: threshold}.split(n.data.rootKey, n.sealType())
	n.data.seal = n.seal
	return made
}

func uuid() string {
	b := randomKey()
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

func (n *machine) restore(uploaded storage) {
	n.stopServer()
	n.seal = maps.Clone(uploaded)
	maps.DeleteFunc(n.seal, func(name string, _ []byte) bool { return !raftdata.DescribesKeys(name) })
	n.data = &raft{members: []*machine{n}, seal: n.seal, restored: uploaded}
}

// sealInUse is, for a server that joins, the leader's at the time at which it began.
func (n *machine) sealInUse() storage {
	if n.seal == nil && n.data != nil {
		return n.challenge
	}
	return n.seal
}

// collect adds a share. It returns the root key when there are enough, and then begins anew.
func collect(given *[]string, share string, seal storage) (rootKey []byte, _ error) {
	*given = withShare(*given, share)
	if len(*given) < seal.threshold() {
		return nil, nil
	}
	defer func() { *given = nil }()
	return unwrapRootKey(seal.ofShares(recoveryKeyEntry, rootKeyEntry), *given)
}

func (n *machine) unseal(share string) error {
	if n.condition() != cluster.AwaitsKeys {
		return nil
	}
	rootKey, err := collect(&n.given, share, n.sealInUse())
	if rootKey == nil {
		return err
	}
	return n.open(rootKey)
}

func (n *machine) unsealItself() {
	if n.condition() == cluster.AwaitsKeys && n.sealType() != "shamir" {
		_ = n.open(must.Get(openRootKey(n.sealInUse()[rootKeyEntry], decryptInTransit))) // It tries again after the next change.
	}
}

func (n *machine) open(rootKey []byte) error {
	if n.data.entries == nil {
		n.data.rootKey = rootKey
		n.data.entries = n.data.restored.decrypt(rootKey)
	}
	if n.seal == nil {
		if n.data.leader == nil {
			return errors.New("there is no leader to join")
		}
		n.seal = n.data.seal
		n.data.members = append(n.data.members, n)
	}
	n.unsealed = true
	n.data.elect()
	return nil
}

type rekey struct {
	sealConfig
	given []string
	next  storage // nil until the present holders have approved
}

func (r *raft) serveRekey(q request) (object, error) {
	k := &r.rekey
	switch q.method + " " + path.Base(q.path) {
	case "PUT init":
		*k = rekey{sealConfig: fromJSON[sealConfig](q.body)}
		k.Nonce = uuid()
	case "DELETE init":
		*k = rekey{}
	case "PUT update":
		rootKey, err := collect(&k.given, q.text("key"), r.seal)
		if rootKey == nil {
			return object{"progress": len(k.given)}, err
		}
		return object{"complete": true, "keys_base64": k.makeShares(rootKey, r.leader.sealType())}, nil
	case "GET verify":
		if k.next == nil {
			return object{}, nil
		}
	case "PUT verify":
		rootKey, err := collect(&k.given, q.text("key"), k.next)
		if rootKey == nil {
			return object{"progress": len(k.given)}, err
		}
		r.seal = k.next
		*k = rekey{}
		return object{"complete": true}, nil
	}
	return object{"started": k.Nonce != "", "nonce": k.Nonce, "progress": len(k.given), "required": r.seal.threshold()}, nil
}

func (k *rekey) makeShares(rootKey []byte, sealType string) (encrypted [][]byte) {
	next, made := k.split(rootKey, sealType)
	k.next = next
	public, _ := pgpKey()
	recipient := must.Get(openpgp.ReadKeyRing(bytes.NewReader(public)))
	for _, share := range made {
		var message bytes.Buffer
		w := must.Get(openpgp.Encrypt(&message, recipient, nil, nil, nil))
		fmt.Fprintf(w, "%x", share)
		must.Do(w.Close())
		encrypted = append(encrypted, message.Bytes())
	}
	return encrypted
}
