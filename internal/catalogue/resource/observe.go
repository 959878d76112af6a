package resource

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// observe collects the observations of one resource. All kinds report source, wanted and actual value in the same way.
type observe struct {
	key   control.Key
	layer control.Layer
	out   []control.Observation
}

func onDisk(key control.Key) *observe    { return &observe{key: key, layer: control.OnDisk} }
func effective(key control.Key) *observe { return &observe{key: key, layer: control.Effective} }

// equal passes if the actual value is the wanted one.
func (o *observe) equal(source, want, got string) {
	o.check(source, want, got, want == got)
}

// check records a comparison that the kind has made itself.
func (o *observe) check(source, want, got string, ok bool) {
	outcome := control.Fail
	if ok {
		outcome = control.Pass
	}
	o.add(source, want, got, outcome, nil)
}

// unknown records that a value could not be read. It never passes.
func (o *observe) unknown(source, want string, err error) {
	o.add(source, want, "", control.Unknown, err)
}

// missing records a failed read: fail if the file does not exist, unknown otherwise.
func (o *observe) missing(source, want string, err error) {
	if errors.Is(err, fs.ErrNotExist) {
		o.add(source, want, "absent", control.Fail, nil)
		return
	}
	o.unknown(source, want, err)
}

// none passes if there are no violations of a rule.
func (o *observe) none(source, rule, violations string) {
	o.check(source, rule, cmp.Or(violations, rule), violations == "")
}

// deviceMapper checks that a file system is on a device-mapper device whose UUID has a prefix. otherwise describes a device
// that is not from the device mapper.
func (o *observe) deviceMapper(h host.Host, mt host.Mount, prefix, otherwise string) {
	source, want := "/sys/dev/block/"+mt.Device+"/dm/uuid", prefix+"…"
	content, err := h.ReadFile(source)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		o.check(source, want, otherwise, false)
	case err != nil:
		o.unknown(source, want, err)
	default:
		uuid := strings.TrimSpace(string(content))
		o.check(source, want, uuid, strings.HasPrefix(uuid, prefix))
	}
}

func (o *observe) add(source, want, got string, outcome control.Outcome, err error) {
	o.out = append(o.out, control.Observation{
		Resource: o.key, Layer: o.layer, Outcome: outcome, Want: want, Got: got, Source: source, Err: err,
	})
}

// moot records that there is nothing to check.
func (o *observe) moot(source, want, got string) {
	o.add(source, want, got, control.NotApplicable, nil)
	o.out[len(o.out)-1].Moot = true
}

// CheckedAtBake is what a running node observes in place of a search of the whole image.
const CheckedAtBake = "checked when the image was baked"

// atRest reports whether nothing runs on the host, so that its files alone decide what will. Controls of later stages are checked for what is on
// disk on a running node too, where the effective state says more.
func atRest(h host.Host) bool {
	_, err := h.Mounts()
	return errors.Is(err, host.ErrNotRunning)
}

// maxNamed limits the items that one observation lists.
const maxNamed = 20

// joined joins a list with commas. An empty list is none.
func joined(items []string, none string) string {
	if len(items) == 0 {
		return none
	}
	if len(items) > maxNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:maxNamed], ", "), len(items)-maxNamed)
	}
	return strings.Join(items, ", ")
}

// absolute reports whether a path is absolute and clean.
func absolute(p string) bool { return path.IsAbs(p) && path.Clean(p) == p }

// require collects the errors of a Validate method.
type require struct{ errs []error }

func (r *require) that(ok bool, format string, args ...any) {
	if !ok {
		r.errs = append(r.errs, fmt.Errorf(format, args...))
	}
}

func (r *require) err() error { return errors.Join(r.errs...) }
