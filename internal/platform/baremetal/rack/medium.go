package rack

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/install"
)

// serveMedium serves the CD from which the named machine boots the installer.
func (s *server) serveMedium(w http.ResponseWriter, r *http.Request, name string) {
	program, err := s.bundle.Open(s.program().Name)
	if err != nil {
		http.Error(w, "cannot read the file", http.StatusInternalServerError)
		return
	}
	defer program.Close()
	medium, err := netboot.Medium(program, s.program().Size, s.manifest.Architecture, s.networks[name])
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, mediumName, time.Time{}, medium)
}

// addNetwork prepares the network that the machine's medium carries, if its installer does not use DHCP.
func (a *installAssets) addNetwork(m *machine) error {
	if !m.InstallsOnNodeNetwork() {
		return nil
	}
	// The compressed disk came with the installer that reads the medium.
	if a.manifest.File(netboot.PackedDisk).Name == "" {
		return hints.With(errors.New("the installer of this image can only use DHCP"),
			"bake the image again, or remove install_network")
	}
	if oldNodeKeepsRunning := m.node != nil && m.mayHaveMoved(); oldNodeKeepsRunning {
		return hints.With(errors.New("its node may run on other hardware, whose address the installer would take"),
			`switch the old machine off first, or set install_network = "dhcp" for this machine`)
	}
	if host := a.url.Hostname(); net.ParseIP(host) == nil && !resolvesNames(m.Config.Network) {
		return hints.With(fmt.Errorf("its installer could not look up %s, because its network block has no name server", host),
			"add nameservers to the block, or bake the image with an address in install_url")
	}
	file, err := install.NetworkFile(m.MAC, m.NodeHCL)
	a.networks[m.Name] = file
	return err
}

func resolvesNames(n *netconf.Network) bool {
	if n.Nameservers != nil && len(n.Nameservers.Addresses) > 0 {
		return true
	}
	return slices.ContainsFunc(n.Interfaces(), func(i netconf.Interface) bool { return i.DHCP4 || i.DHCP6 || i.AcceptRA })
}
