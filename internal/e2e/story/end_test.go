//go:build bake

package story

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/accounttest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// end destroys the cluster, has an ordinary account bring it back from the shared folder, and then deletes the backups too.
func (k *task) end() {
	places := []string{"prod/backups/"}
	if k.company != nil {
		places = append(places, k.company.path("store"))
	}
	backups := "find " + strings.Join(places, " ") + " -name '*.snap.age'"

	// The application goes on, so that the last answers precede the end of the servers only just.
	logged := k.writer.mark()
	k.writer.RequireAllKept(k.t)
	k.alice.keys = "prod\n"
	k.alice.follows("imagebuild destroy prod\n", "The cluster prod is destroyed.")
	beforeRestore := k.types(backups, places...)
	k.types("! "+upProd, "its backups were kept")
	k.writer.requireInLog(k.user, logged)
	k.searchDamagedLog()

	k.asOrdinaryAccount(func() {
		k.restore("prod/backups")
		k.writer.ForgetUnsaved(k.t)
		k.requireKeptData()
		k.requireAllControls()
		k.types("imagebuild lab cut prod --yes prod-3; imagebuild lab heal prod --yes; imagebuild lab poweroff prod --yes prod-3")
		k.complete()
		k.types("imagebuild destroy prod --yes --cluster prod")
	})

	k.alice.keys = "prod\n"
	k.alice.follows("--delete-backups", "from before a restore") // Those backups stay.
	for left := range strings.Lines(k.types(backups)) {
		if !strings.Contains(beforeRestore, left) {
			k.t.Errorf("this backup of the restored cluster is left: %s", left)
		}
	}
	k.types("imagebuild up prod --dry-run || echo exit status $?", "prod-1", "exit status 2") // It would start an empty cluster.
}

// restore makes the real cluster from a backup, with as many shares as its seal needs.
func (p *team) restore(backup string) {
	restore := upProd + " --restore " + backup
	_, err := p.run(restore + " --replace-machine prod-1,prod-2,prod-3")
	if err == nil {
		return
	}
	if !asksForHolders(err) {
		p.t.Fatal(err)
	}
	p.types(asHolder("bob") + "imagebuild unseal prod --yes --node prod-1")
	p.types(restore + " || test $? = 3")
	p.complete()
}

// The account exists only for its own commands. It gets a control group, as it would from its service manager.
const (
	addAccount = `mkdir -p etc
		{ cat /etc/passwd; echo "strongroom-lab:x:61234:61234::$HOME:/bin/sh"; } >etc/passwd
		echo strongroom-lab:1000000:65536 | tee etc/subuid >etc/subgid
		ln -s "$(mktemp -d "$(findmnt -nf -t cgroup2 -o TARGET)$(sed -n s/^0:://p /proc/self/cgroup)/account-XXXXXX")" cgroup
		find . -path ./shared/backups -prune -o -exec chown -h 61234:61234 {} +
		chown -R 61234:61234 cgroup/ "$1"`
	useAccount = `mount -t overlay -o ro,lowerdir=etc:/etc none /etc
		echo $$ >cgroup/cgroup.procs
		exec setpriv --reuid 61234 --regid 61234 --groups %d env -u STRONGROOM_CACHE "$@"`
)

// asOrdinaryAccount hands over everything but the shared folder, which the account can use only as a member of its group.
// The lab must not exist before and after the work.
func (p *team) asOrdinaryAccount(work func()) {
	p.types(`set -- "` + p.disks + `"; ` + addAccount)
	ofRoot := p.wrapper
	p.wrapper = nstest.CommandLine(nstest.Mount, "sh", "-ec", fmt.Sprintf(useAccount, accounttest.Group), "sh")
	defer func() {
		p.wrapper = ofRoot
		p.types("imagebuild lab kill prod --yes; chown -R 0 prod/ .config shared/prod.git")
		group := must.Get(os.Readlink(p.home + "/cgroup"))
		eventually.Succeeds(p.t, "the lab has left neither a process nor a control group", time.Minute, func() error { return os.Remove(group) })
	}()
	work()
}
