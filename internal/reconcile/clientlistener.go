package reconcile

import (
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
)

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
