package node_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

const (
	hsmNode = `cluster {
  name = "test"
}
api_addr     = "https://node.example:8200"
cluster_addr = "https://node.example:8201"
firewall {
  egress = ["10.0.9.0/24"]
}
`
	pkcs11Block = `seal "pkcs11" {
  slot      = "0x2000000000000001"
  key_label = "root"
  pin       = "credential:strongroom.seal.secret"
}
`
	kmipBlock = `seal "kmip" {
  endpoint    = "10.0.9.5:5696"
  kms_key_id  = "root"
  client_cert = "credential:strongroom.seal.client.crt"
  client_key  = "credential:strongroom.seal.client.key"
}
`
)

func hsmImage(server string) node.Image {
	return node.ImageOf(server, map[string]string{"pkcs11_library": "/opt/hsm/hsm.so"})
}

func TestPKCS11TakesItsLibraryFromTheImage(t *testing.T) {
	c, err := node.Parse("node.hcl", []byte(hsmNode+pkcs11Block), hsmImage("vault"))
	if err != nil {
		t.Fatal(err)
	}
	if o := c.Seal.Options; o["lib"] != "/opt/hsm/hsm.so" || o["slot"] != "2305843009213693953" || o["pin"] != "" {
		t.Errorf("the options are %v", o)
	}
	_, err = node.Parse("node.hcl", []byte(hsmNode+pkcs11Block), node.ImageOf("vault", map[string]string{}))
	if err == nil || !strings.Contains(err.Error(), "the image contains no PKCS#11 library") {
		t.Errorf("with an image without a library: %v", err)
	}
	if _, err = node.Parse("node.hcl", []byte(hsmNode+pkcs11Block), node.Image{Server: "vault", ClusterPort: 8201}); err != nil {
		t.Errorf("without an image: %v", err)
	}
}

func TestMistakesInTheSealsOfDataCentres(t *testing.T) {
	const key, id = `key_label = "root"`, `kms_key_id  = "root"`
	for _, c := range []struct{ server, block, old, new, want string }{
		{"vault", pkcs11Block, "credential:strongroom.seal.secret", "PLANTED", "pin is not a reference"},
		{"vault", pkcs11Block, `slot      = "0x2000000000000001"`, "", "missing slot or token_label"},
		{"vault", pkcs11Block, key, "", "missing key_label or key_id"},
		{"vault", pkcs11Block, "0x2000000000000001", "first", "slot: not a decimal"},
		{"vault", pkcs11Block, key, `key_id = "0xabc"`, "key_id: not a sequence of bytes"},
		{"vault", pkcs11Block, key, key + "\nlib = \"/tmp/other.so\"", "the library of the image is /opt/hsm/hsm.so"},
		{"openbao", pkcs11Block, key, key + "\nmechanism = \"0x1085\"", `OpenBao does not support "0x1085"`},
		{"openbao", pkcs11Block, key, key + "\ngenerate_key = true", "generate_key"},
		{"vault", kmipBlock, "", "", `unsupported seal "kmip"`},
		{"openbao", kmipBlock, "10.0.9.5:5696", "https://10.0.9.5:5696", "not of the form host:port"},
		{"openbao", kmipBlock, "10.0.9.5", "10.0.8.5", "10.0.8.5 is not in firewall.egress"},
		{"openbao", kmipBlock, `["10.0.9.0/24"]`, "[]", "firewall.egress is empty"},
		{"openbao", kmipBlock, id, id + "\ntimeout = \"10s\"", "timeout: not a positive whole number"},
		{"openbao", kmipBlock, id, id + "\ntls12_ciphers = \"AES256-SHA\"", `unknown cipher suite "AES256-SHA"`},
	} {
		_, err := node.Parse("node.hcl", []byte(strings.Replace(hsmNode+c.block, c.old, c.new, 1)), hsmImage(c.server))
		if err == nil || !strings.Contains(hints.Render(err), c.want) || strings.Contains(hints.Render(err), "PLANTED") {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
