package main

import (
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

// auditSaver returns the means to save the audit logs of the machines that a command destroys. override completes
// "to lose those entries, ".
func (k *connection) auditSaver(session *nodeclient.Session, override string, say func(string)) (*removal.Audit, error) {
	saver := &removal.Audit{Folder: session.Directory(backups.CopiesDir)}
	if k.dir != "" {
		r, err := k.open()
		if err != nil {
			return nil, err
		}
		saver = backups.AuditSaver(r)
	}
	saver.Override = override
	saver.Say = say
	return saver, nil
}
