package leftout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"time"
)

// Resolver looks up hosts, as net.Resolver does.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// lookupTime is for all names of a record.
const lookupTime = 3 * time.Second

// Resolved returns the record with the present IP addresses of the members that are known by a name. After a power cut,
// the name server may start later than the nodes.
func (r Record) Resolved(ctx context.Context, resolver Resolver) Record {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	resolved := maps.Clone(r)
	for id, d := range r {
		_, isName := netip.ParseAddr(Host(d.Address))
		if isName != nil {
			d.IPs, _ = d.lookUp(ctx, resolver) // [Record.IPs] tries again.
			resolved[id] = d
		}
	}
	return resolved
}

// IPs returns the IP addresses of [Record.Addresses]. With an error, it returns those that it has found.
func (r Record) IPs(ctx context.Context, resolver Resolver) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTime)
	defer cancel()
	var all []netip.Addr
	var errs []error
	for _, d := range r {
		found, err := d.lookUp(ctx, resolver)
		all = append(all, found...)
		errs = append(errs, err)
	}
	return all, errors.Join(errs...)
}

func (d Decision) lookUp(ctx context.Context, resolver Resolver) ([]netip.Addr, error) {
	if !d.LeftOut || d.Address == "" {
		return nil, nil
	}
	found, err := resolver.LookupNetIP(ctx, "ip", Host(d.Address))
	failure, _ := errors.AsType[*net.DNSError](err)
	switch {
	case err == nil:
		return found, nil
	case failure != nil && failure.IsNotFound: // No member finds this one any more, and a new one may get its IP address.
		return nil, nil
	case len(d.IPs) > 0:
		return d.IPs, nil
	}
	return nil, fmt.Errorf("cannot close the Raft port to %s: %w", d.Address, err)
}
