package inventory

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// Settings are the keys of a bmc block that the machines can share.
type Settings struct {
	Username   string `hcl:"username,optional"`
	Password   string `hcl:"password,optional" format:"password"`      // a reference
	CA         string `hcl:"ca,optional" format:"path"`                // empty: the system's roots
	Boot       string `hcl:"boot,optional" oneof:"http medium pxe"`    // empty: the first that works
	SecureBoot string `hcl:"secure_boot,optional" oneof:"enrol leave"` // empty: enrol
}

// BMC is a machine's bmc block.
type BMC struct {
	Settings `hcl:",remain"`

	Address     string `hcl:"address" format:"bmc"`
	Fingerprint string `hcl:"fingerprint,optional" format:"fingerprint"`
	System      string `hcl:"system,optional"`
}

// complete applies the file's defaults, and relates the keys to each other.
func (b *BMC) complete(shared Settings, at *hclfile.Block, server BootServer) {
	if b.CA != "" && b.Fingerprint != "" {
		at.Fail(at.Key("ca"), "keep one of them", "ca conflicts with fingerprint")
	}
	b.Settings = Settings{cmp.Or(b.Username, shared.Username), cmp.Or(b.Password, shared.Password),
		cmp.Or(b.CA, shared.CA), cmp.Or(b.Boot, shared.Boot), cmp.Or(b.SecureBoot, shared.SecureBoot)}
	if b.Username == "" || b.Password == "" {
		at.Fail(at.Start(), "set them in this block, or for all machines in a bmc block at the top of the file",
			"the BMC needs a username and a password")
	}
	if b.Boot == string(redfish.PXE) && server.Interface == "" {
		at.Fail(at.Key("boot"), "set interface in the block boot_server", "PXE needs the proxy DHCP server")
	}
}

// Login reads the password and the CA of the machine's BMC.
func (m *Machine) Login() (redfish.Config, error) {
	b := m.BMC
	c := redfish.Config{Address: b.Address, Username: b.Username, Fingerprint: b.Fingerprint, System: b.System}
	c.MAC, _ = net.ParseMAC(m.MAC) // Parse has checked it.
	password, err := readPassword(b.Password)
	if err != nil {
		return c, fmt.Errorf("cannot read the BMC's password: %w", err)
	}
	c.Password = reference.NewSecret(password)
	if b.CA != "" && b.Fingerprint == "" {
		if c.CA, err = readPool(b.CA); err != nil {
			return c, fmt.Errorf("cannot read the BMC's CA %s: %w", b.CA, err)
		}
	}
	return c, nil
}

func readPassword(from string) ([]byte, error) {
	kind, name, _ := strings.Cut(from, ":")
	if kind == "env" {
		if os.Getenv(name) == "" {
			return nil, hints.With(fmt.Errorf("the environment variable %s is not set", name),
				"export it; sudo passes it on with --preserve-env="+name)
		}
		return []byte(os.Getenv(name)), nil
	}
	content, err := keyfile.Read(name)
	if err != nil {
		return nil, err
	}
	if content, err = text.Line(content); err != nil || len(content) == 0 {
		return nil, fmt.Errorf("%s must contain the password as its only line", name)
	}
	return content, nil
}

func readPool(path string) (*x509.CertPool, error) {
	content, err := text.ReadFile(path)
	if err == nil {
		_, err = certificates.Parse(content)
	}
	return certificates.Pool(content), err
}

// CheckPassword reports whether the text is a reference to a password. Its error does not repeat the text.
func CheckPassword(text string) error {
	_, err := new(Inventory).formats()["password"]("password", text)
	return err
}
