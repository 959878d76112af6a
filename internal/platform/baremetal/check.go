package baremetal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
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
	location, err := bake.InstallURL(p.run.Dir)
	if err != nil {
		return err
	}
	u, err := url.Parse(location)
	if err != nil {
		return fmt.Errorf("install_url: %w", err)
	}
	settings := p.Written.BootServer
	for _, port := range []string{cmp.Or(u.Port(), "443"), strconv.Itoa(settings.HTTPPort)} {
		listener, err := net.Listen("tcp", net.JoinHostPort(cmp.Or(settings.Listen, u.Hostname()), port))
		if err != nil {
			return hints.With(fmt.Errorf("this computer cannot serve the installer at %s: %w", location, err),
				"free the port, run the command on the computer with that address, or change install_url in "+p.run.Dir.Path(clusterdir.TemplateDir))
		}
		listener.Close()
	}
	return nil
}
