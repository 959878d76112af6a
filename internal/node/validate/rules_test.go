package validate_test

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

const (
	ageKey    = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
	addresses = `cluster { name = "test" }
api_addr     = "https://node.example:8200"
cluster_addr = "https://10.1.2.3:8201"
`
	// plain has four lines.
	plain    = addresses + `firewall { egress = ["10.3.0.0/16"] }` + "\n"
	recovery = "recovery {\nrecipients = [\"" + ageKey + "\"]\ndeliver_to = [\"node\"]\n}\n"
	secret   = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:key"
)

func defaultImage(t *testing.T) validate.Image {
	profile := checktest.Compile(t, checktest.Profile()).Profile
	return validate.Image{Server: checktest.Product(t, profile), Parameters: profile.Parameters, Level: feature.Current}
}

// mistakes returns the mistakes of a file as text.
func mistakes(t *testing.T, content string, image validate.Image) string {
	t.Helper()
	r, err := validate.Check("node.hcl", []byte(content), image)
	if err != nil || r.Valid != (len(r.Mistakes) == 0) {
		t.Fatalf("%v, %+v", err, r)
	}
	var all string
	for _, m := range r.Mistakes {
		all += m.Text("node.hcl") + "\n"
	}
	return all
}

func TestCheckAppliesTheRulesOfEveryMoment(t *testing.T) {
	usual := defaultImage(t)
	with := func(parameter, value string, past ...validate.Phase) validate.Image {
		image := usual
		image.Parameters, image.Past = maps.Clone(usual.Parameters), past
		image.Parameters[parameter] = value
		return image
	}
	assumed, installed, inCluster := usual, usual, usual
	assumed.Assumed, installed.Installed, inCluster.Past = true, true, []validate.Phase{validate.Bootstrap}
	openBao := usual
	openBao.Server = checktest.Product(t, checktest.OpenBaoProfile())
	const onlyProxies = plain + `server {
  listener "tcp" {
    proxy_protocol_behavior         = "deny_unauthorized"
    proxy_protocol_authorized_addrs = "10.3.0.9"
  }
}`
	expired := plain + nodetest.BootstrapWithPGP(t, time.Hour)
	ca := func(from string) string { return fmt.Sprintf("tls { ca = %q }\n", from) }
	for name, c := range map[string]struct {
		content string
		image   validate.Image
		want    string
	}{
		"encryption without recovery":      {plain, with("data_encryption", "tpm"), "no recovery block"},
		"encryption with recovery":         {plain + recovery, with("data_encryption", "tpm"), ""},
		"only proxies with Vault":          {onlyProxies, usual, ""},
		"only proxies with OpenBao":        {onlyProxies, openBao, "port 8200: with deny_unauthorized"},
		"partitions that exist":            {plain, with("data_encryption", "tpm", validate.FirstBoot), ""},
		"a valid OpenPGP key":              {plain + nodetest.BootstrapWithPGP(t, 365*24*time.Hour), usual, ""},
		"an expired OpenPGP key":           {expired, usual, "share holder: cannot encrypt"},
		"the same, without an image":       {expired, assumed, "share holder: cannot encrypt"},
		"the same, in a cluster":           {expired, inCluster, ""},
		"a network on an installed host":   {plain + "network { hostname = \"a\" }\n", installed, "only an immutable node"},
		"a reference within egress":        {plain + ca("https://10.3.0.1/ca"), usual, ""},
		"a reference outside egress":       {plain + ca("https://10.4.0.1/ca"), usual, "does not allow 10.4.0.1"},
		"a name that egress may contain":   {plain + ca("https://pki.example/ca"), usual, ""},
		"a name without any egress":        {addresses + "firewall {}\n" + ca("https://pki.example/ca"), usual, "does not allow pki.example"},
		"a reference to a member's API":    {addresses + "firewall { cluster_peers = [\"10.4.0.1\"] }\n" + ca("https://10.4.0.1:8200/ca"), usual, ""},
		"a reference with strict egress":   {addresses + "firewall { strict_egress = true }\n" + ca("https://10.4.0.1/ca"), usual, ""},
		"a secret store":                   {plain + ca(secret), usual, ""},
		"a secret store, without metadata": {plain + ca(secret), with("metadata_egress", ""), "requires the cloud's metadata service"},
	} {
		if got := mistakes(t, c.content, c.image); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCredentialsAreReadAsANodeReadsThem(t *testing.T) {
	ca, operators := certtest.NewCA(t, certtest.Today()), certtest.NewCA(t, certtest.Today())
	cert, key := ca.Issue(certtest.Today(), "node.example")
	otherCert, otherKey := ca.Issue(certtest.Today(), "other.example")
	r, err := validate.Check("node.hcl", []byte(plain+`operator { clients = ["10.0.0.1"] }`+"\n"), defaultImage(t))
	if err != nil || !r.Valid {
		t.Fatal(err, r.Mistakes)
	}
	type files = map[string][]byte
	for want, changed := range map[string]files{
		"":                           {},
		"not valid for node.example": {node.CredentialCert: otherCert, node.CredentialKey: otherKey},
		node.CredentialKey:           {node.CredentialKey: otherKey},
		"is the cluster's CA":        {node.CredentialOperatorCA: ca.PEM},
	} {
		given := files{node.CredentialCert: cert, node.CredentialKey: key, node.CredentialCA: ca.PEM, node.CredentialOperatorCA: operators.PEM}
		maps.Copy(given, changed)
		err := validate.CheckCredentials(r.Config, given, time.Now())
		if (err == nil) != (want == "") || err != nil && !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestEachPartOfTheTLSMaterialIsCheckedWithoutTheOthers(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today())
	cert, key := ca.Issue(certtest.Today(), "node.example")
	otherCert, otherKey := ca.Issue(certtest.Today(), "other.example")
	lastMonth := certtest.Validity{From: time.Now().AddDate(0, -2, 0), Until: time.Now().AddDate(0, -1, 0)}
	oldCert, oldKey := ca.Issue(lastMonth, "node.example")
	junk := []byte("junk")
	r, err := validate.Check("node.hcl", []byte(plain), defaultImage(t))
	if err != nil || !r.Valid {
		t.Fatal(err, r.Mistakes)
	}
	for name, c := range map[string]struct {
		cert, key, ca []byte
		want          string
	}{
		"a pair":                 {cert: cert, key: key},
		"a certificate and a CA": {cert: cert, ca: ca.PEM},
		"a key":                  {key: key},
		"junk as the pair":       {cert: junk, key: junk, want: node.CredentialCert},
		"another key":            {cert: cert, key: otherKey, want: node.CredentialKey},
		"an expired pair":        {cert: oldCert, key: oldKey, want: "expired at"},
		"another node's pair":    {cert: otherCert, key: otherKey, want: "not valid for node.example"},
		"an expired certificate": {cert: oldCert, want: "expired at"},
		"another CA":             {cert: cert, ca: certtest.NewCA(t, certtest.Today()).PEM, want: "does not chain"},
		"junk as the key":        {key: junk, want: node.CredentialKey},
		"junk as the CA":         {ca: junk, want: node.CredentialCA},
	} {
		given := map[string][]byte{node.CredentialCert: c.cert, node.CredentialKey: c.key, node.CredentialCA: c.ca}
		err := validate.CheckCredentials(r.Config, given, time.Now())
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestTemplateInAHintCanBeWrittenAsItStands(t *testing.T) {
	image := defaultImage(t)
	file := func(address string) string {
		return "cluster { name = \"a\" }\nfirewall {}\ncluster_addr = \"https://10.0.0.1:8201\"\napi_addr = \"" + address + "\"\n"
	}
	got := mistakes(t, file("https://{{ if . }}a{{ end }}:8200"), image)
	examples := regexp.MustCompile(`as in (?:"https://)?({{.*?}})(:\w+)?`).FindAllStringSubmatch(got, -1)
	if len(examples) != 2 {
		t.Fatalf("got %s", got)
	}
	for _, example := range examples {
		if got := mistakes(t, file("https://"+example[1]+cmp.Or(example[2], ":8200")), image); got != "" {
			t.Errorf("%s gives %s", example[0], got)
		}
	}
	if got := mistakes(t, file(`https://{{ GetInterfaceIP "eth0" }}:8200`), image); !strings.Contains(got, `write \" or a backquote`) {
		t.Errorf("quotes without an escape give %s", got)
	}
}

func TestReferenceMustExistOnThePlatform(t *testing.T) {
	on := func(platform string) validate.Image {
		image := defaultImage(t)
		image.Platform = platform
		return image
	}
	cloud, metal, vm := on("cloud"), on("metal"), on("vm")
	installed, launched := cloud, vm
	installed.Installed, launched.InCloud = true, true
	const (
		start    = addresses + "firewall {\ncluster_peers = [\"10.0.0.0/24\"]\nstrict_egress = true\n}\n"
		retire   = "retire \"aws\" {\ngroup = \"a\"\nhook = \"b\"\n}\n"
		join     = "join {\nauto_join = \"provider=gce tag_value=a\"\nserver_name = \"a.example\"\n}\n"
		seal     = "seal \"awskms\" {\nregion = \"eu-central-1\"\nkms_key_id = \"alias/a\"\n}\n"
		stored   = "tls {\nca = \"" + secret + "\"\ncert = \"" + secret + "\"\nkey = \"" + secret + "\"\n}\n"
		operator = "operator { clients = [\"10.0.0.1\"] }\n"
		backups  = "snapshot {\nrecipients = [\"" + ageKey + "\"]\nsink \"file\" {}\n}\n"
	)
	for name, c := range map[string]struct {
		content string
		image   validate.Image
		want    string
	}{
		"the default certificate":     {retire, cloud, "tls.cert, tls.key, tls.ca: a cloud passes no credentials"},
		"with auto_join":              {join, cloud, "a cloud passes no credentials"},
		"with a cloud's seal":         {seal, cloud, "a cloud passes no credentials"},
		"in a launch template":        {"", launched, "a cloud passes no credentials"},
		"the operators' CA":           {stored + operator, cloud, "operator.ca: a cloud"},
		"the token for backups":       {stored + backups, cloud, "snapshot.token: a cloud"},
		"a login instead of it":       {stored + backups + "auth \"cert\" {}\n", cloud, ""},
		"perhaps with a config drive": {"", cloud, ""},
		"an installed host":           {retire, installed, ""},
		"a cloud's seal on a rack":    {seal, metal, ""},
		"a secret store on a rack":    {stored, metal, "requires the identity of a cloud's instance"},
		"auto_join on a rack":         {join, metal, "auto_join requires the identity"},
	} {
		if got := mistakes(t, start+c.content, c.image); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNodeWithoutBackupsOrOperatorsIsNamed(t *testing.T) {
	const (
		operator = "operator { clients = [\"10.0.0.1\"] }\n"
		backups  = "snapshot {\nrecipients = [\"" + ageKey + "\"]\nsink \"file\" {}\n}\n"
	)
	image := defaultImage(t)
	for blocks, want := range map[string]string{operator: "no snapshot block", backups: "no operator block", operator + backups: "[]"} {
		r, err := validate.Check("node.hcl", []byte(plain+blocks), image)
		if err != nil {
			t.Fatal(err)
		}
		if got := validate.Omissions(r.Config, image); len(got) > 1 || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}
