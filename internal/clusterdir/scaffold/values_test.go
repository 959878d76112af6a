package scaffold

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

const onRack = "platform:rack threshold:1 name:vault.example.net node-address:192.0.2.11/24 operators:192.0.2.5 install-host:192.0.2.5 " +
	"bmc-username:root bmc-password-file:~/password "

// rackWith replaces flags of onRack. It must be called after newUser.
func rackWith(t *testing.T, flags map[string][]string) Request {
	put(t, os.Getenv("HOME")+"/password", []byte("hunter2"))
	r := request(onRack)
	maps.Copy(r.Flags, flags)
	return r
}

func openRack() *machines.Inventory {
	return must.Get(machines.Open("prod", "rack.hcl", must.Get(bake.Expected("prod"))))
}

func TestValuesAreTakenAsTheyArePrinted(t *testing.T) {
	newUser(t)
	fingerprint := "AB" + strings.Repeat(":AB", 31)
	must.Get(Init(t.Context(), rackWith(t, map[string][]string{
		"platform":     {"Rack"},
		"server":       {"OpenBao"},
		"name":         {"\u00a0Vault.Example.NET.\r"},
		"node-address": {"192.0.2.11/255.255.255.0", "192.0.2.21 255.255.255.0", "192.000.002.031/24"},
		"gateway":      {"192.0.2.1/24"},
		"dns":          {"[192.0.2.52]", "192.000.002.053"},
		"ntp":          {"NTP.example.net."},
		"clients":      {"198.51.100.0/255.255.255.128"},
		"install-host": {"desk.example.net."},
		"disk":         {"/dev/disk/by-id/wwn-0x5000"},
		"machine": {
			"3cecef-1a2b01@BMC-1.example.net.",
			"3cec-ef1a-2b02 @ 192.000.002.102=sha256 Fingerprint=" + fingerprint,
			"3CECEF1A2B03@https://bmc-3.example.net/=" + strings.ReplaceAll(fingerprint, ":", " "),
		},
	})))
	site := openRack()
	var got strings.Builder
	for _, m := range site.Written.Machines {
		fmt.Fprintln(&got, m.Prefix, m.MAC, m.BMC.Address, m.BMC.Fingerprint != "", m.Config.Network.Ethernets[0].Routes[0].Via)
	}
	first := site.Written.Machines[0]
	network := first.Config.Network
	fmt.Fprintln(&got, site.Cluster().Hostname, first.Disk, network.Nameservers.Addresses, network.NTPServers)
	fmt.Fprintln(&got, first.Config.Firewall.APIClients.Prefixes()[0], must.Get(bake.InstallURL("prod")))
	const want = `192.0.2.11/24 3c:ec:ef:1a:2b:01 bmc-1.example.net false 192.0.2.1
192.0.2.21/24 3c:ec:ef:1a:2b:02 192.0.2.102 true 192.0.2.1
192.0.2.31/24 3c:ec:ef:1a:2b:03 bmc-3.example.net true 192.0.2.1
vault.example.net id:wwn-0x5000 [192.0.2.52 192.0.2.53] [ntp.example.net]
198.51.100.0/25 https://desk.example.net:8443/
`
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
}

func TestEachNodeGetsTheGatewayOfItsNetwork(t *testing.T) {
	newUser(t)
	must.Get(Init(t.Context(), rackWith(t, map[string][]string{
		"node-address": {"192.0.2.11/24", "198.51.100.11/25", "203.0.113.1/31"},
		"gateway":      {"203.0.113.0", "192.0.2.1", "198.51.100.1"},
		"dns":          {"192.0.2.53"},
		"machine":      {"02:00:00:00:00:01@bmc-1", "02:00:00:00:00:02@bmc-2", "02:00:00:00:00:03@bmc-3"},
	})))
	for i, want := range []string{"[192.0.2.11/24] via 192.0.2.1", "[198.51.100.11/25] via 198.51.100.1", "[203.0.113.1/31] via 203.0.113.0"} {
		c := openRack().Written.Machines[i].Config
		port := c.Network.Ethernets[0]
		if got := fmt.Sprint(port.Addresses, " via ", port.Routes[0].Via); got != want || len(port.Routes) != 1 {
			t.Errorf("node %d has %+v, want %s", i+1, port, want)
		}
		if got := fmt.Sprint(c.Firewall.PeerNetworks); got != "[192.0.2.0/24 198.51.100.0/25 203.0.113.0/31]" {
			t.Errorf("node %d admits the peers %s", i+1, got)
		}
	}
}

