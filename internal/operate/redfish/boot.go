package redfish

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Method is a way to boot a machine whose disk is empty.
type Method string

// The methods.
const (
	HTTP   Method = "http"   // the firmware loads a UEFI program from a URL
	Medium Method = "medium" // the BMC presents an ISO image at a URL as a drive
	PXE    Method = "pxe"    // the firmware asks DHCP what to load
	// OtherMedium is Medium with the less likely boot source, at a BMC that offers two for a CD.
	OtherMedium Method = "other-medium"
)

// targets are the boot sources of each method. At most Supermicro BMCs, Cd is a physical drive and UsbCd the virtual one.
var targets = map[Method][]schemas.BootSource{
	HTTP:   {schemas.UefiHTTPBootSource},
	Medium: {usbCD, schemas.CdBootSource},
	PXE:    {schemas.PxeBootSource},
}

const usbCD schemas.BootSource = "UsbCd"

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
func (s system) target(method Method) (schemas.BootSource, bool) {
	b := s.Boot
	hasOverride := b.Enabled != "" || b.Target != "" || b.Targets != nil || s.Settings.SettingsObject != ""
	if !hasOverride {
		return "", false
	}
	twoCDs := slices.Contains(b.Targets, usbCD) && slices.Contains(b.Targets, schemas.CdBootSource)
	likely, other := usbCD, schemas.CdBootSource
	if strings.EqualFold(s.Model, "ARS-111GL-NHR") {
		likely, other = other, likely
	}
	switch {
	case twoCDs && method == Medium:
		return likely, true
	case twoCDs && method == OtherMedium:
		return other, true
	case targets[method] == nil:
		return "", false
	}
	return firstAllowed(b.Targets, targets[method]...)
}

// satisfies reports whether the properties that were sent have taken effect.
func (b boot) satisfies(want boot) bool {
	if !want.diverts() {
		return !b.diverts()
	}
	var got, wanted string
	_, _ = json.Unmarshal(b.URI, &got), json.Unmarshal(want.URI, &wanted) // an absent URI is an empty one
	return b.Target == want.Target && b.diverts() && (want.URI == nil || got == wanted)
}

// diverts reports whether the next boot is not the usual one. Some BMCs make each override continuous.
func (b boot) diverts() bool {
	if b.Enabled == schemas.ContinuousBootSourceOverrideEnabled {
		return slices.Contains(slices.Concat(targets[HTTP], targets[Medium], targets[PXE]), b.Target)
	}
	return b.Enabled == schemas.OnceBootSourceOverrideEnabled
}

// forms returns the requests for an override, the shortest first. Some BMCs reject the mode as read-only, and others
// require all three properties, even to disable the override.
func (b boot) forms(current boot) []boot {
	complete := b
	if b.diverts() {
		complete.Mode = schemas.UEFIBootSourceOverrideMode
		if b.Mode != "" {
			return []boot{b}
		}
		return []boot{b, complete}
	}
	complete.Mode = current.Mode
	complete.Target, _ = firstAllowed(current.Targets, schemas.HddBootSource, schemas.NoneBootSource)
	return []boot{b, complete}
}

// describeBoot fills in the methods. Virtual media that cannot be read leave the other methods usable.
func (m *Machine) describeBoot(ctx context.Context, s system, d *Description) error {
	var drives []drive
	if _, ok := s.target(Medium); ok {
		drives, d.MediaErr = m.drives(ctx, s)
	}
	if _, answered := errors.AsType[*refusal](d.MediaErr); d.MediaErr != nil && !answered {
		return d.MediaErr
	}
	d.VerifiesMedia = slices.ContainsFunc(drives, func(d drive) bool { return d.VerifyCertificate })
	equipped := map[Method]bool{HTTP: s.Boot.URI != nil, Medium: len(drives) > 0, OtherMedium: len(drives) > 0, PXE: true}
	for _, method := range []Method{HTTP, Medium, OtherMedium, PXE} {
		if _, ok := s.target(method); ok && equipped[method] {
			d.Methods = append(d.Methods, method)
		}
	}
	return nil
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
	target, ok := s.target(method)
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
	case Medium, OtherMedium:
		defer func() {
			if err != nil {
				_ = m.eject(context.WithoutCancel(ctx), s, url)
			}
		}()
		if err := m.insert(ctx, s, url); err != nil {
			return err
		}
		if attributes := s.dellAttributes(); attributes != "" {
			return m.session.patch(ctx, attributes, dellFirstBoot("VCD-DVD"))
		}
	}
	// Some BMCs fall back to Legacy whenever the mode is not sent.
	for mode := s.Boot.Mode; ; mode = schemas.LegacyBootSourceOverrideMode {
		if mode == schemas.LegacyBootSourceOverrideMode {
			want.Mode = schemas.UEFIBootSourceOverrideMode
		}
		got, err := m.override(ctx, s, m.bootResources(s), want)
		if err != nil || got.Mode != schemas.LegacyBootSourceOverrideMode {
			return err
		}
		if want.Mode != "" {
			_, _ = m.override(ctx, s, m.bootResources(s), boot{Enabled: schemas.DisabledBootSourceOverrideEnabled})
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
	links := m.bootResources(s)
	for i, link := range links {
		current, err := get[system](ctx, m.session, link)
		if err != nil && !errors.Is(err, ErrUnsupported) {
			return err
		}
		if !current.Boot.diverts() {
			continue
		}
		// An earlier resource would report success although it does not have the override.
		if _, err := m.override(ctx, s, links[i:], boot{Enabled: schemas.DisabledBootSourceOverrideEnabled}); err != nil {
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

// override writes the boot properties to the first resource that takes them, and returns what the BMC then reports.
func (m *Machine) override(ctx context.Context, s system, links []schemas.Link, want boot) (boot, error) {
	var failure error
	for _, form := range want.forms(s.Boot) {
		for _, link := range links {
			got, err := m.overrideAt(ctx, link, form)
			if !errors.Is(err, ErrUnsupported) {
				return got, err
			}
			failure = cmp.Or(failure, err)
		}
	}
	return boot{}, failure
}

func (m *Machine) overrideAt(ctx context.Context, link schemas.Link, want boot) (boot, error) {
	err := m.session.patch(ctx, link, map[string]boot{"Boot": want})
	if incomplete(err) || unexplained(err, 0, http.StatusBadRequest, http.StatusUnprocessableEntity) && !passing(err) {
		err = unsupported(hints.Render(err), otherMethod)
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
	return boot{}, unsupported(hints.Render(ignored), otherMethod)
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
