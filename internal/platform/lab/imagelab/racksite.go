package imagelab

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/platform/lab/emptyrack"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// RackInstallURL is the install_url of an image for the lab's rack.
const RackInstallURL = "https://admin.lab:8443/"

// RackSiteOptions describe a [RackSite].
type RackSiteOptions struct {
	Dir          string // gets the files
	Image        string // the output directory of a bake, as an absolute path
	SeedKey      string // the private key for its seed_keys, as an absolute path
	Services     Services
	OperatorPort int
	VaultBinary  string   // provides the transit seal
	Boot         []string // the methods by which the first machines boot; default: the best
	// Networks are the network blocks with which machines are installed and run, by their names; default: DHCP.
	Networks map[string]string
	// OwnIssuer gives the machines no certificates. imagebuild rack signs the first ones, and the cluster renews them.
	OwnIssuer bool
}

// RackSite is what the owner of an empty rack has prepared: a CA, another Vault for the seal, and these files.
//
//	rack.hcl       the inventory; the first machine initialises the cluster
//	contexts.yaml  a context for the operator's API
//	ca.pem         the cluster's CA
//	admin.pem      a certificate with its key, for the role "admins" of the cert auth method
type RackSite struct{ transit *Transit }

// NewRackSite writes the files, and runs the seal until Close.
func NewRackSite(ctx context.Context, r *emptyrack.Rack, o RackSiteOptions) (_ *RackSite, err error) {
	authority, err := NewAuthority()
	if err != nil {
		return nil, err
	}
	seal, err := StartTransit(ctx, filepath.Join(o.Dir, "transit"), o.VaultBinary, authority)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			seal.Close()
		}
	}()
	if err := r.Network.Expose(TransitPort, seal.Address); err != nil {
		return nil, err
	}
	operators, err := authority.NewOperators(o.OperatorPort)
	if err != nil {
		return nil, err
	}
	admin, err := authority.Issue("admin.people.lab")
	if err != nil {
		return nil, err
	}
	inventory, err := rackInventory(r, o, seal)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{"rack.hcl": inventory, "ca.pem": authority.CA(), "operator-ca.pem": operators.CA,
		"admin.pem": append(admin.Cert, admin.Key...)}
	if files[r.Machines[0].Name+"/"+rackSinkToken], err = seal.sinkToken(ctx); err != nil {
		return nil, err
	}
	if o.OwnIssuer {
		root, err := newRackRoot(r, o.Dir)
		if err != nil {
			return nil, err
		}
		files["ca.pem"] = append(root, authority.CA()...)
	}
	access := Access{Operators: operators}
	for _, m := range r.Machines {
		token, err := seal.Token(ctx)
		if err != nil {
			return nil, err
		}
		if !o.OwnIssuer {
			certificate, key, err := authority.IssueFor(m.Name+"."+network.Domain, m.Address)
			if err != nil {
				return nil, err
			}
			files[m.Name+"/"+node.CredentialCert], files[m.Name+"/"+node.CredentialKey] = certificate, key
		}
		files[m.Name+"/"+SealToken], files[m.Name+"/bmc-password"] = token.Reveal(), []byte(m.Password+"\n")
		access.Hosts = append(access.Hosts, m.Address.String())
	}
	for name, content := range files {
		path := filepath.Join(o.Dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return nil, err
		}
		if err := os.WriteFile(path, content, 0o600); err != nil {
			return nil, err
		}
	}
	return &RackSite{seal}, access.WriteContext(filepath.Join(o.Dir, "contexts.yaml"))
}

// newRackRoot makes a root CA for the machines in a directory, and returns its certificate in PEM.
func newRackRoot(r *emptyrack.Rack, dir string) ([]byte, error) {
	nodes := pki.Scope{Networks: []netip.Prefix{network.Machines}}
	for _, m := range r.Machines {
		nodes.Domains = append(nodes.Domains, m.Name+"."+network.Domain)
	}
	root, _, err := pki.CreateRoot(dir, "Strongroom lab root CA", nodes, time.Now().AddDate(10, 0, 0))
	if err != nil {
		return nil, err
	}
	return certificates.Encode([]*x509.Certificate{root.Certificate}), nil
}

// rackSinkToken is the credential with which the first machine stores the secrets of its bootstrap.
const rackSinkToken = "strongroom.bootstrap.sink-1"

// sinkToken creates a token that can store secrets below secret/first.
func (t *Transit) sinkToken(ctx context.Context) ([]byte, error) {
	const policy = `path "secret/data/first/*" { capabilities = ["create", "update", "read"] }`
	sys := t.Client.Sys()
	err := errors.Join(sys.MountWithContext(ctx, "secret", &vault.MountInput{Type: "kv-v2"}),
		sys.PutPolicyWithContext(ctx, "places", policy))
	if err != nil {
		return nil, fmt.Errorf("prepare the sink of the bootstrap: %w", err)
	}
	made, err := t.Client.Auth().Token().CreateOrphanWithContext(ctx,
		&vault.TokenCreateRequest{Policies: []string{"places"}, NoDefaultPolicy: true})
	if err != nil {
		return nil, fmt.Errorf("create a token for the sink of the bootstrap: %w", err)
	}
	return []byte(made.Auth.ClientToken), nil
}

