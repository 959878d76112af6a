package redfish

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Machine is one system behind a BMC. It is safe for concurrent use.
type Machine struct {
	host    string
	session *session
	link    schemas.Link // of the system
}

// system is a ComputerSystem.
type system struct {
	ID                                           string `json:"Id"`
	Manufacturer, Model, SerialNumber, SKU, UUID string
	PowerState                                   Power
	Boot                                         boot
	EthernetInterfaces, SecureBoot, VirtualMedia schemas.Link
	Links                                        struct{ ManagedBy, Managers []schemas.Link }
	Storage, SimpleStorage                       schemas.Link
	BootProgress                                 struct{ LastState string }
	Settings                                     struct{ SettingsObject schemas.Link } `json:"@Redfish.Settings"`
	Actions                                      struct {
		Reset struct {
			Target string
			Types  []schemas.ResetType `json:"ResetType@Redfish.AllowableValues"`
		} `json:"#ComputerSystem.Reset"`
	}
}

func (s system) isDell() bool { return strings.HasPrefix(s.Manufacturer, "Dell") }

// Connect logs in and finds the machine's system. The caller closes the machine.
//
// After a BMC has refused a password, this process never sends it to that BMC again.
func Connect(ctx context.Context, config Config) (*Machine, error) {
	m, err := open(ctx, config)
	if err != nil {
		return nil, err
	}
	if m.link, err = m.find(ctx, config); err != nil {
		_ = m.session.close()
		m.wrap(&err, "connect")
		return nil, err
	}
	return m, nil
}

// open returns a machine whose system is not selected yet.
func open(ctx context.Context, config Config) (*Machine, error) {
	host, err := ParseAddress(config.Address)
	if err != nil {
		return nil, err
	}
	config.Timeout = cmp.Or(config.Timeout, time.Minute)
	config.Patience = cmp.Or(config.Patience, config.Timeout)
	m := &Machine{host: host}
	m.session, err = openSession(ctx, config, host)
	m.wrap(&err, "connect")
	return m, err
}

// Close logs out.
func (m *Machine) Close() (err error) {
	defer m.wrap(&err, "log out")
	return m.session.close()
}

// wrap adds the BMC and the operation to an error.
func (m *Machine) wrap(err *error, operation string) {
	if *err == nil {
		return
	}
	if hints.Of(*err) == "" && passing(*err) {
		*err = hints.With(*err, "the request was repeated in vain; read the BMC's log, or restart the BMC, and try again")
	}
	*err = fmt.Errorf("BMC %s: %s: %w", m.host, operation, *err)
}

func (m *Machine) system(ctx context.Context) (system, error) {
	return get[system](ctx, m.session, m.link)
}

// find selects the system. It never guesses, since the wrong machine would lose its power.
func (m *Machine) find(ctx context.Context, config Config) (schemas.Link, error) {
	links, err := m.session.members(ctx, m.session.root.Systems)
	if err != nil {
		return "", err
	}
	if len(links) == 0 {
		return "", errNoRedfish
	}
	var ids []string
	var matches []schemas.Link
	for _, link := range links {
		id := path.Base(link.String())
		ids = append(ids, printable(id))
		match := id == config.System || config.System == "" && len(links) == 1
		if !match && config.System == "" && config.MAC != nil {
			s, err := get[system](ctx, m.session, link)
			if err != nil {
				return "", err
			}
			macs, err := m.macs(ctx, s)
			if err != nil {
				return "", err
			}
			match = containsMAC(macs, config.MAC)
		}
		if match {
			matches = append(matches, link)
		}
	}
	if len(matches) == 1 {
		return matches[0], nil
	}
	problem := fmt.Errorf("it controls %d systems", len(links))
	if config.System != "" {
		problem = fmt.Errorf("it has no system %q", config.System)
	} else if config.MAC != nil {
		problem = fmt.Errorf("%w, and %d of them list the MAC address %s", problem, len(matches), config.MAC)
	}
	return "", hints.With(problem, "name the machine's system: "+strings.Join(ids, ", "))
}

// Description is what a BMC reports about a machine.
type Description struct {
	System, Manufacturer, Model, Serial, UUID string
	Power                                     Power
	MACs                                      []net.HardwareAddr // some BMCs omit add-in cards, or list nothing
	Methods                                   []Method           // for BootOnce, the best first

	BoardSerial   string // of a Dell, whose Serial is the service tag
	RunsSystem    bool   // the BMC says that an operating system has started; many never do
	VerifiesMedia bool   // the BMC checks the certificate of a medium's server
	MediaErr      error  // why the virtual media cannot be read
	PowerErr      error  // why the power cannot be switched
}

// HasSerial reports whether a serial number is the machine's.
func (d Description) HasSerial(serial string) bool {
	return serial != "" && (strings.EqualFold(serial, d.Serial) || strings.EqualFold(serial, d.BoardSerial))
}

// Describe reads the machine's identity and abilities. It changes nothing.
func (m *Machine) Describe(ctx context.Context) (d Description, err error) {
	defer m.wrap(&err, "describe the machine")
	s, err := m.system(ctx)
	if err != nil {
		return d, err
	}
	d = s.describe()
	if d.MACs, err = m.macs(ctx, s); err != nil {
		return d, err
	}
	err = m.describeBoot(ctx, s, &d)
	return d, err
}

// describe returns what needs no further request.
func (s system) describe() Description {
	d := Description{System: printable(s.ID), Manufacturer: printable(s.Manufacturer), Model: printable(s.Model),
		Serial: printable(s.SerialNumber), UUID: printable(s.UUID), Power: Power(printable(string(s.PowerState)))}
	// Other vendors' SKU is a product number, which all machines of a model share.
	if tag := printable(s.SKU); s.isDell() && tag != "" {
		d.BoardSerial = d.Serial
		d.Serial = tag
	}
	d.RunsSystem = s.PowerState != Off && s.BootProgress.LastState == "OSRunning"
	_, onErr := s.resetType(On)
	_, offErr := s.resetType(Off)
	d.PowerErr = cmp.Or(onErr, offErr)
	return d
}

func (m *Machine) macs(ctx context.Context, s system) (macs []net.HardwareAddr, err error) {
	ports, err := m.ports(ctx, s)
	if err != nil && !errors.Is(err, ErrLicence) {
		return nil, err
	}
	for _, port := range ports {
		macs = append(macs, port.MAC)
	}
	return macs, nil
}

func containsMAC(all []net.HardwareAddr, mac net.HardwareAddr) bool {
	return slices.ContainsFunc(all, func(other net.HardwareAddr) bool { return bytes.Equal(other, mac) })
}

// firstAllowed returns the first wanted value that a BMC allows. A BMC that lists nothing gets the last, which must be
// the most common one.
func firstAllowed[T comparable](allowed []T, wanted ...T) (value T, ok bool) {
	if len(allowed) == 0 {
		return wanted[len(wanted)-1], true
	}
	if i := slices.IndexFunc(wanted, func(v T) bool { return slices.Contains(allowed, v) }); i >= 0 {
		return wanted[i], true
	}
	return value, false
}
