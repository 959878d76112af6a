package derived

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// StatedShares are the holders of a bootstrap block or of a Terraform root. Parts that are zero are not compared, and
// neither is the missing key of a holder who uses OpenPGP.
type StatedShares struct {
	Place
	keys.FirstShares
	Fix string
}

func (s StatedShares) compare(dir clusterdir.Directory) Differences {
	roster, rosterErr := keys.Roster(dir)
	admins, adminsErr := keys.AdminKeys(dir)
	if err := cmp.Or(rosterErr, adminsErr); err != nil {
		return Differences{{err, BlocksFirstStart}}
	}
	found := s.compareHolders(roster)
	if stated := s.Roster.Threshold; stated != 0 && roster.Threshold != 0 && stated != roster.Threshold {
		found = append(found, fmt.Sprintf("the threshold is %d instead of %d", stated, roster.Threshold))
	}
	if s.Provisioner != "" && !slices.Contains(admins, s.Provisioner) {
		found = append(found, "the provisioner's key belongs to no admin")
	}
	if len(found) == 0 {
		return nil
	}
	return Differences{s.Differs(BlocksFirstStart, s.Fix, "the first shares differ from %s: %s", dir.Path(clusterdir.KeysDir), strings.Join(found, "; "))}
}

func (s StatedShares) compareHolders(roster keyshares.Roster) []string {
	if len(s.Roster.Holders) == 0 {
		return nil
	}
	var found []string
	for _, h := range s.Roster.Holders {
		switch present := roster.KeyOf(h.Name); {
		case h.Key == "", h.Key == present:
		case present == "":
			found = append(found, h.Name+" is no key holder")
		default:
			found = append(found, h.Name+" has another key")
		}
	}
	for _, name := range roster.Names() {
		if !slices.Contains(s.Roster.Names(), name) {
			found = append(found, name+" would get no share")
		}
	}
	return found
}
