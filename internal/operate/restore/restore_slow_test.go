//go:build slow

package restore

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestRealOpenBao(t *testing.T) { restoresAfterRefusals(t, servertest.OpenBao) }

// Both transit keys have the same id, so only the seal can tell them apart.
func TestRealVaultRefusesAnotherKeyBeforeTheUpload(t *testing.T) {
	w := newWorld(t, servertest.Variable())
	archive := w.start(w.seal("unseal"), "").initialise().fill(12, 256<<10).backUp()
	target := w.start(w.seal("another"), "").initialise()
	r := target.restoring(t, archive).over(func(sent, _ int) error {
		if sent > 64<<10 {
			t.Error("the upload has begun")
		}
		return nil
	})
	r.pace = usualPace
	_, err := r.run(t.Context())
	fails(t, err, "nothing was restored", "the target's seal (transit) cannot decrypt the backup")
	target.write("sys/mounts/kv", map[string]any{"type": "kv"})
}

func TestRealVaultUploadDoesNotWaitForARequestThatItBlocks(t *testing.T) {
	w := newWorld(t, servertest.Variable())
	seal := w.seal("unseal")
	archive := w.start(seal, "").initialise().fill(12, 256<<10).backUp()
	r := w.start(seal, "").initialise().restoring(t, archive)
	var dials atomic.Int32
	r.Transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if dials.Add(1) == 2 { // for the check of the key
			<-t.Context().Done()
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	r.Print = func(line string) {
		if strings.Contains(line, "could not be checked") {
			t.Errorf("the upload has waited for the timeout of the check: %s", line)
		}
	}
	_, err := r.run(t.Context())
	must.NoError(t, err)
}

func TestRealVaultWithShamir(t *testing.T) {
	w := newWorld(t, servertest.Variable())
	source := w.start("", "").initialise().fill(12, 256<<10)
	archive := source.backUp()

	t.Run("the same keys do not seal the server", func(t *testing.T) {
		source.write("kv/canary", map[string]any{"value": "later"})
		r := source.restoring(t, archive)
		r.Overwrite = source.id
		result, err := r.run(t.Context())
		must.NoError(t, err)
		if value, err := source.canary(source.root); value != "archived" || result.Sealed {
			t.Errorf("the canary is %q, %v; %+v", value, err, result)
		}
	})
	t.Run("a new cluster seals itself", func(t *testing.T) {
		target := w.start("", "").initialise()
		result, err := target.restoring(t, archive).run(t.Context())
		if err != nil || !result.Sealed || result.ClusterID != source.id {
			t.Fatalf("%+v, %v", result, err)
		}
		_, err = target.restoring(t, archive).run(t.Context())
		fails(t, err, "is sealed", "if an earlier run has restored the backup")
	})
	t.Run("the key holders are awaited", func(t *testing.T) {
		target := w.start("", "").initialise()
		r := target.restoring(t, archive)
		r.Unseal = func(context.Context) error {
			target.stop()
			target.launch()
			target.write("sys/unseal", map[string]any{"key": source.key})
			return nil
		}
		result, err := r.run(t.Context())
		must.NoError(t, err)
		if value, err := target.canary(source.root); value != "archived" || result.Sealed || result.ClusterID != source.id {
			t.Errorf("the canary is %q, %v; %+v", value, err, result)
		}
	})
	t.Run("the read timeout is named", func(t *testing.T) {
		target := w.start("", `http_read_timeout = "1s"`).initialise()
		_, err := target.restoring(t, archive).over(slowly).run(t.Context())
		fails(t, err, "nothing was restored", "http_read_timeout")
	})
}

// Entries of about 700 bytes and of just over half a page waste most.
func TestRealVaultNeedsNoMoreRoomThanEstimated(t *testing.T) {
	for size, secrets := range map[int]int{550: 30000, 2000: 15000, 256 << 10: 200} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			w := newWorld(t, servertest.Variable())
			source := w.start("", "").initialise().fill(secrets, size)
			r := source.restoring(t, source.backUp())
			r.Overwrite = source.id
			result, err := r.run(t.Context())
			must.NoError(t, err)
			database, err := os.Stat(filepath.Join(source.dir, "vault.db"))
			must.NoError(t, err)
			t.Logf("%s unpacked, a database of %s, estimated %s", Size(result.Unpacked), Size(database.Size()), Size(result.Room-result.Unpacked))
			if result.Unpacked+database.Size() > result.Room {
				t.Error("the estimate is too low")
			}
		})
	}
}