func TestRefusalsGiveTheTrueReason(t *testing.T) {
	newUser(t)
	const mac = "3c:ec:ef:00:00:01@"
	for _, test := range []struct{ flag, values, want string }{
		{"name", "https://vault.example.net:8200/", "is a URL.*write vault.example.net"},
		{"name", "vault.example.net:8200", "has a port.*write vault.example.net"},
		{"name", "*.example.net", "wildcard"},
		{"name", "tresor.bücher.example", "xn--"},
		{"name", strings.Repeat("label.", 50) + "example", "longer than 253"},
		{"node-address", "192.0.2.11", "no prefix length.*192.0.2.11/24"},
		{"node-address", "192.0.2.11/32", "no room for a gateway"},
		{"node-address", "192.0.2.11/255.0.255.0", "neither a prefix length nor a netmask"},
		{"node-address", "192.0.2.011/24", "leading zero"},
		{"node-address", "192.0.2.11/24|192.0.2.11/24", "another node"},
		{"gateway", "198.51.100.1", "--gateway: 198.51.100.1 is in none of the nodes' networks"},
		{"gateway", "192.0.2.1|192.0.2.2", "192.0.2.0/24 has the gateway 192.0.2.1 already"},
		{"gateway", "192.0.2.255", "the first or the last address"},
		{"dns", "127.0.0.53", "--dns: .*cannot reach 127.0.0.53"},
		{"dns", "192.0.2.53:53", "has a port"},
		{"dns", "192.0.2.53 192.0.2.54", "one at a time"},
		{"ntp", "192.0.2.256", "--ntp: .*not an IP address"},
		{"ntp", "ntp://time.example.net", "is a URL"},
		{"ntp", "server ntp.example.net iburst", "not a DNS name"},
		{"install-host", "192.0.2.12", "is the address of a node"},
		{"machine", "3c:ec:ef:00:00@bmc-1", "10 hexadecimal digits instead of 12"},
		{"machine", "01:00:5e:00:00:01@bmc-1", "multicast"},
		{"machine", "3c:ec:ef:00:00:01", "names no BMC"},
		{"machine", "https://root:hunter2@bmc-1", "MAC address"},
		{"machine", mac + "192.0.2.13", "is the address of a node"},
		{"machine", mac + "bmc-1|3cec.ef00.0001@bmc-2", "has the MAC address"},
		{"machine", mac + "bmc-1.example.net|3c:ec:ef:00:00:02@https://BMC-1.example.net.:443", "has the BMC"},
		{"machine", mac + "2001:db8::1|3c:ec:ef:00:00:02@[2001:db8:0::01]", "has the BMC"},
		{"holder", "bob=https://github.com/bob.keys", "downloads nothing"},
	} {
		_, err := Init(t.Context(), rackWith(t, map[string][]string{test.flag: strings.Split(test.values, "|")}))
		if got := hints.Render(err); !regexp.MustCompile("(?s)"+test.want).MatchString(got) || strings.Contains(got, "hunter2") {
			t.Errorf("--%s %s: got %s, want %q", test.flag, test.values, got, test.want)
		}
		must.NoError(t, os.RemoveAll("prod"))
	}
}

func sshLine(key crypto.Signer) string {
	return string(ssh.MarshalAuthorizedKey(must.Get(ssh.NewPublicKey(key.Public()))))
}

func newSSHKey() ed25519.PrivateKey {
	_, key, _ := ed25519.GenerateKey(nil) // It fails only with a reader of the caller's.
	return key
}

