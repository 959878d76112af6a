package machines

import (
	"strings"
	"testing"
)

func TestLineForEgressKeepsTheEntriesAndAllowsTheDestination(t *testing.T) {
	for name, test := range map[string]struct{ stated, edit, rules string }{
		"empty":   {"egress = []", "^replace egress at ", `^\[idp.example.net:443\]$`},
		"entries": {`egress = ["db.example.net:5432"]`, "^replace egress at ", `^\[db.example.net:5432 idp.example.net:443\]$`},
		"absent":  {"", "^add this line to the firewall block at ", `^\[idp.example.net:443\]$`},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.edit(`(?m)^ *egress += \[\]`, test.stated)
			stated := s.open().Facts().Egress
			if len(stated) != 1 {
				t.Fatalf("got %+v", stated)
			}
			edit, text := stated[0].Allow([]string{"idp.example.net:443"})
			expect(t, edit, test.edit+".*"+inventoryFile)
			lines := strings.Split(s.read(inventoryFile), "\n")
			if test.stated == "" {
				text = lines[stated[0].Line-1] + "\n" + text
			}
			lines[stated[0].Line-1] = text
			s.write(inventoryFile, strings.Join(lines, "\n"))
			for _, m := range s.open().Written.Machines {
				expect(t, m.Config.Firewall.Rules, test.rules)
			}
		})
	}
}
