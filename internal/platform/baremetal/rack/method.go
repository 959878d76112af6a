package rack

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// bootMethod is one way to boot the installer.
type bootMethod struct {
	id      string         // in rack.state
	kind    redfish.Method // as boot in the bmc block names it
	request redfish.Method
	scheme  string
	words   string
}

// bootMethods are in the order in which a new machine tries them.
var bootMethods = []bootMethod{
	{"http", redfish.HTTP, redfish.HTTP, "http", "HTTP boot"},
	{"medium", redfish.Medium, redfish.Medium, "http", "a virtual medium"},
	{"medium-https", redfish.Medium, redfish.Medium, "https", "a virtual medium over HTTPS"},
	{"other-medium", redfish.Medium, redfish.OtherMedium, "http", "a virtual medium as the other CD"},
	{"other-medium-https", redfish.Medium, redfish.OtherMedium, "https", "a virtual medium over HTTPS as the other CD"},
	{"pxe", redfish.PXE, redfish.PXE, "http", "PXE"},
}

func (b bootMethod) isPXE() bool { return b.kind == redfish.PXE }

const proxyHint = "set interface in the block boot_server, which turns the proxy DHCP server on"

// methods returns the ways in which the machine can boot the installer, the best first.
func (m *machine) methods() ([]bootMethod, error) { return m.methodsAfter(m.readBootHistory()) }

func (m *machine) methodsAfter(known bootHistory) ([]bootMethod, error) {
	usable, err := m.offeredMethods()
	if err != nil {
		return nil, err
	}
	if !m.rack.hasProxy() {
		usable = slices.DeleteFunc(usable, bootMethod.isPXE)
	}
	if len(usable) == 0 {
		onlyPXE := hints.With(errors.New("it can boot the installer only by PXE"), proxyHint)
		return nil, errors.Join(onlyPXE, m.hardware.MediaErr)
	}
	slices.SortStableFunc(usable, func(a, b bootMethod) int { return known.rank(a) - known.rank(b) })
	return usable, nil
}

func (r *Rack) hasProxy() bool { return r.Inventory.BootServer.Interface != "" }

// offeredMethods returns the methods that both the BMC and the machine block allow.
func (m *machine) offeredMethods() ([]bootMethod, error) {
	if m.BMC == nil {
		return selectMethods([]redfish.Method{redfish.PXE}, ""), nil
	}
	if err := m.hardware.PowerErr; err != nil {
		return nil, fmt.Errorf("BMC %s: %w", m.BMC.Address, err)
	}
	wanted := redfish.Method(m.BMC.Boot)
	hint := "remove boot from the bmc block"
	if m.InstallsOnNodeNetwork() {
		wanted = redfish.Medium
		hint = `install_network = "node" requires one: enable virtual media on the BMC, which may need a licence, or set ` +
			`install_network = "dhcp", with install_vlan in the bake for a tagged network`
	}
	if offered := selectMethods(m.hardware.Methods, wanted); len(offered) > 0 {
		return offered, nil
	}
	if wanted == "" {
		return nil, hints.With(fmt.Errorf("the BMC %s cannot set a one-time boot", m.BMC.Address),
			"remove the machine's bmc block, and start the machine from the network by hand")
	}
	missing := selectMethods([]redfish.Method{wanted}, "")
	if len(missing) == 0 { // A replayed file may name anything.
		return nil, hints.With(fmt.Errorf("%q is not a boot method", wanted), hint)
	}
	return nil, errors.Join(hints.With(fmt.Errorf("the BMC %s does not offer %s", m.BMC.Address, missing[0].words), hint),
		m.hardware.MediaErr)
}

// selectMethods returns the methods that need only these requests, and are of the kind unless that is empty.
func selectMethods(requests []redfish.Method, kind redfish.Method) (selected []bootMethod) {
	for _, b := range bootMethods {
		if slices.Contains(requests, b.request) && b.kind == cmp.Or(kind, b.kind) {
			selected = append(selected, b)
		}
	}
	return selected
}

// bootHistory is what earlier runs have learned about a machine's boot methods. It describes the hardware, so it
// outlives the machine's record. It only orders the methods, because their faults may be mended.
type bootHistory struct {
	MAC     string   `json:"mac"`
	Worked  string   `json:"worked,omitempty"`
	Ignored []string `json:"ignored,omitempty"` // accepted by the BMC, and not booted; the latest last
}

var bootHistoryFormat = stored.Format[bootHistory]{Schema: "strongroom.rack-boot/v1", Identity: []string{"mac"}}

func (e bootHistory) rank(b bootMethod) int {
	if b.id == e.Worked {
		return -1
	}
	return slices.Index(e.Ignored, b.id) + 1
}

func (m *machine) bootHistoryPath() string {
	return filepath.Join(filepath.Dir(m.recordPath), "boot", m.Name+".json")
}

// readBootHistory ignores a file that is damaged or describes other hardware, which costs only time.
func (m *machine) readBootHistory() bootHistory {
	e, err := bootHistoryFormat.ReadFile(m.bootHistoryPath())
	if err != nil || e.MAC != m.MAC {
		return bootHistory{MAC: m.MAC}
	}
	return e
}

// noteMethod records whether the method of the machine's latest start has worked.
func (m *machine) noteMethod(worked bool) {
	id := m.trial.method.id
	if id == "" { // A person or an earlier run has started it.
		return
	}
	e := m.readBootHistory()
	e.Ignored = slices.DeleteFunc(e.Ignored, func(other string) bool { return other == id })
	if worked {
		e.Worked = id
	} else {
		e.Worked = ""
		e.Ignored = append(e.Ignored, id)
	}
	err := os.MkdirAll(filepath.Dir(m.bootHistoryPath()), 0o755)
	if err == nil {
		err = bootHistoryFormat.WriteFile(m.bootHistoryPath(), e, 0o644)
	}
	if err != nil {
		m.say("warning: cannot record the boot method: " + hints.Render(err))
	}
}
