package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/config"
)

func TestDeclaredAuditDevicesAreComparedWithTheStoredOnes(t *testing.T) {
	const (
		syslog = `audit "syslog" "syslog" { options { tag = "a" } }` + "\n"
		other  = `audit "syslog" "syslog" { options { tag = "b" } }` + "\n"
		socket = `audit "socket" "socket" { options { address = "old:9" } }`
		moved  = `audit "socket" "moved" { options { address = "new:9" } }`
	)
	cluster := responses{"sys/audit": `{"syslog/": {"type": "syslog", "options": {"tag": "a"}},
		"socket/": {"type": "socket", "options": {"address": "old:9"}}}`}
	for name, c := range map[string]struct {
		product, blocks, down, tolerate string
		denied                          bool
		want                            string
	}{
		"the same":                    {blocks: syslog + socket},
		"an option":                   {blocks: other + socket, want: "true the declared audit device syslog/ differs"},
		"a conflict is not tolerable": {blocks: other + socket, tolerate: "audit", want: "true the declared"},
		"Vault ignores the blocks":    {product: "vault", blocks: other},
		"a lost device":               {blocks: syslog, want: "false the node would remove the audit device socket/"},
		"a tolerated loss":            {blocks: syslog, tolerate: "audit"},
		"the old receiver is gone":    {blocks: syslog + moved, down: "old:9"},
		"the new receiver is down":    {blocks: syslog + moved, down: "new:9", want: "true the node cannot connect"},
		"a stored receiver is down":   {blocks: syslog + socket, down: "old:9", want: "false the node cannot connect"},
		"the devices are unknown":     {blocks: other + socket, down: "old:9", denied: true},
	} {
		t.Run(name, func(t *testing.T) {
			product := must.Get(server.Find(cmp.Or(c.product, "openbao")))
			node := Local(product, must.Get(config.Parse("server.hcl", []byte(c.blocks))))
			node.Tolerate = []string{c.tolerate}
			node.Connect = func(_ context.Context, _, address string) error {
				if address == c.down {
					return errors.New("refused")
				}
				return nil
			}
			read := cluster.read
			if c.denied {
				read = responses{}.read
			}
			found := must.Get(Read(t.Context(), read)).Obstacles(t.Context(), node)
			if len(found) != min(len(c.want), 1) {
				t.Fatalf("got %+v, want %q", found, c.want)
			}
			for _, o := range found {
				if !strings.HasPrefix(fmt.Sprint(o.Fatal, " ", o.Reason), c.want) {
					t.Errorf("got %+v, want %q", o, c.want)
				}
			}
		})
	}
}
