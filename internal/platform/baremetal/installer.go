package baremetal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/secureboot"
)

// redirectedDir contains the netboot bundle for a computer that is not the one at install_url.
const redirectedDir = clusterdir.OutDir + "/installer"

// installURL returns where the installers are to call. That is install_url, unless this computer lacks its address. With
// listen in the block boot_server, the user has arranged for that address to lead here.
func (p *driver) installURL() (_ *url.URL, isRedirected bool, _ error) {
	location, err := bake.InstallURL(p.run.Dir)
	if err != nil {
		return nil, false, err
	}
	u, err := safeurl.Parse(location)
	if err != nil {
		return nil, false, fmt.Errorf("install_url: %w", err)
	}
	if p.Written.BootServer.Listen != "" || canListen(u.Hostname(), "0") == nil {
		return u, false, nil
	}
	// This asks the routing table, and sends no packet.
	socket, err := net.Dial("udp", net.JoinHostPort(p.Written.Machines[0].Address, "9"))
	if err != nil {
		return nil, false, fmt.Errorf("this computer cannot serve the installer at %s, and has no route to the machines: %w", u, err)
	}
	defer socket.Close()
	u.Host = net.JoinHostPort(socket.LocalAddr().(*net.UDPAddr).IP.String(), cmp.Or(u.Port(), "443"))
	return u, true, nil
}

func canListen(host, port string) error {
	listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return err
	}
	return listener.Close()
}

// bundle returns the folder of a netboot bundle whose installer calls this computer.
func (p *driver) bundle(ctx context.Context, baked string) (string, error) {
	u, isRedirected, err := p.installURL()
	if err != nil || !isRedirected {
		return baked, err
	}
	signer, err := bootSigner(p.run.Dir)
	if err == nil {
		err = image.RedirectInstaller(ctx, baked, p.run.Dir.Path(redirectedDir), u.Hostname(), signer)
	}
	if err != nil {
		return "", hints.With(fmt.Errorf("make the installer call this computer: %w", err), "give this computer the address in install_url")
	}
	return p.run.Dir.Path(redirectedDir), nil
}

// bootSigner returns nil for an image without Secure Boot.
func bootSigner(dir clusterdir.Directory) (*secureboot.Identity, error) {
	content, err := text.ReadFile(dir.Path(clusterdir.ImageDir + "/secure-boot/db.cer"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	certificate, err := secureboot.ParseCertificate(content)
	if err != nil {
		return nil, err
	}
	key, err := sign.OpenKey(dir.Path(clusterdir.SecureBootKey))
	if err != nil {
		return nil, err
	}
	signer, err := secureboot.New(key, certificate)
	return &signer, err
}
