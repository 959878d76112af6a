package restore

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// memoryGoal is the most that the command may allocate, in MiB. The pages of the program's file do not count, because the
// kernel decides how many of them it maps at once.
const memoryGoal = 14

// BenchmarkRestore restores 256 MB into new servers, by turns with imagebuild and with age and Vault's own command. Each time ends when the server returns
// a restored secret, since Vault's command ends before the server has applied the snapshot. The secrets are large, which the server applies fastest, so
// that the client's share of the time is as large as it can be.
func BenchmarkRestore(b *testing.B) {
	w := newWorld(b, servertest.Vault)
	if out, err := exec.Command("go", "build", "-o", w.dir, "github.com/strongroom/strongroom/cmd/imagebuild", "filippo.io/age/cmd/age").CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	seal := w.seal("unseal")
	const secret = 256 << 10
	source := w.start(seal, "").initialise().fill(256_000_000/secret+1, secret)
	archive := source.backUp()
	source.stop()

	// measure returns the time until the command has ended, the time until the secret is back, and the command's peak memory in KiB.
	measure := func(argv ...string) (ended, took time.Duration, peak int) {
		target := w.start(seal, `http_read_timeout = "2h"`).initialise()
		cmd := exec.Command(argv[0], argv[1:]...)
		cmd.Dir, cmd.Stderr = w.dir, os.Stderr
		cmd.Env = []string{"HOME=" + w.dir, "VAULT_ADDR=https://" + target.host, "VAULT_TOKEN=" + target.root, "VAULT_CACERT=ca.pem", "VAULT_TLS_SERVER_NAME=" + clusterName}
		took = benchtest.Time(func() {
			ended = benchtest.Time(func() { peak = runWatchingMemory(b, cmd) })
			var value string
			var err error
			restored := eventually.Every(10*time.Millisecond, 10*time.Minute, func() bool {
				value, err = target.canary(source.root)
				return value == "archived"
			})
			if !restored {
				b.Fatalf("the canary is %q: %v", value, err)
			}
		})
		target.stop()
		must.NoError(b, os.RemoveAll(target.dir))
		return ended, took, peak
	}
	var ours, peer, peerEnded []time.Duration
	memory := 0
	for b.Loop() {
		_, took, peak := measure(filepath.Join(w.dir, "imagebuild"), "snapshot", "restore", archive, "--yes", "--identity", "key.txt")
		ours, memory = append(ours, took), max(memory, peak)
		ended, took, _ := measure("/bin/sh", "-c", `./age -d -i key.txt "$1" | "$2" operator raft snapshot restore -force /dev/stdin`, "sh", archive, w.program)
		peer, peerEnded = append(peer, took), append(peerEnded, ended)
	}
	b.Logf("imagebuild %v; the pipe %v, of which its commands ran for %v", ours, peer, peerEnded)
	if memory > memoryGoal<<10 {
		b.Errorf("the command has allocated %d KiB, want at most %d MiB", memory, memoryGoal)
	}
	benchtest.Report(b, benchtest.Row{
		What: fmt.Sprintf("restore of 256 MB, until a secret is read (%d MiB of memory)", (memory+1023)>>10), Took: benchtest.Median(ours),
		Peer: "age -d piped into vault operator raft snapshot restore", PeerTook: benchtest.Median(peer), Goal: 1.1,
	})
}

var anonymousMemory = regexp.MustCompile(`RssAnon:\s*([0-9]+) kB`)

// runWatchingMemory returns the most anonymous memory that it has seen a command use, in KiB.
func runWatchingMemory(b *testing.B, cmd *exec.Cmd) (peak int) {
	must.NoError(b, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case err := <-ended:
			must.NoError(b, err)
			return peak
		case <-time.After(50 * time.Millisecond):
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // it may have ended
			if found := anonymousMemory.FindSubmatch(status); found != nil {
				peak = max(peak, must.Get(strconv.Atoi(string(found[1]))))
			}
		}
	}
}
