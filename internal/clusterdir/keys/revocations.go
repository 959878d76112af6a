package keys

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

func (g *grants) isRevoked(c certificate) bool {
	return slices.ContainsFunc(g.Withdrawn, func(other certificate) bool { return other.Serial == c.Serial })
}

// revoke never shortens the list, because up would take each missing entry from the nodes again.
func (g *grants) revoke(all ...certificate) {
	for _, c := range all {
		if !c.hasExpired() && !g.isRevoked(c) {
			g.Withdrawn = append(g.Withdrawn, c)
		}
	}
}

// noEnd is how RFC 5280 writes that an end date is unknown.
var noEnd = time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC)

// KeepRevocations returns a step for each serial number that nodes refuse, and that the directory would admit again.
// onNodes lists those nodes by serial number, and stated are the revocations in the platform's files.
func KeepRevocations(dir clusterdir.Directory, onNodes map[string][]clusterdir.Node, stated []string) ([]clusterdir.Step, error) {
	g, err := readGrants(dir)
	if err != nil {
		return nil, err
	}
	var steps []clusterdir.Step
	for _, serial := range (NodeSettings{Revoked: slices.Sorted(maps.Keys(onNodes))}).Unrevoked(stated) {
		revoked := certificate{Owner: g.ownerOf(serial), Serial: serial, Expires: noEnd}
		if g.isRevoked(revoked) {
			continue
		}
		described := serial
		if revoked.Owner != "" {
			described += " of " + revoked.Owner
		}
		title := fmt.Sprintf("Keep the certificate %s revoked, as it is on %s: record that in %s, for all nodes.",
			described, clusterdir.List(onNodes[serial]), dir.Path(grantsFile))
		record := func(e *editor) error {
			e.revoke(revoked)
			return nil
		}
		steps = append(steps, clusterdir.Step{Title: title, Do: func(context.Context) error { return edit(dir, record) }})
	}
	return steps, nil
}

// ownerOf returns "" for a certificate that the directory does not list.
func (g *grants) ownerOf(serial string) string {
	issued := []certificate{g.Prometheus.Certificate, g.Prometheus.Renewed}
	for _, granted := range g.People {
		issued = append(issued, granted.Certificates...)
	}
	for _, c := range issued {
		if c.Serial == serial {
			return c.Owner
		}
	}
	return ""
}

// isShutOut reports whether a person's newest certificate is revoked. up issues no other one by itself, because whoever
// has stolen the person's private key could decrypt it.
func (g *grants) isShutOut(granted Grant) bool {
	return len(granted.Certificates) > 0 && g.isRevoked(granted.Certificates[len(granted.Certificates)-1])
}

func (p *planner) revokedPeopleTasks() []clusterdir.Task {
	var tasks []clusterdir.Task
	for _, granted := range p.People {
		if p.isShutOut(granted) {
			text := fmt.Sprintf("The certificate of the %s %s is revoked. An admin must replace %s with a new public key, or delete that file.",
				granted.Role, granted.Name, p.run.Dir.Path(granted.publicFile()))
			tasks = append(tasks, task(text, p.run.Dir.Command("up"))...)
		}
	}
	return tasks
}
