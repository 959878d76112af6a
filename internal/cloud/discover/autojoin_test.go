package discover

import (
	"maps"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// What go-discover's own parser (v1.1.1-0.20250922102917-55e5010ad859, config.go) makes of these strings; it cannot be
// linked here without the SDKs of fourteen clouds. Both were fuzzed against each other once, with three million
// strings, and never differed.
func TestPairsAsGoDiscoverReadsThem(t *testing.T) {
	for text, want := range map[string]map[string]string{
		``:                              {},
		`   `:                           {},
		`key=a`:                         {"key": "a"},
		`key=a+b key2=c/d`:              {"key": "a+b", "key2": "c/d"},
		` key = a   key2 = b `:          {"key": "a", "key2": "b"},
		`"k e \\\" y" = "a \" b" x=c`:   {`k e \" y`: `a " b`, "x": "c"},
		`secret="with=equals="`:         {"secret": "with=equals="},
		`zone_pattern=us-(?west).+`:     {"zone_pattern": "us-(?west).+"},
		`tag_value="consul server"`:     {"tag_value": "consul server"},
		`a="b"c=d`:                      {"a": "b", "c": "d"},
		`a=b"c`:                         {"a": `b"c`},
		`a="" b=c`:                      {"a": "", "b": "c"},
		`a='b`:                          {"a": "'b"},
		`a=b\n`:                         {"a": `b\n`},
		`a="\x41\u00e9"`:                {"a": "Aé"},
		`""=a`:                          {"": "a"},
		`key`:                           nil,
		`key=`:                          nil,
		`key="a`:                        nil,
		`key="\`:                        nil,
		`key="\q"`:                      nil,
		`key=a key=b`:                   nil,
		`key key2`:                      nil,
		`=a`:                            nil,
		`a==b`:                          nil,
		`a=b=c`:                         nil,
		`a='b c'`:                       nil,
		`provider=aws foo`:              nil,
		"provider=aws\ttag_key=strange": nil, // refused there too, for another reason
	} {
		got, err := parsePairs(text)
		if want == nil && err == nil || want != nil && (err != nil || !maps.Equal(got, want)) {
			t.Errorf("%s: got %v, %v, want %v", text, got, err, want)
		}
	}
}

func TestParseAutoJoin(t *testing.T) {
	for text, c := range map[string]struct {
		provider string
		err      string // part; empty: none
	}{
		`provider=aws tag_key=strongroom tag_value="prod eu"`:                                     {"aws", ""},
		`provider=aws tag_key=a tag_value=b addr_type=public_v6 region=us-gov-west-1 service=ec2`: {"aws", ""},
		`provider=aws tag_key=a tag_value=b endpoint=https://ec2.eu-west-1.api.aws`:               {"aws", ""},
		`provider=gce tag_value=a`: {"gce", ""},
		`provider=gce tag_value=a project_name=example.com:prod-1 zone_pattern="europe-west1-[bc]"`:           {"gce", ""},
		`provider=azure tag_name=a tag_value=b`:                                                               {"azure", ""},
		`provider=azure resource_group=a vm_scale_set=b subscription_id=01234567-89ab-cdef-0123-456789abcdef`: {"azure", ""},
		`provider=azure tag_name=a tag_value=b client_id=01234567-89AB-cdef-0123-456789abcdef`:                {"azure", ""},
		``:                                    {"", "auto_join: missing provider"},
		`provider="" tag_key=a`:               {"", "auto_join: missing provider"},
		`provider=mdns service=_vault`:        {"", `unsupported provider "mdns"`},
		`provider=k8s namespace=a`:            {"", "use aws, gce or azure"},
		`provider=gcp tag_value=a`:            {"", `unsupported provider "gcp"`},
		`provider=aws tag_key=a`:              {"", "provider aws requires tag_value"},
		`provider=aws`:                        {"", "requires tag_key and tag_value"},
		`provider=aws tag_key="" tag_value=b`: {"", "requires tag_key"},
		`provider=gce project_name=a`:         {"", "provider gce requires tag_value"},
		`provider=azure`:                      {"", "requires tag_name and tag_value"},
		`provider=azure vm_scale_set=b`:       {"", "requires resource_group"},
		`provider=azure tag_value=b`:          {"", "requires tag_name"},
		`provider=azure tag_name=a tag_value=b vm_scale_set=c`:                     {"", "tag_name and resource_group are mutually exclusive"},
		`provider=azure tag_name=a tag_value=b tenant_id=c`:                        {"", "unsupported key tenant_id of provider azure"},
		`provider=gce tag_value=a credentials_file=/etc/x`:                         {"", "unsupported key credentials_file of provider gce"},
		`provider=aws tag_key=a tag_value=b adr_type=x`:                            {"", "unsupported key adr_type of provider aws"},
		`provider=aws tag_key=a tag_value=b service=ecs`:                           {"", "service: only ec2"},
		`provider=aws tag_key=a tag_value=b addr_type=private`:                     {"", "addr_type: must be private_v4, public_v4 or public_v6"},
		`provider=aws tag_key=a tag_value=b region=eu/x`:                           {"", "invalid region"},
		`provider=aws tag_key=a tag_value=b region=evil.example.net`:               {"", "invalid region"},
		`provider=aws tag_key=a tag_value=b endpoint=http://a.example.net`:         {"", "endpoint: must be an https URL without a path"},
		`provider=aws tag_key=a tag_value=b endpoint=https://a.example.net/x`:      {"", "endpoint: must be an https URL without a path"},
		`provider=aws tag_key=a tag_value=b endpoint="https://a.example.net/?x=y"`: {"", "endpoint: must be an https URL without a path"},
		`provider=aws tag_key=a tag_value=b endpoint=https://u:p@a.example.net`:    {"", "endpoint: must be an https URL without a path"},
		`provider=gce tag_value=a project_name=../x`:                               {"", "invalid project"},
		`provider=gce tag_value=a zone_pattern=us-(?west|east).*`:                  {"", "invalid regular expression"},
		`provider=azure tag_name=a tag_value=b subscription_id=../x`:               {"", "invalid UUID"},
		`provider=aws tag_key=a tag_value=with=equals`:                             {"", "double quotes"},
	} {
		got, err := parse(text)
		if c.err == "" && err != nil || c.err != "" && (err == nil || !strings.Contains(hints.Render(err), c.err)) {
			t.Errorf("%s: got error %v, want %q", text, err, c.err)
		}
		label := ""
		if got.provider != nil {
			label = got.provider.Label
		}
		if label != c.provider {
			t.Errorf("%s: provider %q", text, label)
		}
	}
}

// A secret is detected by its key, wherever it is, and its value is not quoted.
func TestAutoJoinQuotesNoSecret(t *testing.T) {
	for _, text := range []string{
		`provider=aws secret_access_key=PLANTED`, `provider=aws secret_access_key=PLANTED== tag_key=a`, `provider=azure "Secret_Access_Key"="PLANTED"`,
		`secret_access_key=PLANTED`, `provider=aws session_token="PLANTED`, `provider=x api_key = PLANTED`,
	} {
		if secretKey(text) == "" {
			t.Errorf("%s: no secret", text)
		}
		if _, err := parse(text); err == nil || strings.Contains(hints.Render(err), "PLANTED") {
			t.Errorf("%s: %v", text, err)
		}
	}
	for _, text := range []string{`provider=gce tag_value=a credentials_file=b`, `provider=aws tag_key=a tag_value="my secret token"`} {
		if key := secretKey(text); key != "" {
			t.Errorf("%s: a secret in %s", text, key)
		}
	}
}

func FuzzParseAutoJoin(f *testing.F) {
	f.Add(`provider=aws tag_key=strongroom tag_value="prod \"eu\"" region=eu-central-1`)
	f.Add(`provider=gce tag_value=a zone_pattern=europe-west1-.*`)
	f.Add(`provider=azure resource_group=a vm_scale_set=b`)
	f.Add(`key="\`)
	f.Fuzz(func(t *testing.T, text string) {
		a, err := parse(text)
		if err != nil {
			return
		}
		if a.provider == nil || len(a.options) == 0 || a.options["provider"] != "" {
			t.Errorf("%q: %+v", text, a)
		}
		if secretKey(text) != "" {
			t.Errorf("%q: accepted with a secret", text)
		}
	})
}