// Close stops the seal.
func (s *RackSite) Close() error { return s.transit.Close() }

func rackInventory(r *emptyrack.Rack, o RackSiteOptions, seal *Transit) ([]byte, error) {
	holder, err := agekey.Generate() // Nobody needs the recovery key of a lab.
	if err != nil {
		return nil, err
	}
	ports, shared := o.Services.withDefaults(), seal.Block()+"join {\n"
	var names []string
	for _, m := range r.Machines {
		names = append(names, fmt.Sprintf("%q", m.Name+"."+network.Domain))
		shared += fmt.Sprintf("  leader { address = \"https://%s:%d\" }\n", m.Address, ports.API)
	}
	shared += "}\n"
	if !qemu.KVMUsable() {
		shared += "raft { performance_multiplier = 10 }\n"
	}
	// An image that encrypts its data requires this block, and the others ignore it.
	shared += fmt.Sprintf("recovery {\n  recipients = [%q]\n  deliver_to = [%q]\n}\n", holder.Recipient(), node.OnNode)
	indented := "  " + strings.ReplaceAll(strings.TrimSpace(shared), "\n", "\n  ")
	text := fmt.Appendf(nil, sharedInventory, o.Image, o.SeedKey, emptyrack.DiskSerial, r.Address, emptyrack.Interface,
		network.Machines, network.Host, indented)
	if o.OwnIssuer {
		text = append(text, "\ncluster_ca = \".\"\n"...)
	}
	for i, m := range r.Machines {
		blocks := o.Networks[m.Name]
		if o.OwnIssuer {
			blocks += fmt.Sprintf("    tls {\n      issuer \"cluster\" { names = [%s] }\n    }\n", names[i])
		}
		boot, bootstrap := "", ""
		if i < len(o.Boot) {
			boot = fmt.Sprintf("    boot        = %q\n", o.Boot[i])
		}
		if i == 0 {
			bootstrap = fmt.Sprintf(firstMachine, holder.Recipient(), TransitPort, rackSinkToken, strings.Join(names, ", "))
		}
		settings := ""
		if o.Networks[m.Name] != "" {
			settings += "\n  install_network = \"node\"\n"
		}
		if m.Disk.NVMe {
			settings += "\n  disk = \"id:nvme-QEMU_NVMe_Ctrl_" + m.Disk.Serial + "\"\n"
		}
		text = fmt.Appendf(text, machineInventory, m.Name, m.MAC, m.BMC.Address, m.BMC.Username, m.BMC.Fingerprint, boot,
			m.Address, ports.API, ports.Raft, blocks+bootstrap, settings)
	}
	return text, nil
}

const sharedInventory = `image    = %[1]q
seed_key = %[2]q
disk     = "id:virtio-%[3]s"

credentials = ["strongroom.tls.ca=ca.pem", "strongroom.seal.ca=ca.pem", "strongroom.operator.ca=operator-ca.pem"]

boot_server {
  listen    = %[4]q
  interface = %[5]q
}

node {
  cluster { name = "lab" }
  auth "cert" {}
  operator { clients = [%[4]q] }
  firewall {
    api_clients   = [%[4]q]
    monitoring    = [%[4]q]
    cluster_peers = [%[6]q]
    egress        = [%[7]q]
  }
%[8]s
}
`

const machineInventory = `
machine %[1]q {
  mac         = %[2]q
  credentials = [%[1]q]
%[11]s  bmc {
    address     = %[3]q
    username    = %[4]q
    password    = "file:%[1]s/bmc-password"
    fingerprint = %[5]q
%[6]s  }
  node {
    api_addr     = "https://%[7]s:%[8]d"
    cluster_addr = "https://%[7]s:%[9]d"
%[10]s  }
}
`

const firstMachine = `    bootstrap {
      here      = true
      threshold = 1
      nodes     = [%[4]s]
      share "lab" {
        age = %[1]q
        sink "vault" {
          address = "https://host.lab:%[2]d"
          path    = "first/share"
          token   = "credential:%[3]s"
        }
      }
      login "admins" {
        policy = "admin"
        names  = ["admin.people.lab"]
      }
      login "glass" {
        policy = "break-glass"
        names  = ["glass.people.lab"]
      }
      provisioner {
        age = %[1]q
        sink "vault" {
          address = "https://host.lab:%[2]d"
          path    = "first/provisioner"
          token   = "credential:%[3]s"
        }
      }
    }
`
