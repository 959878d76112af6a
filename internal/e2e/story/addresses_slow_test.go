//go:build bake && slow

package story

import (
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// staticNetwork makes node.hcl set the addresses, as in a rack.
var staticNetwork = `network {
nameservers { addresses = ["` + network.Gateway.String() + `"] }
ethernet "main" {
match { name = "eth0" }
}
}`

// changeStaticAddresses follows docs/operate/machines.md#change-an-address.
func (l auditedLab) changeStaticAddresses() {
	const inventory = "try/" + containersFile
	const listDisks = "ls -d try/lab.state/try-*"
	disks := l.types(listDisks)
	move := func(oldAndNew ...string) {
		for i := 0; i < len(oldAndNew); i += 2 {
			l.edit(inventory, `"10\.0\.2\.`+oldAndNew[i]+"/", `"10.0.2.`+oldAndNew[i+1]+"/")
		}
	}

	for _, c := range []struct {
		name    string
		change  func()
		prints  string
		members string // the last parts of their addresses
	}{
		{"a network block", func() { l.edit(inventory, `auth "cert" \{\}`, "$0\n"+staticNetwork) }, "and restarted", "65 66 67"},
		{"one address and its name", func() {
			move("66", "76")
			l.edit(inventory, `machine "try-2"`, `machine "second"`)
		}, "Let second join at 10.0.2.76", "65 76 67"},
		{"all, after an interruption", func() {
			move("65", "85", "76", "86", "67", "87")
			l.killUpAt("[3/7] STOP THE SERVER")
		}, "RESTART ALL SERVERS", "85 86 87"},
		{"all, while they are off", func() {
			l.types("imagebuild lab kill try --yes")
			move("85", "95", "86", "96", "87", "97")
		}, "a seed for the new address", "95 96 97"},
	} {
		c.change()
		l.types("! imagebuild status try", "imagebuild up try")
		l.types(up, c.prints, "serves with 3 of 3 nodes")
		l.types(upToDate)
		l.writer.RequireAllKept(l.t)
		l.types(login + "for host in " + c.members + "; do vault operator raft list-peers | grep 10.0.2.$host:; done")
		if now := l.types(listDisks); now != disks {
			l.t.Fatalf("%s: the disks were %s", c.name, disks)
		}
	}
}

func (u *user) killUpAt(text string) {
	running := u.begins("alice", up)
	isThere := func() bool { return strings.Contains(running.Log.String(), text) }
	eventually.Every(time.Second, lookingTime, func() bool { return isThere() || !running.Running() })
	if !isThere() {
		u.t.Fatalf("up has not printed %q:\n%s", text, running.Log)
	}
	running.Stop(os.Kill)
}
