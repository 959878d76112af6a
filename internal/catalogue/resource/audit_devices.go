package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// AuditDevices are the enabled audit devices and their options, as reported by the server's API.
type AuditDevices struct {
	Name string `yaml:"name" json:"name"` // a unique name for this resource
	// Devices is the minimum number of audit devices, Kinds the minimum number of different types.
	Devices int `yaml:"devices" json:"devices,omitempty"`
	Kinds   int `yaml:"kinds" json:"kinds,omitempty"`
	// Hashed requires that devices hash sensitive values (log_raw is false).
	Hashed bool `yaml:"hashed" json:"hashed,omitempty"`
	// HMACAccessor is the required value of the option: "true" or "false".
	HMACAccessor string `yaml:"hmac_accessor" json:"hmac_accessor,omitempty"`
	// Complete requires that no device has a filter or exclusions.
	Complete bool `yaml:"complete" json:"complete,omitempty"`
	// FilesBelow is the directory for the files of file devices. Only the server can access them, and they are not executable.
	FilesBelow string `yaml:"files_below" json:"files_below,omitempty"`
}

// Key implements control.Resource.
func (a *AuditDevices) Key() control.Key { return control.Key{Kind: "audit_devices", Name: a.Name} }

// Validate implements control.Resource.
func (a *AuditDevices) Validate() error {
	var r require
	r.that(slugName().MatchString(a.Name), "name %q is not a slug", a.Name)
	r.that(a.Devices >= 0 && a.Kinds >= 0 && a.Kinds <= max(a.Devices, 1), "kinds %d is more than devices %d", a.Kinds, a.Devices)
	r.that(a.HMACAccessor == "" || a.HMACAccessor == "true" || a.HMACAccessor == "false", "hmac_accessor %q is neither true nor false", a.HMACAccessor)
	r.that(a.FilesBelow == "" || absolute(a.FilesBelow), "files_below %q is not an absolute, clean path", a.FilesBelow)
	r.that(a.Devices > 0 || a.Hashed || a.HMACAccessor != "" || a.Complete || a.FilesBelow != "", "no requirement is set")
	return r.err()
}

// Render adds nothing: devices are enabled through the API.
func (a *AuditDevices) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (a *AuditDevices) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if stage < control.StageMember {
		return nil
	}
	o := effective(a.Key())
	const source = "/v1/sys/audit"
	devices, err := h.AuditDevices(ctx)
	if err != nil {
		o.apiError(source, "list of audit devices", err)
		return o.out
	}
	if a.Devices > 0 {
		kinds := map[string]bool{}
		got, recording := "none", 0
		for _, d := range devices {
			if d.Discards() {
				got = join(got, "none", d.Path+" (discards its records)")
				continue
			}
			kinds[d.Type] = true
			recording++
			got = join(got, "none", d.Path+" ("+d.Type+")")
		}
		o.check(source, fmt.Sprintf("at least %d devices of %d types", a.Devices, max(a.Kinds, 1)), got, recording >= a.Devices && len(kinds) >= a.Kinds)
		verifyUse(o, devices)
		return o.out
	}
	if len(devices) == 0 {
		o.check(source, "at least 1 device", "none", false)
	}
	for _, d := range devices {
		a.verifyDevice(o, source+" "+d.Path, d)
	}
	if len(o.out) == 0 { // no file devices
		o.moot(source, "files accessible to the server only", "no file device")
	}
	return o.out
}

// unusedSource is followed by the path of a device.
const unusedSource = "/v1/sys/metrics audit device "

// UnusedAuditDevice returns the device's path if this is the source of an observation that the server has not opened it.
func UnusedAuditDevice(source string) (devicePath string, found bool) {
	return strings.CutPrefix(source, unusedSource)
}

func verifyUse(o *observe, devices []host.AuditDevice) {
	const want = "an entry for every request"
	for _, d := range devices {
		if d.UseError != "" {
			o.apiError("/v1/sys/metrics", want, errors.New(d.UseError))
			return
		}
		if d.Unused {
			o.check(unusedSource+d.Path, want, "none: the server has not opened the device (see imagebuild help unopened-audit-device)", false)
		}
	}
}

func (a *AuditDevices) verifyDevice(o *observe, source string, d host.AuditDevice) {
	option := func(name string) string { return cmp.Or(d.Options[name], "not set") }
	if a.Hashed {
		o.check(source+" log_raw", "false", option("log_raw"), isFalse(d.Options["log_raw"], true))
	}
	if a.HMACAccessor != "" {
		hashed := !isFalse(d.Options["hmac_accessor"], false)
		o.check(source+" hmac_accessor", a.HMACAccessor, option("hmac_accessor"), strconv.FormatBool(hashed) == a.HMACAccessor)
	}
	if a.Complete {
		excluded := "none"
		for _, name := range []string{"filter", "exclude"} {
			if d.Options[name] != "" {
				excluded = join(excluded, "none", name)
			}
		}
		o.equal(source+" filter and exclude", "none", excluded)
	}
	if a.FilesBelow != "" && d.Type == "file" {
		file := d.Options["file_path"]
		o.check(source+" file_path", "below "+a.FilesBelow, option("file_path"), strings.HasPrefix(path.Clean(file), a.FilesBelow+"/"))
		bits, err := strconv.ParseUint(d.Options["mode"], 8, 32)
		private := d.Options["mode"] == "" || err == nil && bits&0o177 == 0 // 0000 keeps the mode of an existing file
		o.check(source+" mode", "0600 or stricter", option("mode"), private)
		o.check(source+" prefix", "not set", map[bool]string{true: "not set", false: "set"}[d.Options["prefix"] == ""], d.Options["prefix"] == "")
	}
}

// isFalse parses a boolean as the server does. An invalid value is not false.
func isFalse(value string, byDefault bool) bool {
	if value == "" {
		return byDefault
	}
	b, err := strconv.ParseBool(value)
	return err == nil && !b
}
