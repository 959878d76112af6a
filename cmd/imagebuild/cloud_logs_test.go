package main

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRootOfEachCloudShipsLogsAndShowsTheLimits(t *testing.T) {
	for cloud, answers := range soundAnswers {
		for _, c := range []struct {
			ui   bool
			logs *clusterdir.LogReceiver
			want []string
		}{
			{false, nil, []string{"egress = [] #", "end after 24h", "also ships it to a receiver", `# extra_config = "server { ui = true }"`}},
			{true, nil, []string{"extra_config = <<-EOT server { ui = true } EOT", "also ships it to a receiver"}},
			{false, &clusterdir.LogReceiver{Host: "10.3.0.8", Port: "19532"}, []string{`egress = ["10.3.0.8:19532"]`,
				`logs { receiver = "https://10.3.0.8:19532" ca = "file:/etc/ssl/certs/ca-certificates.crt" }`}},
			{false, &clusterdir.LogReceiver{Host: "logs.example.net", Port: "19532", HasPrivateCA: true}, []string{
				`egress = ["logs.example.net:19532"] #`, `ca = "file:/etc/ssl/logs-ca.pem"`,
				`file("../keys/logs-ca.pem") destination = "/etc/ssl/logs-ca.pem"`}},
		} {
			s := clusterdir.Settings{Cluster: "vault-prod", Hostname: "vault.example.net", Nodes: 3, Answers: answers, UI: c.ui, Logs: c.logs}
			draft := must.Get(cloudNamed(cloud).Draft(s))
			words := strings.Join(strings.Fields(string(draft.Files["main.tf"])+draft.Image.Build), " ")
			for _, want := range c.want {
				if !strings.Contains(words, want) {
					t.Errorf("%s: no %q in\n%s", cloud, want, words)
				}
			}
		}
	}
}
