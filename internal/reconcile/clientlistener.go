package reconcile

import (
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
)

// listenerKeeper is a provider whose directory contains the files of the block client_listener.
type listenerKeeper interface {
	CheckClientListener(clusterdir.View) error
	ClientListenerCredentials(clusterdir.Node) (credential.Values, error)
}

// checkClientListener lets a restore and a repair go on with a certificate that has expired.
func (u *up) checkClientListener(p *plan) error {
	keeper, keepsFiles := u.Provider.(listenerKeeper)
	startsCluster := p.isFirstStart() && p.has(kindCreate)
	sendsFiles := startsCluster || p.has(kindReload)
	if !keepsFiles || !sendsFiles || !u.IsAdmin() {
		return nil
	}
	return keeper.CheckClientListener(u.unsealer.lastView())
}

// listenerCredentials accepts an unencrypted disk, on which the node already keeps the key of its own certificate.
func (u *up) listenerCredentials(n clusterdir.Node) (credential.Request, error) {
	keeper, keepsFiles := u.Provider.(listenerKeeper)
	if !keepsFiles {
		return credential.Request{}, nil
	}
	values, err := keeper.ClientListenerCredentials(n)
	if len(values) == 0 {
		return credential.Request{}, err
	}
	return credential.Request{Values: values, AllowUnencrypted: true}, nil
}

// listenerTasks names the nodes whose certificate for clients is missing or due, because they serve all the same.
func listenerTasks(v clusterdir.View) []clusterdir.Task {
	list := expiryreport.List{Asked: len(v.Nodes), Now: time.Now()}
	for _, n := range v.Select(clusterdir.Node.Answers) {
		list.Add(n.Name, expiry.Named(n.Status.Expiring(list.Now), expiry.ClientListenerName))
	}
	var tasks []clusterdir.Task
	for _, e := range list.Due() {
		tasks = append(tasks, clusterdir.Task{Text: list.Sentence(e) + ": " + e.Remedy})
	}
	return tasks
}
