package resource

import (
	"context"
	"crypto/sha1" //nolint:gosec // used by kernels before 6.8
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// AppArmorProfile is an AppArmor profile that the kernel enforces. The image contains its source and the policy that is compiled
// from it when the image is baked. A unit loads the policy before any service starts. The names of both files contain the digest
// of the source, so that a policy compiled from another source is never loaded.
type AppArmorProfile struct {
	Name   string `yaml:"name" json:"name"`     // the name that the source declares
	Source string `yaml:"source" json:"source"` // the profile in apparmor.d(5) syntax, without includes
}

// AppArmorDir contains the sources and compiled policies: NAME.profile and NAME.policy.
const AppArmorDir = "/usr/lib/strongroom/apparmor"

const (
	activeLSMs     = "/sys/kernel/security/lsm"             // the active security modules
	appArmorSource = "/sys/kernel/security/apparmor/policy" // the loaded policy
)

var (
	appArmorInclude = lazy.Regexp(`(?m)^\s*(#?include|abi)\b`)
	appArmorFlags   = lazy.Regexp(`(?m)^\s*profile\b.*flags=\(([^)]*)\)`)
	appArmorHeader  = lazy.Regexp(`(?m)^profile\s+(\S+)`)
)

func (p *AppArmorProfile) Key() control.Key {
	return control.Key{Kind: "apparmor_profile", Name: p.Name}
}

func (p *AppArmorProfile) Validate() error {
	var r require
	r.that(slugName().MatchString(p.Name), "name %q is not a slug", p.Name)
	r.that(!appArmorInclude().MatchString(p.Source), "the source includes other files, which differ between releases of AppArmor")
	headers := appArmorHeader().FindAllStringSubmatch(p.Source, -1)
	r.that(len(headers) == 1 && headers[0][1] == p.Name, "the source must declare exactly one profile, %s, at the start of a line", p.Name)
	for _, m := range appArmorFlags().FindAllStringSubmatch(p.Source, -1) {
		for _, flag := range strings.FieldsFunc(m[1], func(c rune) bool { return c == ',' || c == ' ' }) {
			r.that(!slices.Contains([]string{"complain", "unconfined", "default_allow", "prompt"}, flag), "flag %s disables enforcement", flag)
		}
	}
	return r.err()
}

// stem is the common name of source, policy and unit instance.
func (p *AppArmorProfile) stem() string {
	sum := sha256.Sum256([]byte(p.Source))
	return p.Name + "-" + hex.EncodeToString(sum[:8])
}

// Policy is the path of the compiled policy.
func (p *AppArmorProfile) Policy() string { return AppArmorDir + "/" + p.stem() + ".policy" }

func (p *AppArmorProfile) Render(control.Profile) ([]overlay.Fragment, error) {
	unit := "strongroom-apparmor@" + p.stem() + ".service"
	return []overlay.Fragment{
		overlay.File(AppArmorDir+"/"+p.stem()+".profile", p.Source),
		overlay.Symlink("/usr/lib/systemd/system/sysinit.target.wants/"+unit, "../strongroom-apparmor@.service"),
	}, nil
}

// Verify checks that the image contains the compiled policy, and that a running kernel enforces exactly this policy.
func (p *AppArmorProfile) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	disk := onDisk(p.Key())
	want := describe(0o644, 0, 0) + ", compiled"
	policy, err := p.readPolicy(h)
	switch info, statErr := h.Lstat(p.Policy()); {
	case statErr != nil:
		disk.missing(p.Policy(), want, statErr)
	case err != nil:
		disk.unknown(p.Policy(), want, err)
	default:
		got := describe(info.Mode, int(info.UID), int(info.GID))
		if len(policy) > 0 {
			got += ", compiled"
		}
		disk.check(p.Policy(), want, got, info.Mode.IsRegular() && got == want)
	}
	if !stage.Runs() {
		return disk.out
	}
	o := effective(p.Key())
	o.activeModule(h, "apparmor")
	loaded, loadedErr := h.AppArmor()
	if loadedErr != nil {
		o.missing(appArmorSource, "profile "+p.Name+" in enforce mode", loadedErr)
		return append(disk.out, o.out...)
	}
	i := slices.IndexFunc(loaded, func(l host.AppArmorProfile) bool { return l.Name == p.Name })
	if i < 0 {
		o.check(appArmorSource, "profile "+p.Name+" in enforce mode", "not loaded", false)
		return append(disk.out, o.out...)
	}
	o.check(appArmorSource+" "+p.Name+" mode", "enforce", loaded[i].Mode, loaded[i].Mode == "enforce")
	source := appArmorSource + " " + p.Name + " digest"
	switch {
	case err != nil:
		o.unknown(source, "digest of "+p.Policy(), err)
	case loaded[i].Digest == "":
		o.unknown(source, "digest of "+p.Policy(), fmt.Errorf("the kernel provides no digest of the loaded policy"))
	default:
		o.equal(source, digestLike(loaded[i].Digest, policy), loaded[i].Digest)
	}
	return append(disk.out, o.out...)
}

func (p *AppArmorProfile) readPolicy(h host.Host) ([]byte, error) {
	info, err := h.Lstat(p.Policy())
	if err == nil && !info.Mode.IsRegular() {
		err = fmt.Errorf("%s is not a regular file: %w", p.Policy(), fs.ErrInvalid)
	}
	if err != nil {
		return nil, err
	}
	return h.ReadFile(p.Policy())
}

// digestLike computes the digest with the kernel's algorithm.
func digestLike(kernel string, policy []byte) string {
	if strings.HasPrefix(kernel, "sha1:") {
		sum := sha1.Sum(policy)
		return "sha1:" + hex.EncodeToString(sum[:])
	}
	sum := sha256.Sum256(policy)
	return "sha256:" + hex.EncodeToString(sum[:])
}

// activeModule checks that a security module is active.
func (o *observe) activeModule(h host.Host, name string) {
	content, err := h.ReadFile(activeLSMs)
	if err != nil {
		o.missing(activeLSMs, "contains "+name, err)
		return
	}
	got := strings.TrimSpace(string(content))
	o.check(activeLSMs, "contains "+name, got, slices.Contains(strings.Split(got, ","), name))
}
