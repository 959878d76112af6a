package outbound

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os/user"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/nftables"

	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/node"
)

const refusedFor = resource.RefusedSeconds * time.Second

// maxBlocked limits what a server that tries many destinations adds to the node's status.
const maxBlocked = 32

// Blocked returns the connections of an account that the firewall has refused lately, and that it would still refuse. The
// latest comes first.
func Blocked(ctx context.Context, root, account string) ([]node.BlockedConnection, error) {
	owner, err := user.Lookup(account)
	if err != nil {
		return nil, err
	}
	refused, err := readRefused(owner.Uid)
	if err != nil || len(refused) == 0 {
		return nil, err
	}
	ruleset, err := nft.Read(ctx)
	if err != nil {
		return nil, err
	}
	refused = slices.DeleteFunc(refused, func(b node.BlockedConnection) bool { return allows(ruleset, b.To) })
	slices.SortFunc(refused, func(a, b node.BlockedConnection) int { return b.Last.Compare(a.Last) })
	refused = refused[:min(len(refused), maxBlocked)]

	plan, err := readPlan(filepath.Join(root, PlanPath))
	if errors.Is(err, fs.ErrNotExist) { // Without strict egress, no resolver knows the names.
		return refused, nil
	}
	if err != nil {
		return refused, err
	}
	for i, b := range refused {
		refused[i].Names, err = namesOf(ctx, plan.Port, b.To.Addr(), b.Last)
		if err != nil {
			return refused, fmt.Errorf("ask the resolver for the names of %s: %w", b.To.Addr(), err)
		}
	}
	// A name that is allowed by now may have other addresses.
	search := readResolvConf(root).search
	hasAllowedName := func(b node.BlockedConnection) bool {
		return len(b.Names) == 1 && slices.Contains(plan.ports(b.Names[0], search), b.To.Port())
	}
	return slices.DeleteFunc(refused, hasAllowedName), nil
}

func readRefused(uid string) ([]node.BlockedConnection, error) {
	var refused []node.BlockedConnection
	conn := new(nftables.Conn)
	for _, name := range []string{"refused4", "refused6"} {
		if _, err := conn.GetSetByName(table, name); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		elements, err := conn.GetSetElements(set(name))
		if err != nil {
			return nil, fmt.Errorf("cannot read the set %s of table inet %s: %w", name, table.Name, err)
		}
		for _, e := range elements {
			if owner, to := parseRefused(e.Key); fmt.Sprint(owner) == uid && to.IsValid() {
				refused = append(refused, node.BlockedConnection{To: to, Last: time.Now().UTC().Add(e.Expires - refusedFor)})
			}
		}
	}
	return refused, nil
}

// parseRefused reads a user ID that is followed by a [ServiceKey].
func parseRefused(key []byte) (uid uint32, to netip.AddrPort) {
	const field = 4 // bytes of the ID, and of the padded port
	if len(key) < 2*field {
		return 0, to
	}
	address, _ := netip.AddrFromSlice(key[field : len(key)-field]) // The caller checks the result.
	return binary.NativeEndian.Uint32(key), netip.AddrPortFrom(address, binary.BigEndian.Uint16(key[len(key)-field:]))
}

// allows reports whether firewall.egress, or a rule that node.hcl implies, has opened a destination.
func allows(ruleset nft.Ruleset, to netip.AddrPort) bool {
	v := family(to.Addr())
	opens := func(s nft.Set) bool {
		return slices.Contains([]string{"egress" + v, "egress_ports" + v, "egress_names" + v}, s.Name) && s.Contains(to)
	}
	return slices.ContainsFunc(ruleset.Tables, func(t nft.Table) bool { return t.Name == table.Name && slices.ContainsFunc(t.Sets, opens) })
}
