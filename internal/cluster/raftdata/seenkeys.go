package raftdata

// The server commits the writes of a rekey one by one, and nothing in its data says whether they belong together. So
// each node records the keys that it has seen, and examines every change. docs/operate/key-holders.md lists the writes.

// KeyEntries identifies the entries that a rekey changes, and those that tell a rekey from other changes.
type KeyEntries struct {
	Seal      string `json:"seal"` // its type
	Threshold int    `json:"threshold"`
	// RotatesRoot means that the server can replace its root key without a rekey, as OpenBao can.
	RotatesRoot bool `json:"rotates_root,omitempty"`

	// These are digests, and empty if the entry does not exist.
	Cluster  string `json:"cluster"`  // changes when a backup of another cluster is restored
	Key      string `json:"key"`      // the first write of a rekey
	Settings string `json:"settings"` // its last write
	RootKey  string `json:"root_key"` // the same as Key with the seal shamir
}

func (e KeyEntries) isShamir() bool { return isShamir(e.Seal) }

// Written says how far the server got that has written [KeyEntries.Key].
type Written int

// The stages, in the order of the writes.
const (
	NotInLog     Written = iota // the key has come with a snapshot, or the log was compacted
	WroteKey                    // and perhaps the keyring, but not the root key that opens it
	WroteRootKey                // the new shares now lead to the data
	WroteSettings
)

// SeenKeys is what a node knows about the history of its keys.
type SeenKeys struct {
	Whole     KeyEntries   `json:"whole"` // the last keys that were not torn
	Announced Announcement `json:"announced,omitzero"`
	// Tear and Written describe Torn, also when the log has been compacted.
	Torn    KeyEntries `json:"torn,omitzero"`
	Written Written    `json:"written,omitempty"`
	Tear    Tear       `json:"tear,omitzero"`
}

// Observe updates the record, and with it Tear. It calls searchLog only if a rekey may have changed the keys.
func (s *SeenKeys) Observe(now KeyEntries, searchLog func() Written) {
	if now == s.Whole && !s.Tear.Exists() {
		return
	}
	if !s.mayBeRekeyed(now) {
		*s = SeenKeys{Whole: now}
		return
	}
	if now.Key != s.Torn.Key {
		*s = SeenKeys{Whole: s.Whole, Torn: now, Tear: Tear{RecoveryKeys: !now.isShamir(), Announcement: s.Announced}}
	}
	s.Written = max(s.Written, searchLog())
	if s.isFinished(now) {
		*s = SeenKeys{Whole: now}
		return
	}
	s.Tear.Damage = s.damage(now)
}

// mayBeRekeyed rules out the first start, another cluster's backup, a change of the seal, and a rotation of its key.
func (s *SeenKeys) mayBeRekeyed(now KeyEntries) bool {
	wasInitialised := s.Whole.Cluster != "" && s.Whole.Key != ""
	isComparable := wasInitialised && now.Cluster == s.Whole.Cluster && now.Seal == s.Whole.Seal
	wasRewrapped := !now.isShamir() && now.RootKey != s.Whole.RootKey
	return isComparable && now.Key != s.Whole.Key && !wasRewrapped
}

func (s *SeenKeys) isFinished(now KeyEntries) bool {
	mayBeRootRotation := now.RotatesRoot && now.isShamir() && s.Tear.Rekey == ""
	// A node that has looked in the middle of a rekey may find the log compacted the next time.
	settingsHaveFollowed := now.Settings != s.Torn.Settings
	switch {
	case s.Written == WroteSettings, settingsHaveFollowed:
		return true
	case s.Written == NotInLog:
		return now.Settings != s.Whole.Settings || mayBeRootRotation
	}
	return s.Written == WroteRootKey && mayBeRootRotation
}

func (s *SeenKeys) damage(now KeyEntries) Damage {
	// The server combines exactly as many shares as the old settings say.
	announced := s.Tear.Announcement
	cannotBeCombined := announced.Rekey != "" && (now.Threshold < announced.Threshold || now.Threshold > announced.Shares)
	switch {
	case cannotBeCombined:
		return NoShares
	case !now.isShamir(), s.Written == WroteRootKey:
		return NewShares
	case s.Written == NotInLog:
		return UnknownDamage
	}
	return NoShares
}

// Announce notes a rekey that is about to take effect. A repair keeps the backup of the rekey that it repairs.
func (s *SeenKeys) Announce(a Announcement) {
	if s.Tear.Exists() {
		a.Backup = s.Tear.Backup
		a.Place = s.Tear.Place
	}
	s.Announced = a
}

// Describe adds the tear to the keys that the data states, and corrects which shares they require.
func (s *SeenKeys) Describe(k Keys) Keys {
	k.Tear = s.Tear
	mayTakeNewShares := s.Tear.Rekey != "" && s.Tear.Damage != NoShares
	if mayTakeNewShares {
		k.Rekey = s.Tear.Rekey
	}
	return k
}
