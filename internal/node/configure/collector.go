package configure

import (
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/vault/collector"
)

// writeCollector leaves a server alone that locks its memory, because its whole database then competes with its heap.
func (o Options) writeCollector() error {
	var lines strings.Builder
	if o.Memory != nil && !o.Baked.MemoryLock {
		for _, variable := range collector.Variables(o.Memory()) {
			lines.WriteString(variable + "\n")
		}
	}
	return atomicfile.WriteFile(o.path(collector.EnvironmentFile), []byte(lines.String()), 0o600)
}
