package redfish

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/stmcginnis/gofish/schemas"
)

// Method is a way to boot a machine whose disk is empty.
type Method string

// The methods.
const (
	HTTP   Method = "http"   // the firmware loads a UEFI program from a URL
	Medium Method = "medium" // the BMC presents an ISO image at a URL as a drive
	PXE    Method = "pxe"    // the firmware asks DHCP what to load
)

// targets are the boot sources of each method. At a Supermicro BMC, Cd is a physical drive and UsbCd the virtual one.
var targets = map[Method][]schemas.BootSource{
	HTTP:   {schemas.UefiHTTPBootSource},
	Medium: {"UsbCd", schemas.CdBootSource},
	PXE:    {schemas.PxeBootSource},
}

const otherMethod = "boot the machine by another method, or update the BMC's firmware"

// boot is the boot source override of a system.
type boot struct {
	Enabled schemas.BootSourceOverrideEnabled `json:"BootSourceOverrideEnabled,omitempty"`
	Target  schemas.BootSource                `json:"BootSourceOverrideTarget,omitempty"`
	Mode    schemas.BootSourceOverrideMode    `json:"BootSourceOverrideMode,omitempty"`
	Targets []schemas.BootSource              `json:"BootSourceOverrideTarget@Redfish.AllowableValues,omitempty"`
	// URI is nil if the property is absent. Many BMCs offer UefiHttp without it, and take the URL only from DHCP.
	URI json.RawMessage `json:"HttpBootUri,omitempty"`
}

// target returns the boot source for a method, if the system can be told to use it.
func (b boot) target(method Method) (schemas.BootSource, bool) {
	if targets[method] == nil || b.Enabled == "" && b.Target == "" && b.Targets == nil {
		return "", false
	}
	return firstAllowed(b.Targets, targets[method]...)
}

// satisfies reports whether the properties that were sent have taken effect.
func (b boot) satisfies(want boot) bool {
	var got, wanted string
	_, _ = json.Unmarshal(b.URI, &got), json.Unmarshal(want.URI, &wanted) // an absent URI is an empty one
	return b.Enabled == want.Enabled && (want.Target == "" || b.Target == want.Target) &&
		(want.URI == nil || got == wanted)
}

func (m *Machine) methods(ctx context.Context, s system) (methods []Method, err error) {
	if _, ok := s.Boot.target(HTTP); ok && s.Boot.URI != nil {
		methods = append(methods, HTTP)
	}
	if _, ok := s.Boot.target(Medium); ok {
		drives, err := m.drives(ctx, s)
		if err != nil && !errors.Is(err, ErrLicence) {
			return nil, err
		}
		if len(drives) > 0 {
			methods = append(methods, Medium)
		}
	}
	if _, ok := s.Boot.target(PXE); ok {
		methods = append(methods, PXE)
	}
	return methods, nil
}

// BootOnce sets the source of the next boot only, and checks that the BMC has kept the setting. The URL is that of the
// UEFI program or of the ISO image; PXE has none. Some BMCs refuse the change during the machine's self-test, so it is
// best made while the machine is off.
func (m *Machine) BootOnce(ctx context.Context, method Method, url string) (err error) {
	defer m.wrap(&err, fmt.Sprintf("set a one-time boot by %s", method))
	s, err := m.system(ctx)
	if err != nil {
		return err
	}
	target, ok := s.Boot.target(method)
	if !ok {
		return unsupported("the BMC offers no such boot source", otherMethod)
	}
	want := boot{Enabled: schemas.OnceBootSourceOverrideEnabled, Target: target}
	switch method {
	case HTTP:
		if s.Boot.URI == nil {
			return unsupported("the BMC cannot set the URL for HTTP boot", otherMethod)
		}
		want.URI, _ = json.Marshal(url)
	case Medium:
		if err := m.insert(ctx, s, url); err != nil {
			return err
		}
		defer func() {
			if err != nil {
				_ = m.eject(context.WithoutCancel(ctx), s, url)
			}
		}()
		if attributes := s.dellAttributes(); attributes != "" {
			return m.session.patch(ctx, attributes, dellFirstBoot("VCD-DVD"))
		}
	}
	// The mode is sent only when it is wrong, because some BMCs reject it as read-only. Others fall back to Legacy
	// whenever it is not sent.
	for mode := s.Boot.Mode; ; mode = schemas.LegacyBootSourceOverrideMode {
		if mode == schemas.LegacyBootSourceOverrideMode {
			want.Mode = schemas.UEFIBootSourceOverrideMode
		}
		got, err := m.override(ctx, s, want)
		if err != nil || got.Mode != schemas.LegacyBootSourceOverrideMode {
			return err
		}
		if want.Mode != "" {
			_, _ = m.override(ctx, s, boot{Enabled: schemas.DisabledBootSourceOverrideEnabled})
			return unsupported("the machine stays in legacy boot mode", "set the boot mode to UEFI in the firmware's menu")
		}
	}
}

