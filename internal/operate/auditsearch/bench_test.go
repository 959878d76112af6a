//go:build slow && linux

package auditsearch

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// benchEntry has the members and the size of Vault's entries about a read of a secret.
const benchEntry = `{"auth":{"accessor":"hmac-sha256:%064[1]x","client_token":"hmac-sha256:%064[1]x","display_name":"userpass-user%[2]d",` +
	`"entity_id":"%036[2]d","metadata":{"username":"user%[2]d"},"policies":["default","team"],"policy_results":{"allowed":true,` +
	`"granting_policies":[{"type":""},{"name":"team","namespace_id":"root","type":"acl"}]},"token_policies":["default","team"],` +
	`"token_issue_time":"2027-01-31T08:00:00Z","token_ttl":86400,"token_type":"service"},"request":{"client_id":"%036[2]d",` +
	`"client_token":"hmac-sha256:%064[1]x","client_token_accessor":"hmac-sha256:%064[1]x","headers":{"user-agent":["Go-http-client/2.0"]},` +
	`"id":"%036[3]x","mount_class":"secret","mount_point":"secret/","mount_running_version":"v0.26.2+builtin","mount_type":"kv",` +
	`"namespace":{"id":"root"},"operation":"read","path":"secret/data/team%[4]d/db","remote_address":"10.0.5.%[2]d","remote_port":50768},` +
	`%[5]s"time":"%[6]s","type":"%[7]s"}` + "\n"

const benchResponse = `"response":{"data":{"data":{"password":"hmac-sha256:%064x"},"metadata":{"created_time":"hmac-sha256:%064x",` +
	`"custom_metadata":null,"deletion_time":"hmac-sha256:%064x","destroyed":false,"version":1}},"mount_accessor":"kv_62da2c55",` +
	`"mount_class":"secret","mount_point":"secret/","mount_running_plugin_version":"v0.26.2+builtin","mount_type":"kv"},`

// writeTrail fills a folder with the pieces of three nodes that serve at the same time, and writes their key into it.
func writeTrail(b *testing.B, folder string, size int64) {
	identity := must.Get(agekey.Generate())
	must.NoError(b, os.WriteFile(filepath.Join(folder, "key"), []byte(identity.String()), 0o600))
	store := audittrail.In(snapshot.File{Directory: folder}, "prod")
	const nodes = 3
	errs := make(chan error)
	for n := range nodes {
		_, key, _ := ed25519.GenerateKey(nil)
		w := audittrail.Writer{Key: key, Cluster: "prod", Node: fmt.Sprint("prod-", n+1), Recipients: []age.Recipient{identity.Recipient()}}
		go func() { errs <- writeStream(b, store, w, uint8(n), size/nodes) }()
	}
	for range nodes {
		if err := <-errs; err != nil {
			b.Error(err)
		}
	}
}

func writeStream(b *testing.B, store audittrail.Store, w audittrail.Writer, seed uint8, size int64) error {
	source := rand.NewChaCha8([32]byte{seed})
	random := rand.New(source)
	hashes := make([][32]byte, 5000)
	for i := range hashes {
		source.Read(hashes[i][:])
	}
	at := noon
	var log []byte
	for size > 0 {
		for len(log) < audittrail.FullSize {
			var id [18]byte
			source.Read(id[:])
			user := random.IntN(250)
			secret := random.IntN(1000)
			response := fmt.Sprintf(benchResponse, hashes[1000+secret][:], hashes[2000+secret][:], hashes[3000][:])
			for _, e := range [][2]string{{"request", ""}, {"response", response}} {
				at = at.Add(time.Duration(random.IntN(1e7)))
				log = fmt.Appendf(log, benchEntry, hashes[user][:], user, id[:], secret, e[1], at.Format(time.RFC3339Nano), e[0])
			}
		}
		sealed, err := w.Seal(io.NewSectionReader(bytes.NewReader(log), 0, int64(len(log))), at)
		if err != nil {
			return err
		}
		if err := store.Put(b.Context(), sealed.Piece, sealed.Content); err != nil {
			return err
		}
		w.Head = sealed.Piece
		log = slices.Delete(log, 0, int(sealed.Size))
		size -= sealed.Size
	}
	return nil
}

// measured is a run of a shell's command.
type measured struct {
	took  time.Duration
	lines int64
	peak  int64 // bytes of its largest process
}

// measure leaves the counting to wc and GNU time. A child of this large process would inherit its peak.
func measure(b *testing.B, folder, command string) (m measured) {
	shell := exec.Command("time", "-f", "%M", "-o", "peak", "bash", "-o", "pipefail", "-c", command+" | wc -l")
	shell.Dir = folder
	shell.Stderr = os.Stderr
	var count []byte
	m.took = benchtest.Time(func() { count = must.Get(shell.Output()) })
	number := func(text []byte) int64 { return must.Get(strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)) }
	m.lines = number(count)
	m.peak = number(must.Get(os.ReadFile(filepath.Join(folder, "peak")))) << 10
	return m
}

// BenchmarkAuditSearch searches 10 GB of entries, or 1 GB with -short. To keep it to minutes, the pipeline reads every
// tenth piece, and its time is scaled: it starts anew for each piece, and keeps nothing between entries.
func BenchmarkAuditSearch(b *testing.B) {
	gigabytes := int64(10)
	if testing.Short() {
		gigabytes = 1
	}
	audit := tooltest.Program(b, "imagebuild") + " audit . --identity key "
	folder := b.TempDir()
	writeTrail(b, folder, gigabytes*1e9)
	pieces := must.Get(filepath.Glob(filepath.Join(folder, "audit/prod/*/*.age")))
	var sample []string
	for tenth := range slices.Chunk(pieces, 10) {
		sample = append(sample, tenth[0])
	}
	scale := float64(len(pieces)) / float64(len(sample))
	decrypt := "for piece in " + strings.Join(sample, " ") + "; do age -d -i key $piece; done | zstd -d | "

	var peak int64
	for _, q := range []struct{ what, flags, jq string }{
		{"one secret", "--path secret/team7/db", `-r 'select(.request.path == "secret/data/team7/db" and .type == "response") | [.time, .auth.display_name] | @tsv'`},
		{"all reads as a table", "--operation read", `-r 'select(.request.operation == "read" and .type == "response") | [.time, .auth.display_name, .request.path] | @tsv'`},
		{"all reads as JSON", "--operation read --format json", `-c 'select(.request.operation == "read")'`},
	} {
		own := measure(b, folder, audit+q.flags)
		peer := measure(b, folder, decrypt+"jq "+q.jq)
		if ratio := float64(own.lines) / (scale * float64(peer.lines)); ratio < 0.6 || ratio > 1.6 {
			b.Fatalf("%s: %d lines, and %d from a tenth of the pieces", q.what, own.lines, peer.lines)
		}
		peak = max(peak, own.peak)
		benchtest.Report(b, benchtest.Row{What: fmt.Sprintf("search %d GB of audit log for %s", gigabytes, q.what), Took: own.took,
			Peer: "age, zstd and jq, scaled from a tenth", PeerTook: time.Duration(scale * float64(peer.took)), Goal: 0.5})
	}
	many := measure(b, folder, "GOMAXPROCS=64 "+audit+"--format json --until "+noon.Add(15*time.Minute).Format(time.RFC3339))
	benchtest.Report(b, benchtest.Row{What: "peak memory of those searches, also with 64 threads", Bytes: max(peak, many.peak),
		Peer: "128 MiB", PeerBytes: 128 << 20, Goal: 1})
}
