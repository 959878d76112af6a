package credentials

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// copyAccess takes an admin's secrets from another copy of the directory, and leaves their context alone.
type copyAccess struct {
	clusterdir.Access
	dir clusterdir.Directory
}

func (a copyAccess) ReadSecret(name string) ([]byte, error) { return keyfile.Read(a.dir.Path(name)) }

// InCopy returns a run in another copy of the directory for the same person, who only reads it.
func InCopy(r *clusterdir.Run, dir clusterdir.Directory, provider clusterdir.Provider) (*clusterdir.Run, error) {
	other := r.With(r.Options)
	other.Dir = dir
	other.Provider = provider
	if !r.IsAdmin() {
		return other, nil
	}
	other.Access = copyAccess{r.Access, dir}
	name, _ := r.Access.Person()
	if keys.HaveSameGrant(name, r.Dir, dir) { // A hardware key need not be touched again.
		return other, nil
	}
	access, err := Open(dir, r.Access.Identity())
	if err != nil {
		return nil, err
	}
	if access.grant.Role != operator.Admin {
		return nil, fmt.Errorf("%s is no admin", name)
	}
	return other, nil
}
