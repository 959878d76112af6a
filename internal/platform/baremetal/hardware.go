package baremetal

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/macaddress"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// hardware is a value of init's flag --machine.
type hardware struct{ MAC, BMC, Fingerprint string }

func checkMachine(value string) error {
	_, err := parseMachine(value)
	return err
}

// parseMachine does not repeat the value in its errors, because it may be a URL with a password.
func parseMachine(value string) (hardware, error) {
	const hint = "write 3c:ec:ef:00:00:01@bmc-1.example.net"
	port, bmc, _ := strings.Cut(value, "@")
	mac, err := macaddress.Parse(port)
	if err != nil {
		return hardware{}, hints.With(fmt.Errorf("the value does not begin with the MAC address of a port: %w", err), hint)
	}
	bmc, fingerprint, isPinned := strings.Cut(bmc, "=")
	bmc = strings.TrimSpace(bmc)
	if bmc == "" {
		return hardware{}, hints.With(errors.New("the value names no BMC"), hint)
	}
	address, err := redfish.ParseAddress(machines.CleanHost(bmc))
	if err != nil {
		return hardware{}, err
	}
	h := hardware{MAC: mac.String(), BMC: inventory.CanonicalBMC(address), Fingerprint: cleanFingerprint(fingerprint)}
	if isPinned {
		return h, redfish.CheckFingerprint(h.Fingerprint)
	}
	return h, nil
}

// cleanFingerprint removes the label that openssl prints, and the spaces that browsers show.
func cleanFingerprint(value string) string {
	digits := value[strings.LastIndex(value, "=")+1:]
	return strings.Join(strings.Fields(digits), "")
}

func fitsOtherMachines(s clusterdir.Settings, value string) error {
	earlier := s.Answers[machineFlag]
	if len(earlier) >= s.Nodes {
		return hints.With(fmt.Errorf("there are %d machines for %d nodes", len(earlier)+1, s.Nodes), "name fewer, or raise --nodes")
	}
	h, _ := parseMachine(value) // The question has checked the values.
	for i, value := range earlier {
		other, _ := parseMachine(value)
		if other.MAC == h.MAC {
			return fmt.Errorf("machine %d has the MAC address %s already", i+1, h.MAC)
		}
		if other.BMC == h.BMC {
			return hints.With(fmt.Errorf("machine %d has the BMC %s already", i+1, h.BMC),
				"if this BMC manages several systems, leave these machines out, and fill them in with their system in "+inventoryFile)
		}
	}
	bmc := url.URL{Host: h.BMC}
	return machines.CheckNotANode(s, bmc.Hostname())
}
