package inventory

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

const shared = `image    = "out/image"
seed_key = "seed.key"
disk     = "size:900GB-1TB"
bmc {
  username = "admin"
  password = "env:BMC_PASSWORD"
}
node {
  cluster { name = "prod" }
  operator { clients = ["10.0.8.0/24"] }
  firewall { api_clients = ["10.0.0.0/8"] }
  server { ui = true }
}
`

// withMachines returns an inventory in which machine N begins at line 6+8*N.
func withMachines(n int) string {
	text := shared
	for i := 1; i <= n; i++ {
		text += fmt.Sprintf(`machine "m%[1]d" {
  mac = "52:54:00:00:%02[2]x:%02[3]x"
  bmc { address = "bmc-%[1]d.example.net" }
  node {
    api_addr     = "https://m%[1]d.example.net:8200"
    cluster_addr = "https://m%[1]d.example.net:8201"
  }
}
`, i, i/256, i%256)
	}
	return text
}

func defaultImage(t testing.TB) validate.Image {
	profile := checktest.Compile(t, checktest.Profile()).Profile
	return validate.Image{Server: checktest.Product(t, profile), Parameters: profile.Parameters}
}

func checked(text string, image validate.Image) (*Inventory, error) {
	inv, err := Parse("site/rack.hcl", []byte(text))
	if err == nil {
		_, err = inv.Check(image)
	}
	return inv, err
}

func TestAMachineGetsTheDefaultsAndBothPartsOfNodeHCL(t *testing.T) {
	image := defaultImage(t)
	inv, err := checked(strings.Replace(withMachines(2), "52:54:00:00:00:02", "5254000000AB", 1), image)
	if err != nil {
		t.Fatal(err)
	}
	m := inv.Machines[1]
	if inv.Image != "site/out/image" || m.MAC != "52:54:00:00:00:ab" || m.Disk != "size:900GB-1TB" ||
		m.BMC.Username != "admin" || m.Address != "m2.example.net" || m.Config.ClusterName != "prod" {
		t.Errorf("%s: %+v", inv.Image, m)
	}
	// A node must not look outdated because lines were added elsewhere in the file.
	moved, err := checked("# a comment\n"+withMachines(3), image)
	if err != nil || string(moved.Machines[1].NodeHCL) != string(m.NodeHCL) {
		t.Errorf("node.hcl depends on its place in the file: %v", err)
	}
}

