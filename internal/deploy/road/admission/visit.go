package admission

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/deploy/road"
)

// visited is a site that only says where its nodes are.
type visited struct {
	road.Site       // nil if broken is set
	broken    error // why the platform's files cannot be read
}

// Visit returns a site for logging in and unsealing, which must work although somebody has committed a mistake, or the
// platform cannot be asked. It then uses the addresses that up has recorded. Call only Cluster and Locate.
func Visit(dir road.Directory, platforms []road.Platform) road.Site {
	site, err := dir.Open(platforms)
	if err != nil {
		return visited{broken: err}
	}
	return visited{Site: site}
}

func (s visited) Cluster() road.Cluster {
	if s.broken != nil {
		return road.Cluster{NeedsHolders: true}
	}
	return s.Site.Cluster()
}

func (s visited) Locate(ctx context.Context, r *road.Run) (road.Location, error) {
	if s.broken != nil {
		return recorded(r, s.broken)
	}
	location, err := s.Site.Locate(ctx, r)
	if err != nil {
		return recorded(r, err)
	}
	if len(location.Nodes) == 0 {
		return location, hints.With(fmt.Errorf("no machine of %s runs", r.Dir), "an admin starts them with "+r.Dir.Command("up"))
	}
	return location, nil
}

func recorded(r *road.Run, failure error) (road.Location, error) {
	record, err := r.Dir.Record()
	if err != nil || len(record.Location.Nodes) == 0 {
		return road.Location{}, errors.Join(failure, err)
	}
	reason, _ := hints.Split(failure.Error())
	r.Say(fmt.Sprintf("warning: using the addresses in %s: %s", r.Dir.Path(road.RecordFile), reason))
	return record.Location, nil
}
