package image

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// apparmorDir holds the AppArmor profiles of the controls, NAME.profile, and the binary policies that the bake compiles from them, NAME.policy.
const apparmorDir = "/usr/lib/strongroom/apparmor"

// apparmorFeatures pins the kernel features that the policies are compiled for. It is embedded, not read from a package or the host's kernel,
// so that a profile always compiles to the same policy; a rule that needs another feature fails the bake. Every supported kernel has these.
//
//go:embed apparmor.features
var apparmorFeatures string

// AppArmorFeatures returns the features file for apparmor_parser --features-file.
func AppArmorFeatures() string { return apparmorFeatures }

// compilePolicies compiles the AppArmor profiles of the overlay with the apparmor_parser of the tree, which Finalize removes later.
func (a *Assembly) compilePolicies(ctx context.Context) error {
	const features, config = "/tmp/apparmor.features", "/tmp/apparmor.conf"
	for i, name := range AppArmorProfiles(a.spec.Overlay.Fragments()) {
		if i == 0 {
			for path, text := range map[string]string{features: apparmorFeatures, config: ""} {
				if err := a.Upload(ctx, path, 0o644, strings.NewReader(text)); err != nil {
					return err
				}
			}
		}
		policy, err := a.box.output(a.Command(ctx, "apparmor_parser", "--config-file="+config, "--features-file="+features,
			"--skip-kernel-load", "--skip-cache", "--Werror=rule-not-enforced", "--stdout", name))
		if err != nil {
			return fmt.Errorf("cannot compile the AppArmor profile %s: %w", name, err)
		}
		if len(policy) == 0 {
			return fmt.Errorf("cannot compile the AppArmor profile %s: apparmor_parser wrote no output", name)
		}
		if err := a.Upload(ctx, strings.TrimSuffix(name, profileSuffix)+".policy", 0o644, bytes.NewReader(policy)); err != nil {
			return err
		}
	}
	return nil
}

const profileSuffix = ".profile"

// AppArmorProfiles returns the paths of the AppArmor profiles in an overlay.
func AppArmorProfiles(fragments []overlay.Fragment) []string {
	var out []string
	for _, f := range fragments {
		if path.Dir(f.Path) == apparmorDir && path.Ext(f.Path) == profileSuffix {
			out = append(out, f.Path)
		}
	}
	return out
}