// CancelBoot withdraws a one-time boot that has not happened yet.
func (m *Machine) CancelBoot(ctx context.Context) (err error) {
	defer m.wrap(&err, "cancel the one-time boot")
	s, err := m.system(ctx)
	if err != nil {
		return err
	}
	if attributes := s.dellAttributes(); attributes != "" {
		if err := m.session.patch(ctx, attributes, dellFirstBoot("Normal")); err != nil && !errors.Is(err, ErrUnsupported) {
			return err
		}
	}
	for _, link := range m.bootResources(s) {
		current, err := get[system](ctx, m.session, link)
		if err != nil && !errors.Is(err, ErrUnsupported) {
			return err
		}
		if current.Boot.Enabled == schemas.OnceBootSourceOverrideEnabled {
			_, err = m.override(ctx, s, boot{Enabled: schemas.DisabledBootSourceOverrideEnabled})
			return err
		}
	}
	return nil
}

// bootResources are the places of the override: the system, and for some BMCs its pending settings.
func (m *Machine) bootResources(s system) []schemas.Link {
	if pending := s.Settings.SettingsObject; pending != "" {
		return []schemas.Link{m.link, pending}
	}
	return []schemas.Link{m.link}
}

// override writes the boot properties, and returns them as the BMC then reports them.
func (m *Machine) override(ctx context.Context, s system, want boot) (boot, error) {
	var failure error
	for _, link := range m.bootResources(s) {
		err := m.session.patch(ctx, link, map[string]boot{"Boot": want})
		if unexplained(err, http.StatusBadRequest) {
			err = unsupported(err.Error(), otherMethod)
		}
		if errors.Is(err, ErrUnsupported) {
			if failure == nil {
				failure = err
			}
			continue
		}
		if err != nil {
			return boot{}, err
		}
		var got system
		ignored := await(ctx, m.session.config.Timeout/6, "the BMC has not applied the setting", func() (bool, error) {
			got, err = get[system](ctx, m.session, link)
			return err != nil || got.Boot.satisfies(want), nil
		})
		if ignored == nil || ctx.Err() != nil {
			return got.Boot, errors.Join(err, ignored)
		}
		failure = unsupported(ignored.Error(), otherMethod)
	}
	return boot{}, failure
}

// dellAttributes returns the attributes of an iDRAC whose virtual media are only below the manager. To such firmware,
// the boot source Cd means a physical drive.
func (s system) dellAttributes() schemas.Link {
	if !s.isDell() || s.VirtualMedia != "" || len(s.Links.ManagedBy) == 0 {
		return ""
	}
	return schemas.Link(strings.TrimSuffix(s.Links.ManagedBy[0].String(), "/") + "/Attributes")
}

func dellFirstBoot(device string) any {
	return map[string]any{"Attributes": map[string]string{
		"ServerBoot.1.BootOnce": "Enabled", "ServerBoot.1.FirstBootDevice": device}}
}
