package checktest

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
)

// addEventLog shows a boot in which Secure Boot has used one certificate.
func addEventLog(h *hosttest.Host) {
	log := eventlogtest.Boot(true, "", eventlogtest.Certificate("Image", 1))
	h.File(eventlog.Path, string(log.Bytes()))
	h.File("/sys/class/tpm/tpm0/pcr-sha256/7", fmt.Sprintf("%X\n", log.PCR(7)))
}
