package credentials

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// visited is a site that only says where its nodes are.
type visited struct {
	clusterdir.Provider       // nil if broken is set
	broken              error // why the platform's files cannot be read
}

// OpenForLogin returns a site for logging in and unsealing, which must work although somebody has committed a mistake, or the
// platform cannot be asked. It then uses the addresses that up has recorded. Call only Cluster and Locate.
func OpenForLogin(dir clusterdir.Directory, platforms []clusterdir.Platform) clusterdir.Provider {
	site, err := dir.Open(platforms)
	if err != nil {
		return visited{broken: err}
	}
	return visited{Provider: site}
}

func (s visited) Cluster() clusterdir.Cluster {
	if s.broken != nil {
		return clusterdir.Cluster{NeedsHolders: true}
	}
	return s.Provider.Cluster()
}

func (s visited) Locate(ctx context.Context, r *clusterdir.Run) (clusterdir.Location, error) {
	if s.broken != nil {
		return recorded(r, s.broken)
	}
	location, err := s.Provider.Locate(ctx, r)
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
		return clusterdir.Location{}, errors.Join(failure, err)
	}
	reason, _ := hints.Split(failure.Error())
	r.Say(fmt.Sprintf("warning: using the addresses in %s: %s", r.Dir.Path(clusterdir.RecordFile), reason))
	return record.Location, nil
}
