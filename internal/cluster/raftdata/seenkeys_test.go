package raftdata

import "testing"

func TestOnlyAnUnfinishedRekeyIsATear(t *testing.T) {
	shamir := KeyEntries{Seal: "shamir", Threshold: 2, Cluster: "ours", Key: "old", Settings: "old", RootKey: "old"}
	transit, openBao, starting := shamir, shamir, shamir
	transit.Seal = "transit"
	openBao.RotatesRoot = true
	starting.Key = ""
	nothing := func(*KeyEntries) {}
	settings := func(e *KeyEntries) { e.Settings = "new" }
	rekey := func(threshold, shares int) Announcement {
		return Announcement{Rekey: "id", Threshold: threshold, Shares: shares}
	}
	var none Announcement
	for name, tt := range map[string]struct {
		before    KeyEntries
		announced Announcement
		besides   func(*KeyEntries) // what changes with the key
		written   Written
		want      Damage
	}{
		"the first write":                {shamir, none, nothing, WroteKey, NoShares},
		"all but the settings":           {shamir, rekey(2, 3), nothing, WroteRootKey, NewShares},
		"a higher threshold":             {shamir, rekey(3, 5), nothing, WroteRootKey, NoShares},
		"fewer shares than are required": {shamir, rekey(1, 1), nothing, WroteRootKey, NoShares},
		"a compacted log":                {shamir, none, nothing, NotInLog, UnknownDamage},
		"torn after an unseen rekey":     {shamir, none, settings, WroteKey, NoShares},
		"recovery keys":                  {transit, none, nothing, WroteKey, NewShares},
		"a rekey of OpenBao":             {openBao, rekey(2, 3), nothing, WroteRootKey, NewShares},
		"a whole rekey":                  {shamir, rekey(2, 3), settings, WroteSettings, ""},
		"an older backup":                {shamir, none, settings, NotInLog, ""},
		"another cluster's backup":       {shamir, none, func(e *KeyEntries) { e.Cluster = "theirs" }, NotInLog, ""},
		"another seal":                   {shamir, none, func(e *KeyEntries) { e.Seal = "transit" }, WroteKey, ""},
		"a rotated key of the seal":      {transit, none, func(e *KeyEntries) { e.RootKey = "new" }, WroteKey, ""},
		"a rotated root key of OpenBao":  {openBao, none, nothing, WroteRootKey, ""},
		"the first start":                {starting, none, nothing, WroteKey, ""},
	} {
		seen := SeenKeys{Whole: tt.before, Announced: tt.announced}
		now := tt.before
		now.Key = "new"
		tt.besides(&now)
		for _, written := range []Written{tt.written, NotInLog} {
			seen.Observe(now, func() Written { return written })
			if seen.Tear.Damage != tt.want {
				t.Errorf("%s: the damage is %q, want %q", name, seen.Tear.Damage, tt.want)
			}
		}
		now.Settings = "late"
		seen.Observe(now, func() Written { return NotInLog })
		if seen.Tear.Exists() {
			t.Errorf("%s: the tear outlasts the last write", name)
		}
	}
}
