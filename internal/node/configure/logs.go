package configure

import (
	"encoding/json"
	"os"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/node"
)

// logsDirectory has the receiver's address and CA certificates for strongroom-ship.service, which authenticates with the node's certificate.
// Without a receiver in node.hcl the directory does not exist, and the unit does not start.
const logsDirectory = "/run/hostcheck/logs"

// writeLogs replaces the files of strongroom-ship.service.
func (o Options) writeLogs(root owner, logs *node.Logs, ca []byte) error {
	if logs == nil {
		return os.RemoveAll(o.path(logsDirectory))
	}
	return root.fileset(o.path(logsDirectory), 0o700, 0o600, logsFiles(logs, ca))
}

func logsFiles(logs *node.Logs, ca []byte) map[string][]byte {
	return map[string][]byte{"receiver": []byte("RECEIVER=" + logs.Receiver + "\n"), "ca.crt": ca}
}

// writeMissedAudit writes the settings of hostcheck-syslog.service, which contain no secret.
func (o Options) writeMissedAudit(settings node.MissedAudit) error {
	content, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(o.path(node.MissedAuditPath), content, 0o644)
}
