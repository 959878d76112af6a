package baremetal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/platform/preflight"
)

// checkInstallation finds, before the bake, what would keep machines from running the installer.
func (p *driver) checkInstallation(ctx context.Context, names []string, former ...inventory.Machine) error {
	hardware, err := p.rack(false, former...)
	if err != nil {
		return err
	}
	certificates, _, err := pki.ReadCertificates(p.run.Dir.Path(clusterdir.SecureBootCertificate))
	if err != nil {
		return err
	}
	findings, err := hardware.CheckBMCs(ctx, names, certificates[0])
	problems := []error{err, p.checkPorts()}
	for _, f := range findings {
		text := hints.Text(f.Subject+": "+f.Check+": "+f.Detail, f.Remedy)
		if f.Outcome == preflight.Fail {
			problems = append(problems, errors.New(text))
		} else {
			p.run.Say("warning: " + text)
		}
	}
	return errors.Join(problems...)
}

func (p *driver) checkPorts() error {
	u, isRedirected, err := p.installURL()
	if err != nil {
		return err
	}
	if isRedirected {
		p.run.Say("This computer lacks the address in install_url, so the machines and their BMCs must reach it at " + u.Hostname() + ".")
	}
	settings := p.Written.BootServer
	for _, port := range []string{cmp.Or(u.Port(), "443"), strconv.Itoa(settings.HTTPPort)} {
		if err := canListen(cmp.Or(settings.Listen, u.Hostname()), port); err != nil {
			return hints.With(fmt.Errorf("this computer cannot serve the installer at %s: %w", u, err),
				"free the port; if listen in the block boot_server names another computer, remove it")
		}
	}
	return nil
}