func TestEachMistakeIsReportedOnceWithItsLine(t *testing.T) {
	image := defaultImage(t)
	for _, c := range []struct{ old, new, want string }{
		{`"env:BMC_PASSWORD"`, `"hunter2"`, "6: password: this must be a reference"},
		{`"env:BMC_PASSWORD"`, `"env:hunter2!"`, "6: password: this must be a reference"},
		{`00:00:02"`, `00:00:01"`, "23: m1 has the same mac"},
		{`00:00:02"`, `00:02"`, `23: mac: "52:54:00:00:02" is not the MAC address`},
		{`"m2" {`, `"m1" {`, `22: line 14 has a machine "m1" already`},
		{`"m2" {`, `"../m2" {`, "22: invalid machine name"},
		{`"bmc-2.example.net"`, `"https://BMC-1.example.net:443/"`, "24: m1 has the same BMC"},
		{`"bmc-2.example.net"`, `"bmc-1.example.net/redfish/v1"`, "24: m1 has the same BMC"},
		{`"bmc-2.example.net"`, `"bmc-1.example.net."`, "24: m1 has the same BMC"},
		{`52:54:00:00:00:02`, `5254-0000-0001`, "23: m1 has the same mac"},
		{`"m2" {`, "\"m2\" {\naddress = \"192.0.2.256\"", `23: address: "192.0.2.256" is not an IP address`},
		{`"bmc-2.example.net"`, `"http://bmc-2.example.net"`, "24: address: "},
		{`{ address = "bmc-2.example.net" }`, "{\naddress = \"b\"\nboot = \"pxe\"\n}", "26: PXE needs the proxy DHCP server"},
		{`size:900GB-1TB`, `/dev/sda`, "3: disk: invalid disk selector"},
		{`"m2" {`, "\"m2\" {\ninstall_network = \"node\"", `22: install_network is "node", but node.hcl of m2 describes no`},
		{`"m2" {`, "\"m2\" {\ninstall_network = \"static\"", "23: install_network"},
		{`seed_key`, `seed_keys`, `2: unknown key "seed_keys"`},
		{`name = "prod"`, `nmae = "prod"`, `9: unknown key "nmae"`},
		{`ui = true`, `raw_storage_endpoint = true`, "12: "},
		{`m2.example.net:8201`, `m2.example.net:9`, "27: "},
		{`m2.example.net:8201"`, "m2.example.net:8201\"\nfirewall {}", "28: duplicate firewall block: the first is at line 11"},
		{`    api_addr     = "https://m2.example.net:8200"`, "", "22: node.hcl of m2: missing key api_addr"},
		{`m2.example.net:8201`, `m1.example.net:8201`, "22: m2 has the same cluster_addr as m1"},
		{`m2.example.net:8200`, `{{ GetPrivateIP }}:8200`, "22: the address of m2 is unknown"},
		{`operator { clients = ["10.0.8.0/24"] }`, "", "14: node.hcl of m1 has no operator block"},
	} {
		_, err := checked(strings.Replace(withMachines(2), c.old, c.new, 1), image)
		if got := hints.Render(err); !strings.HasPrefix(got, "site/rack.hcl:"+c.want) ||
			strings.Count(got, "site/rack.hcl:") != 1 || strings.Contains(got, "hunter2") {
			t.Errorf("%s: want only %q, got: %s", c.new, c.want, got)
		}
	}
}

func TestPasswordsAreReadFromTheirReferences(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("from a file\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SET", "from a variable")
	t.Setenv("EMPTY", "")
	for from, want := range map[string]string{"file:" + file: "from a file", "env:SET": "from a variable", "env:EMPTY": ""} {
		if got, err := readPassword(from); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v", from, got, err)
		}
	}
}

func TestTheInventoryOfTheManualIsValid(t *testing.T) {
	example := docstest.Code(t, "../../../docs/standalone/metal.md", "# rack.hcl")
	if _, err := checked(example, defaultImage(t)); err != nil {
		t.Error(err)
	}
}

func FuzzInventory(f *testing.F) {
	image := defaultImage(f)
	f.Add(withMachines(2))
	f.Add(shared + `machine "m" { node { server { } } }}`)
	f.Fuzz(func(t *testing.T, text string) {
		if inv, err := checked(text, image); err == nil && (inv.Machines[0].Config == nil || inv.Machines[0].Address == "") {
			t.Error("a valid inventory has a machine without a node")
		}
	})
}

func BenchmarkFiveHundredMachines(b *testing.B) {
	text, image := withMachines(500), defaultImage(b)
	for b.Loop() {
		if _, err := checked(text, image); err != nil {
			b.Fatal(err)
		}
	}
}

func TestSeedsNeedOutsideFilesOnlyForAbsolutePaths(t *testing.T) {
	for written, want := range map[string]string{
		`credentials = ["strongroom.seal.ca=keys/seal.pem", "keys/credentials"]`: "",
		`credentials = ["strongroom.seal.ca=/srv/seal.pem", "/srv/credentials"]`: "/srv/credentials /srv/seal.pem",
		`credentials = ["strongroom.seal.ca=/srv/caf\u00e9.pem"]`:                "/srv/café.pem",
		`# credentials = ["/site/seed.key"]`:                                     "",
		`boot_server { ipxe = "/usr/lib/ipxe" }`:                                 "",
	} {
		inv, err := Parse("/site/rack.hcl", []byte(written+"\n"+withMachines(1)))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(inv.OutsideFiles(), " "); got != want {
			t.Errorf("%s: got %q, want %q", written, got, want)
		}
	}
}
