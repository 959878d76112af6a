// Package derived keeps the facts of a directory that follow from others. It writes the files that contain only such facts,
// and compares those that people have stated all the same.
package derived

import (
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Source is a [clusterdir.Provider] that describes its files.
type Source interface {
	// Facts needs no private key and no network.
	Facts() Facts
}

// Facts are what a platform's files say.
type Facts struct {
	Cluster   string // its name
	Hostname  string
	NodeNames []NodeName
	// Discovery is as in [clusterdir.Draft]. Targets are the addresses in it, if they are fixed.
	Discovery string
	Targets   []string

	Recipients  []StatedRecipients
	FirstShares []StatedShares
	// Egress has several lists if machines have their own.
	Egress []StatedEgress
	// SendsOwnCAs means that every node gets the directory's files of CAs as credentials.
	SendsOwnCAs bool
	// Revoked are serial numbers that the platform's files revoke on every node.
	Revoked []string
	// Differences are those that only the platform can find.
	Differences Differences
}

// FactsOf returns those of a run's platform.
func FactsOf(r *clusterdir.Run) Facts {
	if source, describes := r.Provider.(Source); describes {
		return source.Facts()
	}
	return Facts{}
}

// IsInitialised reports whether a node has shown that it has a cluster's data.
func IsInitialised(n clusterdir.Node) bool {
	return n.Serves() || n.Is(operator.ServerSealed) || n.Is(operator.ServerLeaderless) || n.IsLocked() || n.IsSealedOnPurpose()
}

// HasStarted reports whether anything shows that the cluster was initialised.
func HasStarted(record clusterdir.Record, v clusterdir.View) bool {
	return record.ClusterID != "" || slices.ContainsFunc(v.Nodes, IsInitialised)
}

// Compare returns the stated facts that differ from the derived ones. It asks no node. For an admin, it also compares the
// recipients with the private keys.
func Compare(r *clusterdir.Run, v clusterdir.View) (Differences, error) {
	record, err := r.Dir.Record()
	if err != nil {
		return nil, err
	}
	f := FactsOf(r)
	all := slices.Concat(f.Differences, f.compareTargets(r.Dir), compareCredential(r.Dir), f.compareAuthorities(r, record, v))
	for _, of := range []Encrypted{Backups, RecoveryKeys} {
		all = append(all, of.compare(r, f.Recipients)...)
	}
	for _, stated := range f.FirstShares {
		all = append(all, stated.compare(r.Dir)...)
	}
	if HasStarted(record, v) || r.Options.Restore != "" {
		all = slices.DeleteFunc(all, func(d Difference) bool { return d.Effect == BlocksFirstStart })
	}
	return all.distinct(), nil
}
