package answerfile

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestUseNodeConfig(t *testing.T) {
	good := string(must.Get(os.ReadFile("testdata/node.hcl")))
	catalogue := must.Get(hardening.Load())
	for name, c := range map[string]struct {
		id, url, file      string
		ca, nodeCA, static bool
		refusal, notice    string
	}{
		"a file":                  {file: good, notice: "trusts only public CAs"},
		"a file from Windows":     {file: "\ufeff" + strings.ReplaceAll(good, "\n", "\r\n"), nodeCA: true},
		"a mistake":               {file: strings.Replace(good, "api_addr", "api_adr", 1), refusal: "node.hcl:2: "},
		"a network block":         {file: good + "network { ntp_servers = [\"10.0.1.1\"] }\n", refusal: "network"},
		"a credential by default": {file: strings.Replace(good, `ca = "https://srv.example/ca.pem"`, "", 1), refusal: "tls.ca: an answer file passes no credentials"},
		"no backups":              {file: good[:strings.Index(good, "snapshot {")], notice: "the node takes no backups"},
		"a private server's CAs":  {file: good, ca: true, refusal: "would not trust the server of https://srv.example/"},
		"the same with its CA":    {file: good, ca: true, nodeCA: true},
		"a URL":                   {url: "https://srv.example/node.hcl", notice: "trusts only public CAs"},
		"a private URL":           {url: "https://srv.example/node.hcl", ca: true, refusal: "would not trust the server"},
		"HTTP":                    {url: "http://srv.example/node.hcl", refusal: "not a URL of the form https://"},
		"no such file":            {url: "absent.hcl", refusal: "absent.hcl"},
		"nothing":                 {notice: "the machine gets no node.hcl"},
		"only a CA":               {nodeCA: true, notice: "the machine gets no node.hcl"},
		"DHCP on Debian":          {id: "debian/trixie", nodeCA: true},
		"DHCP without a CA":       {id: "debian/trixie", notice: "the machine gets no node.hcl"},
		"a static address":        {id: "debian/trixie", nodeCA: true, static: true, notice: "the machine gets no node.hcl"},
	} {
		t.Run(name, func(t *testing.T) {
			machine := config(t, cmp.Or(c.id, "rhel/9"))
			profile := control.Profile{Server: "vault", Platform: "metal", Layout: distribution.Installed, Distribution: machine.Distribution.ID}
			if c.nodeCA {
				profile.Parameters = map[string]string{"node_config_ca": otherAuthority}
			}
			profile.Parameters = must.Get(catalogue.ParametersOf(profile))
			if c.ca {
				machine.CA = otherAuthority
			}
			if c.static {
				machine.Network = &Network{}
			}
			from := c.url
			if c.file != "" {
				from = filepath.Join(t.TempDir(), "node.hcl")
				must.NoError(t, os.WriteFile(from, []byte(c.file), 0o600))
			}
			notices, err := machine.UseNodeConfig(from, profile)
			if c.refusal != "" {
				if err == nil || !strings.Contains(hints.Render(err), c.refusal) {
					t.Errorf("%v, want %q", err, c.refusal)
				}
				return
			}
			must.NoError(t, err)
			if got := strings.Join(notices, "\n"); !strings.Contains(got, c.notice) || c.notice == "" && got != "" {
				t.Errorf("the notices are %q, want %q", got, c.notice)
			}
			if got := machine.NodeConfig; got.URL != c.url || string(got.Content) != c.file {
				t.Errorf("the machine gets %+v", got)
			}
		})
	}
}
