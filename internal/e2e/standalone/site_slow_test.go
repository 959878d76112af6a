//go:build slow

package standalone

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// balancer is the name of a load balancer that does not exist.
const balancer = "vault.example.net"

// configFormat takes the entries of egress, and the recipient of the backups.
const configFormat = `cluster { name = "prod" }
api_addr     = "https://{{ GetInterfaceIP \"eth0\" }}:8200"
cluster_addr = "https://{{ GetInterfaceIP \"eth0\" }}:8201"
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = [%s]
}
join {
  leader { address = "https://10.99.0.11:8200" }
  leader { address = "https://10.99.0.12:8200" }
  leader { address = "https://10.99.0.13:8200" }
}
raft { performance_multiplier = 3 }
operator { clients = ["10.99.0.1"] }
auth "cert" {}
snapshot {
  recipients = [%q]
  sink "file" {}
}
`

const bootstrapBlock = `bootstrap {
  here      = true
  threshold = 2
  nodes     = ["vault.example.net"]
  share "alice" { age = %[1]q }
  share "bob" { age = %q }
  share "carol" { age = %q }
  provisioner { age = %[1]q }
  login "admins" {
    policy = "admin"
    names  = ["*.admins.example.net"]
  }
  login "break-glass" {
    policy = "break-glass"
    names  = ["*.glass.example.net"]
  }
}
`

// site is three machines that are still off, and four people. alice is the admin, and bob and dave have only SSH keys.
type site struct {
	*world.World
	t                       *testing.T
	programs, directory     string
	image                   *world.Image
	machines                []*world.Node
	root                    *certtest.CA
	alice, bob, carol, dave *person
}

// person has a home directory of their own.
type person struct {
	*site
	name, key   string
	environment []string
}

func host(i int) string { return fmt.Sprint(world.Subnet, 11+i) }

// newSite returns nil outside the world's namespaces.
func newSite(t *testing.T) *site {
	programs := world.Build(t, "hostcheck", "imagebuild")
	server := servertest.Program(t)
	if !world.Enter(t) {
		return nil
	}
	s := &site{World: world.New(t), t: t, programs: programs, directory: t.TempDir()}
	s.alice = s.newPerson("alice").withAgeKey()
	s.bob = s.newPerson("bob").withSSHKey()
	s.carol = s.newPerson("carol").withAgeKey()
	s.dave = s.newPerson("dave").withSSHKey()
	s.alice.does("certificate create-ca ca --nodes vault.example.net --nodes 10.99.0.0/24")
	s.alice.does("certificate issue ca --login alice.glass.example.net --output glass.pem")
	s.alice.does("certificate create-operator-ca operators")
	s.root = certtest.LoadCA(t, s.read("ca/ca.pem"), s.read("ca/ca-key.pem"))
	s.image = s.NewImage(programs+"/hostcheck", server)
	for i := range 3 {
		m := s.NewNode(fmt.Sprint("node-", i+1), host(i), s.image, 512)
		m.Provide(map[string][]byte{node.CredentialCA: s.root.PEM, node.CredentialOperatorCA: s.read("operators/operator-ca.crt")})
		s.machines = append(s.machines, m)
	}
	return s
}

func (s *site) read(name string) []byte {
	return must.Get(os.ReadFile(filepath.Join(s.directory, name)))
}

func (s *site) write(name, content string) {
	path := filepath.Join(s.directory, name)
	must.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.NoError(s.t, os.WriteFile(path, []byte(content), 0o600))
}

func (s *site) newPerson(name string) *person {
	return &person{site: s, name: name, environment: []string{"HOME=" + filepath.Join(s.directory, name)}}
}

func (p *person) withAgeKey() *person {
	key := must.Get(agekey.Generate())
	p.key = key.Recipient().String()
	p.write(p.name+"/key.txt", key.String())
	p.environment = append(p.environment, "STRONGROOM_IDENTITY="+p.name+"/key.txt")
	return p
}

func (p *person) withSSHKey() *person {
	public, private, err := ed25519.GenerateKey(nil)
	must.NoError(p.t, err)
	p.key = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(public))))) + " " + p.name + "@laptop"
	p.write(p.name+".pub", p.key+"\n")
	p.write(p.name+"/.ssh/id_ed25519", string(pem.EncodeToMemory(must.Get(ssh.MarshalPrivateKey(private, "")))))
	return p
}

// with returns another shell of the person, which has further variables of the form NAME=VALUE.
func (p *person) with(variables ...string) *person {
	other := *p
	other.environment = slices.Concat(p.environment, variables)
	return &other
}

func (p *person) addContext(role string, nodes int) {
	p.alice.does(fmt.Sprintf("certificate issue operators --name %s --role %s --output %[1]s.pem", p.name, role))
	line := "node context add prod --cluster-ca ca/ca.pem --certificate " + p.name + ".pem"
	for i := range nodes {
		line += " --node " + host(i)
	}
	p.does(line)
}

func (p *person) command(line string) *exec.Cmd {
	command := exec.Command(p.programs+"/imagebuild", strings.Fields(line)...)
	command.Dir = p.directory
	command.Env = p.environment
	command.Stdin = commandtest.Agreeing(p.t)
	return command
}

func (p *person) expect(succeeds bool, line string, parts []string) string {
	p.t.Helper()
	out, err := p.command(line).CombinedOutput()
	p.t.Logf("%s %s$ imagebuild %s\n%s", time.Now().Format(time.TimeOnly), p.name, line, out)
	if succeeds != (err == nil) {
		p.t.Fatalf("the command has ended with the error %v", err)
	}
	for _, part := range parts {
		if !strings.Contains(string(out), part) {
			p.t.Fatalf("the output lacks %q", part)
		}
	}
	return strings.TrimSpace(string(out))
}

func (p *person) does(line string, parts ...string) string {
	p.t.Helper()
	return p.expect(true, line, parts)
}

func (p *person) cannot(line string, parts ...string) {
	p.t.Helper()
	p.expect(false, line, parts)
}

// await waits until this many servers or joins are in a state.
func (s *site) await(count int, state string) {
	s.t.Helper()
	reached := eventually.Every(2*time.Second, world.Patience, func() bool {
		out, _ := s.alice.command("node status --format json").Output()
		return strings.Count(string(out), `"state": "`+state+`"`) == count
	})
	if !reached {
		s.alice.does("node status")
		s.t.Fatalf("the number of nodes in the state %s is not %d", state, count)
	}
}

// enrol starts machines that have no certificate, and returns the command that signs for them.
func (s *site) enrol(indexes ...int) string {
	line := "certificate sign ca --yes"
	for _, i := range indexes {
		s.machines[i].Start()
	}
	for _, i := range indexes {
		line += " --node " + host(i) + " --trust " + s.machines[i].AwaitRequest()
		eventually.Succeeds(s.t, "the operator's API listens", world.Patience, func() error {
			conn, err := net.Dial("tcp", host(i)+":9811")
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
	return line
}

func (s *site) cutPower() {
	for _, m := range s.machines {
		m.Kill()
	}
}

func (s *site) restorePower() {
	for _, m := range s.machines {
		m.Start()
	}
}

// unseal waits until this many servers are sealed, has two holders unseal them, and waits until all three are members.
func (s *site) unseal(count int, one, other *person) {
	s.t.Helper()
	s.await(count, "sealed")
	one.does("unseal --yes", "1 of 2", other.name)
	other.does("unseal --yes")
	s.await(3, "ready")
}

func (s *site) firstServer(token string) *servertest.Client {
	c := servertest.NewClient("https://"+host(0)+":8200", s.root.PEM)
	c.Token = token
	return c
}
