package credentials

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// locator is a provider that only says where its nodes are.
type locator struct {
	clusterdir.Provider       // nil if broken is set
	broken              error // why the platform's files cannot be read
}

// OpenLocator returns a provider for commands that only talk to the nodes. They must work although somebody has committed
// a mistake, or the platform cannot be asked, and then use the addresses that up has recorded. Call only Cluster and Locate.
func OpenLocator(dir clusterdir.Directory, platforms []clusterdir.Platform) clusterdir.Provider {
	provider, err := dir.Open(platforms)
	if err != nil {
		return locator{broken: err}
	}
	return locator{Provider: provider}
}

func (l locator) Cluster() clusterdir.Cluster {
	if l.broken != nil {
		return clusterdir.Cluster{NeedsHolders: true}
	}
	return l.Provider.Cluster()
}

func (l locator) Locate(ctx context.Context, r *clusterdir.Run) (clusterdir.Location, error) {
	if l.broken != nil {
		return recorded(r, l.broken)
	}
	location, err := l.Provider.Locate(ctx, r)
	if err != nil {
		return recorded(r, err)
	}
	if len(location.Nodes) == 0 {
		return location, hints.With(fmt.Errorf("no machine of %s runs", r.Dir), "an admin starts them with "+r.Dir.Command("up"))
	}
	return location, nil
}

func recorded(r *clusterdir.Run, failure error) (clusterdir.Location, error) {
	record, err := r.Dir.Record()
	if err != nil || len(record.Location.Nodes) == 0 {
		return remembered(r, errors.Join(failure, err))
	}
	r.Say(fmt.Sprintf("warning: using the addresses in %s: %s", r.Dir.Path(clusterdir.RecordFile), hints.Line(failure)))
	return record.Location, nil
}

// remembered returns the addresses that this person has last used, if the record is lost too.
func remembered(r *clusterdir.Run, failure error) (clusterdir.Location, error) {
	var location clusterdir.Location
	session, err := r.Access.Connect(r.Provider.Cluster(), location)
	if err != nil {
		return location, failure
	}
	defer session.Close()
	location.Nodes = session.Addresses()
	if len(location.Nodes) == 0 {
		return location, failure
	}
	r.Say("warning: using the addresses in your context: " + hints.Line(failure))
	return location, nil
}
