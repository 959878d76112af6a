package leases

import (
	"maps"
	"slices"
	"time"
)

const (
	// heapPerLease and diskPerLease are in bytes. On Vault 2.0, an AppRole login takes 3.1 to 3.8 kB of live heap and
	// 3.4 kB of the database. The disk's figure is doubled, because the database grows in steps and keeps free pages.
	heapPerLease = 4 << 10
	diskPerLease = 8 << 10
	// leastForWarning is the count below which leases are not what fills a machine. A full disk has its own warning.
	leastForWarning = 10_000
	// nearlyFull is the share of the capacity from which the count alone is a reason to warn.
	nearlyFull = 0.8
	// lookAhead is how many times its own length a window predicts: six hours predict four days.
	lookAhead = 16
)

// windowLengths begin with a short one, which notices a fast leak early, also after a failover.
var windowLengths = []time.Duration{30 * time.Minute, 2 * time.Hour, longestWindow}

// Resource is what limits the number of leases.
type Resource string

// The resources.
const (
	Memory Resource = "memory"
	Disk   Resource = "disk"
)

// Machine is the room for leases, in bytes.
type Machine struct {
	Memory        uint64 // the most that the server may take
	DiskAvailable uint64 // on the data partition
}

// Status is what the active node has decided about its leases.
type Status struct {
	Count int `json:"count"`
	// Capacity estimates how many leases fit into the resource that runs out first, which is Limit.
	Capacity int      `json:"capacity"`
	Limit    Resource `json:"limit"`
	// Warning means that the count is near the capacity, or will reach it within four days.
	Warning bool `json:"warning,omitempty"`
	// Mount adds the most leases. It is empty without a warning, and while no mount is seen to create any.
	Mount string `json:"mount,omitempty"`
}

// Status decides by the last sample and the trend before it.
func (h *History) Status(m Machine) Status {
	s := Status{Count: h.last.Count}
	s.Capacity, s.Limit = m.capacity(s.Count)
	if s.Count < leastForWarning {
		return s
	}
	room := float64(s.Capacity - s.Count)
	for _, length := range windowLengths {
		w := h.points.last(length)
		if w == nil {
			break
		}
		added, mount := w.forecast(s.Count >= s.Capacity/2)
		if added > 0 && added >= room {
			s.Warning = true
			s.Mount = mount
			return s
		}
	}
	if float64(s.Count) >= nearlyFull*float64(s.Capacity) {
		s.Warning = true
		s.Mount = h.points.largestHolder()
	}
	return s
}

// capacity leaves half of the memory to the rest of the server, its garbage collector and the system.
func (m Machine) capacity(count int) (int, Resource) {
	inMemory := int(m.Memory / 2 / heapPerLease)
	onDisk := count + int(m.DiskAvailable/diskPerLease)
	if onDisk < inMemory {
		return onDisk, Disk
	}
	return inMemory, Memory
}

// forecast returns how many leases will be added if the trend goes on, and the mount that adds the most. A source stops
// adding leases after its TTL, when they expire as fast as it creates them.
//
// TTLs of up to a day count only once the machine is half full. They are known roughly, and each working day looks like a trend.
func (w window) forecast(isHalfFull bool) (added float64, mount string) {
	horizon := lookAhead * min(w.length(), longestWindow)
	rate := w.sustainedRate()
	var explainedRate, expected float64
	byMount := map[string]float64{}
	for source := range w.sources() {
		sourceRate := w.growth(source) / w.length().Seconds()
		explainedRate += sourceRate
		if source.TTL <= day && !isHalfFull {
			continue
		}
		more := sourceRate * min(source.TTL, horizon).Seconds()
		expected += more
		byMount[source.Mount] += more
	}
	trend := rate * horizon.Seconds()
	// Clients renew such leases, or the server fails to revoke them. In a shorter window, a new workload looks the same.
	outliveTTL := w.length() >= longestWindow && explainedRate < rate/2
	if outliveTTL {
		return trend, w.largestHolder()
	}
	return min(trend, expected), largest(byMount)
}

// largestHolder returns the mount that has created the most leases that should still exist.
func (w window) largestHolder() string {
	byMount := map[string]float64{}
	for source := range w.sources() {
		byMount[source.Mount] += w.living(source)
	}
	return largest(byMount)
}

// largest returns "" unless a mount has a positive figure.
func largest(byMount map[string]float64) string {
	var found string
	var most float64
	for _, mount := range slices.Sorted(maps.Keys(byMount)) {
		if byMount[mount] > most {
			found = mount
			most = byMount[mount]
		}
	}
	return found
}
