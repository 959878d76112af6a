package syslogdevice

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Keeper seals missed entries into pieces of the audit trail. Each run of the program begins a stream of its own, so
// that no signing key lies on the unencrypted partition.
type Keeper struct {
	Settings  string // contains a [node.MissedAudit]
	Directory string
	Lineage   func() lineage.ID // may be nil
	// Otherwise takes each line if the settings name no recipient. If it is nil, the lines cannot be kept.
	Otherwise func(line []byte)

	key  ed25519.PrivateKey
	head audittrail.Piece
}

// Keep is for [Device.Keep].
func (k *Keeper) Keep(lines []byte) (kept int, err error) {
	writer, err := k.writer()
	if err != nil {
		return 0, err
	}
	if len(writer.Recipients) == 0 {
		return k.keepUnsealed(lines)
	}
	store := audittrail.In(snapshot.File{Directory: k.Directory}, writer.Cluster)
	for kept < len(lines) {
		writer.Head = k.head
		sealed, err := writer.Seal(io.NewSectionReader(bytes.NewReader(lines), int64(kept), int64(len(lines)-kept)), time.Now())
		if err != nil {
			return kept, err
		}
		if err := k.checkRoom(len(sealed.Content)); err != nil {
			return kept, err
		}
		// The end of the program must not interrupt this.
		if err := store.Put(context.Background(), sealed.Piece, sealed.Content); err != nil {
			return kept, err
		}
		k.head = sealed.Piece
		kept += int(sealed.Size)
	}
	return kept, nil
}

func (k *Keeper) keepUnsealed(lines []byte) (int, error) {
	if k.Otherwise == nil {
		return 0, errors.New("node.hcl names no key to encrypt them to: add a snapshot block")
	}
	for line := range bytes.Lines(lines) {
		k.Otherwise(line)
	}
	return len(lines), nil
}

// writer reads the settings each time, because a reload can change the recipients.
func (k *Keeper) writer() (audittrail.Writer, error) {
	content, err := os.ReadFile(k.Settings)
	if err != nil {
		return audittrail.Writer{}, err
	}
	var settings node.MissedAudit
	if err := json.Unmarshal(content, &settings); err != nil {
		return audittrail.Writer{}, fmt.Errorf("%s: %w", k.Settings, err)
	}
	if k.key == nil {
		_, k.key, err = ed25519.GenerateKey(nil)
		if err != nil {
			return audittrail.Writer{}, err
		}
	}
	writer, err := outbox.NewWriter(node.AuditTrail{Cluster: settings.Cluster, NodeID: settings.NodeID, Recipients: settings.Recipients})
	writer.Key = k.key
	if k.Lineage != nil {
		writer.Lineage = k.Lineage()
	}
	return writer, err
}

// checkRoom leaves room for the node's state. The reserve is smaller than those of the journal and the backups.
func (k *Keeper) checkRoom(size int) error {
	partition, err := logs.ReadAudit(k.Directory)
	if err != nil {
		return err
	}
	reserve := min(partition.Size/16, 64<<20)
	if partition.Available < reserve+uint64(size) {
		return fmt.Errorf("%s has only %d MiB free", k.Directory, partition.Available>>20)
	}
	return nil
}
