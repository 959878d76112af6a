package agent

import (
	"log/slog"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

// storage reads how full the disks are. It opens nothing, because the agent's AppArmor profile denies reading the server's files.
type storage struct {
	server server.Product
	log    *slog.Logger
	mu     sync.Mutex
	errors map[string]*once // by partition
}

func newStorage(product server.Product, log *slog.Logger) *storage {
	return &storage{server: product, log: log, errors: map[string]*once{"data": {}, "audit": {}, "var": {}}}
}

// read is safe for concurrent use. Directories that share a file system have the same figures.
func (s *storage) read() telemetry.Storage {
	found := telemetry.Storage{Filesystems: map[string]telemetry.Filesystem{}}
	for partition, directory := range map[string]string{"data": s.server.Data, "audit": s.server.Audit, "var": "/var"} {
		filesystem, err := readFilesystem(directory)
		s.note(partition, directory, err)
		if err == nil {
			found.Filesystems[partition] = filesystem
		}
	}
	// The file is missing until the server has started for the first time.
	if info, err := os.Stat(s.server.Database()); err == nil {
		found.Database = uint64(info.Size())
	}
	return found
}

func readFilesystem(directory string) (telemetry.Filesystem, error) {
	var info unix.Statfs_t
	if err := unix.Statfs(directory, &info); err != nil {
		return telemetry.Filesystem{}, err
	}
	block := uint64(info.Frsize)
	return telemetry.Filesystem{Size: info.Blocks * block, Available: info.Bavail * block}, nil
}

// note logs an error once, and again only after it has changed.
func (s *storage) note(partition, directory string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		s.errors[partition].changed("")
	} else if s.errors[partition].changed(err.Error()) {
		s.log.Error("cannot read the free space of a file system", "partition", partition, "directory", directory, "error", err)
	}
}
