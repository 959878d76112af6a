package world

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// StockDirectory contains the configuration of the server of a [World.NewStockImage].
const StockDirectory = "/etc/server"

// stockUnit has the settings of the production hardening guide that a container allows.
const stockUnit = `[Service]
ExecStart=%[1]s server -config=` + StockDirectory + `/server.hcl
User=%[2]s
StateDirectory=%[3]s
LogsDirectory=%[3]s
NoNewPrivileges=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectHome=read-only
ProtectSystem=full
LimitCORE=0
LimitNOFILE=65536
`

// NewStockImage returns the same Debian as [World.NewImage], without Strongroom's units and settings. It starts a server
// with a configuration, to which it adds the world's seal. Its journal drops no entries.
func (w *World) NewStockImage(server, config string) *Image {
	product := servertest.Product()
	i := &Image{root: bakedRoot(w.t), overlay: &overlay.Tree{}}
	i.programs = []string{i.root.programLayer(w.t, server, product.Binary)}
	for _, f := range i.root.overlay.Fragments() {
		isMask := f.Target == "/dev/null"                        // Without them, units fail that a container cannot run.
		if f.Mode.IsDir() || isMask || f.Path == baseline.Path { // The engine reads the baseline.
			must.NoError(w.t, i.overlay.Add("stock", f))
		}
	}
	const ca = StockDirectory + "/seal-ca.pem"
	i.add(overlay.File(ca, string(w.SealCA)))
	i.add(overlay.File(StockDirectory+"/server.hcl", config+strings.Replace(SealStanza, sealCAPath, ca, 1)))
	i.add(overlay.File(units+product.Unit, fmt.Sprintf(stockUnit, product.Binary, product.Account, product.ID)))
	i.add(overlay.Symlink(units+"multi-user.target.wants/"+product.Unit, "../"+product.Unit))
	i.add(overlay.File("/etc/systemd/journald.conf.d/audit.conf", "[Journal]\nStorage=persistent\nRateLimitBurst=0\n"))
	return i
}
