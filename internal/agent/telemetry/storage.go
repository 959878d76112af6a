package telemetry

import "github.com/prometheus/client_golang/prometheus"

// Filesystem is the space of a file system, in bytes. Available is what a process without privileges may still use.
type Filesystem struct{ Size, Available uint64 }

// Storage is how full the disks of the node are.
type Storage struct {
	Filesystems map[string]Filesystem // by partition: "data", "audit", "var"; a file system that cannot be read is missing
	Database    uint64                // bytes of the server's database file; 0: there is none
}

var (
	filesystemSize      = desc("hostcheck_filesystem_size_bytes", "Size of the file system with the server's data, its audit log or /var, in bytes.", "partition")
	filesystemAvailable = desc("hostcheck_filesystem_avail_bytes", "Space that is left on the file system with the server's data, its audit log or /var, in bytes.", "partition")
	databaseSize        = desc("hostcheck_database_size_bytes", "Size of the server's database file, in bytes.")
)

var storageDescs = []*prometheus.Desc{filesystemSize, filesystemAvailable, databaseSize}

// SetStorage sets the function that reads the state of the disks. It is called for each scrape and each push, also concurrently: a restore decides
// by these figures whether the node has enough room, so they must not be older than the request.
func (e *Exporter) SetStorage(read func() Storage) { e.storage.Store(&read) }

// readStorage returns the zero value before SetStorage.
func (e *Exporter) readStorage() Storage {
	if read := e.storage.Load(); read != nil {
		return (*read)()
	}
	return Storage{}
}

func (s Storage) collect(ch chan<- prometheus.Metric) {
	for partition, f := range s.Filesystems {
		ch <- newGauge(filesystemSize, float64(f.Size), partition)
		ch <- newGauge(filesystemAvailable, float64(f.Available), partition)
	}
	if s.Database > 0 {
		ch <- newGauge(databaseSize, float64(s.Database))
	}
}
