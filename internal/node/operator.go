package node

import (
	"cmp"
	"errors"
	"math/big"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// CredentialOperatorCA are the CA certificates of the operators.
const CredentialOperatorCA = "strongroom.operator.ca"

// Operator is the operator block, which turns the operator's API on.
type Operator struct {
	// CA contains one or more CA certificates.
	CA      Reference `json:"ca" hcl:"ca,optional" format:"reference" default:"credential:strongroom.operator.ca"`
	Clients Networks  `json:"clients" hcl:"clients" min:"1" format:"network"` // may reach the port
	// Revoked lists the serial numbers of certificates that are refused, in hexadecimal without leading zeros.
	Revoked []string `json:"revoked,omitempty" hcl:"revoked,optional" format:"line"`
}

// ParseSerial accepts a serial number as openssl and Vault print it, and returns it as in [Operator.Revoked].
func ParseSerial(text string) (_ string, valid bool) {
	digits := strings.NewReplacer(":", "", "-", "").Replace(strings.TrimPrefix(text, "0x"))
	serial, ok := new(big.Int).SetString(digits, 16)
	if !ok || len(digits) > 42 {
		return "", false
	}
	return serial.Text(16), true
}

func (o *Operator) check(at *hclfile.Block) {
	for i, text := range o.Revoked {
		serial, valid := ParseSerial(text)
		if !valid {
			at.Fail(at.Element("revoked", i), "openssl x509 -noout -serial -in FILE prints it after the equals sign",
				"revoked: %.50q is not a serial number in hexadecimal", text)
			continue
		}
		o.Revoked[i] = serial
	}
}

// ParseOperator returns the operator block of a node.hcl that may have mistakes elsewhere, and the reference to the
// cluster's CA. The block is nil if it is absent or has a mistake itself.
func ParseOperator(src []byte, image Image) (block *Operator, clusterCA Reference) {
	if len(src) > MaxConfigSize {
		return nil, ""
	}
	c := &Config{}
	at := hclfile.Decode("node.hcl", src, Schema(image), c).Block("operator")
	if !at.Valid() || c.Operator == nil {
		return nil, ""
	}
	if c.Operator.check(at); !at.Valid() {
		return nil, ""
	}
	return c.Operator, cmp.Or(c.TLS.CA, DefaultCA)
}

// The operator's API reads these files, and runs for as long as they exist. configure writes them.
const (
	OperatorDirectory    = "/run/hostcheck/operator"
	OperatorSettingsFile = "settings.json" // contains [OperatorSettings]
	OperatorIdentityFile = "identity.pem"  // contains the node's own key and its certificates
)

// OperatorSettings is an operator block with the values that it refers to.
type OperatorSettings struct {
	Block Operator `json:"block"`
	Port  int      `json:"port"`
	CA    string   `json:"ca"` // in PEM
	// ClusterCA is in PEM too. No certificate that it has issued is an operator's.
	ClusterCA string `json:"cluster_ca,omitempty"`
}

// OperatorSettingsFormat is the format of [OperatorSettingsFile].
var OperatorSettingsFormat = stored.Format[OperatorSettings]{Schema: "strongroom.operator-settings/v1"}

// ParseOperatorSettings reads [OperatorSettingsFile].
func ParseOperatorSettings(content []byte) (OperatorSettings, error) {
	s, err := OperatorSettingsFormat.Decode(content)
	if err != nil {
		return s, err
	}
	if s.CA == "" || len(s.Block.Clients) == 0 || slices.ContainsFunc(s.Block.Clients, func(text string) bool {
		canonical, _ := network("clients", text)
		return canonical == "" || canonical != text
	}) {
		return s, errors.New("the CA or the networks of the clients are missing or invalid")
	}
	return s, nil
}
