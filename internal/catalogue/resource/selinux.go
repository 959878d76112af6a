package resource

import (
	"cmp"
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// SELinux requires enforcing mode and, if a unit is set, that its main process runs in a certain domain. The policy comes from
// the distribution, so nothing is rendered.
type SELinux struct {
	Unit   string `yaml:"unit" json:"unit,omitempty"`     // a service; if empty, only the kernel is checked
	Domain string `yaml:"domain" json:"domain,omitempty"` // the type of its process, such as "vault_t"
}

const (
	selinuxEnforce = "/sys/fs/selinux/enforce"
)

var selinuxType = lazy.Regexp(`^[a-z][a-z0-9_]*_t$`)

func (s *SELinux) Key() control.Key {
	return control.Key{Kind: "selinux", Name: cmp.Or(s.Unit, "kernel")}
}

func (s *SELinux) Validate() error {
	var r require
	if s.Unit == "" && s.Domain == "" {
		return nil
	}
	r.that(strings.HasSuffix(s.Unit, ".service"), "unit %q is not a service", s.Unit)
	r.that(selinuxType().MatchString(s.Domain), "domain %q is not a type (such as vault_t)", s.Domain)
	r.that(!strings.HasPrefix(s.Domain, "unconfined_"), "domain %q does not confine a process", s.Domain)
	return r.err()
}

func (s *SELinux) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (s *SELinux) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	o := effective(s.Key())
	o.activeModule(h, "selinux")
	content, err := h.ReadFile(selinuxEnforce)
	if err != nil {
		o.missing(selinuxEnforce, "1", err)
	} else {
		o.equal(selinuxEnforce, "1", strings.TrimSpace(string(content)))
	}
	if s.Unit == "" {
		return o.out
	}
	want := "type " + s.Domain
	if label, source, ok := o.securityContext(ctx, h, s.Unit, want); ok {
		// user:role:type:range
		fields := strings.SplitN(label, ":", 4)
		o.check(source, want, label, len(fields) >= 3 && fields[2] == s.Domain)
	}
	return o.out
}