func TestKeysMayComeFromAPipe(t *testing.T) {
	newUser(t)
	reader, writer, err := os.Pipe()
	must.NoError(t, err)
	defer reader.Close()
	key := sshLine(newSSHKey())
	must.Get(writer.WriteString(key))
	must.NoError(t, writer.Close())
	result, err := Init(t.Context(), request(onVM+fmt.Sprintf("admin:bob holder:bob=/dev/fd/%d", reader.Fd())))
	if err != nil || result.Holders.KeyOf("bob") != strings.TrimSpace(key) {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestOneOfSeveralKeysIsChosenAndNamed(t *testing.T) {
	home := newUser(t)
	own := newSSHKey()
	put(t, home+"/.ssh/id_ed25519", pem.EncodeToMemory(must.Get(ssh.MarshalPrivateKey(own, ""))))
	signsOnly := sshLine(must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)))
	want := map[string]string{"erin": sshLine(own), "bob": sshLine(newSSHKey()), "carol": sshLine(newSSHKey())}
	put(t, "erin.keys", []byte(want["erin"]+sshLine(newSSHKey())))
	put(t, "bob.keys", []byte(sshLine(newSSHKey())+want["bob"]+signsOnly))
	put(t, "carol.keys", []byte(signsOnly+want["carol"]))

	result, err := Init(t.Context(), request(withoutPeople+"log-receiver:192.0.2.8 holder:erin=erin.keys holder:bob=bob.keys holder:carol=carol.keys"))
	must.NoError(t, err)
	for name, key := range want {
		if got := string(must.Get(os.ReadFile("prod/keys/holders/" + name + ".pub"))); got != key {
			t.Errorf("%s has the key %s, want %s", name, got, key)
		}
	}
	chosen, _, _, _, _ := ssh.ParseAuthorizedKey([]byte(want["bob"]))
	if len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], ssh.FingerprintSHA256(chosen)) {
		t.Errorf("only the choice for bob is a guess, and the warnings are %q", result.Warnings)
	}

	must.NoError(t, os.RemoveAll("prod"))
	for content, reason := range map[string]string{
		"\n":                  "contains no key",
		signsOnly + signsOnly: "cannot decrypt",
		want["bob"] + "AGE-SECRET-KEY-1hunter2\n": "this is the private key",
	} {
		put(t, "bob.keys", []byte(content))
		if _, err := Init(t.Context(), request(onVM+"admin:bob holder:bob=bob.keys")); !strings.Contains(hints.Render(err), reason) {
			t.Errorf("got %v, want %q", err, reason)
		}
	}
}

func TestClusterIsNamedAfterItsDirectory(t *testing.T) {
	for dir, want := range map[string]string{
		"vault_prod": "vault-prod", "vault.example.net": "vault-example-net", "Vault (EU 1)/": "vault-eu-1", ".vault": "vault", "a--b": "a--b",
	} {
		newUser(t)
		r := request("platform:lab")
		r.Dir = clusterdir.Directory(dir)
		if result, err := Init(t.Context(), r); err != nil || result.Cluster != want {
			t.Errorf("%s: got %+v, %v", dir, result, err)
		}
	}
}

func TestDirectoryThatGivesNoNameIsNamedWithTheRule(t *testing.T) {
	newUser(t)
	for _, dir := range []string{"büro", "___", strings.Repeat("a", 41)} {
		r := request("platform:lab")
		r.Dir = clusterdir.Directory(dir)
		_, err := Init(t.Context(), r)
		if err == nil || !strings.Contains(hints.Render(err), dir) || !strings.Contains(err.Error(), "40 lower-case letters") {
			t.Errorf("%s: got %v", dir, err)
		}
	}
}

func TestProgramOfTheOtherServerIsRefused(t *testing.T) {
	vault := servertest.Binary(t, servertest.Vault)
	newUser(t)
	r := request("platform:lab server:openbao")
	r.Flags["server-binary"] = []string{vault}
	if _, err := Init(t.Context(), r); err == nil || !strings.Contains(err.Error(), "is Vault, and not OpenBao") {
		t.Errorf("got %v", err)
	}
	if _, err := image.InspectBinaries([]image.Binary{{Source: vault, Path: "/usr/bin/bao"}}); err == nil {
		t.Error("a bake accepts the program")
	}
}

func TestOnlyAMachinesOwnNetworkMayAskForItsSeed(t *testing.T) {
	newUser(t)
	must.Get(Init(t.Context(), rackWith(t, map[string][]string{"node-address": {"192.0.2.11/24", "198.51.100.11/25", "192.0.2.12/24"}})))
	got := regexp.MustCompile(`install_from += (.*)`).FindAllStringSubmatch(string(must.Get(os.ReadFile("prod/rack.hcl"))), -1)
	if len(got) != 3 || got[0][1] != `["192.0.2.0/24"]` || got[1][1] != `["198.51.100.0/25"]` {
		t.Errorf("got %q", got)
	}
}
