package writertest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// serviceLimit is how long a test waits for a cluster that should serve.
const serviceLimit = 6 * time.Minute

// RequireWrites waits until three further writes of each application are acknowledged.
func (w *Writer) RequireWrites(t testing.TB) {
	t.Helper()
	for application, before := range w.countSuccesses() {
		eventually.True(t, "further writes are acknowledged", serviceLimit, func() bool {
			return w.countSuccesses()[application] >= before+3
		})
	}
}

// RequireAllKept requires that the cluster accepts further writes, and lists all. It reads those that it has not read before.
func (w *Writer) RequireAllKept(t testing.TB) {
	t.Helper()
	w.RequireWrites(t)
	w.requireKept(t)
}

// Finish stops the applications, and reads every acknowledged write once more.
func (w *Writer) Finish(t testing.TB) {
	t.Helper()
	w.Stop()
	w.read = 0
	w.requireKept(t)
}

func (w *Writer) requireKept(t testing.TB) {
	t.Helper()
	all := w.Written()
	if len(all) == 0 {
		t.Fatal("no write was acknowledged")
	}
	if lost := w.Absent(t, all); len(lost) > 0 {
		t.Fatalf("these acknowledged writes are lost: %v", lost)
	}
	unread := all[w.read:]
	w.insist(t, "read the secrets", func(client *api.Client) error {
		for _, name := range all[w.read:] {
			secret, err := client.KVv2(Engine).Get(t.Context(), Folder+"/"+name)
			if err != nil {
				return err
			}
			if secret.Data["name"] != name {
				t.Fatalf("the acknowledged write %s reads as %v", name, secret.Data)
			}
			w.read++
		}
		return nil
	})
	t.Logf("the cluster lists all %d acknowledged writes, and has returned %d of them", len(all), len(unread))
}

// Absent returns those of some names that the cluster does not list.
func (w *Writer) Absent(t testing.TB, names []string) []string {
	t.Helper()
	var keys []any
	w.insist(t, "list the secrets", func(client *api.Client) error {
		list, err := client.Logical().ListWithContext(t.Context(), Engine+"/metadata/"+Folder)
		if err != nil {
			return err
		}
		if list == nil {
			return errors.New("there are none")
		}
		keys, _ = list.Data["keys"].([]any)
		return nil
	})
	isListed := map[any]bool{}
	for _, name := range keys {
		isListed[name] = true
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return isListed[name] })
}

// ForgetUnsaved is for a return to earlier data. That may lose one run of writes, which began after the last reading.
func (w *Writer) ForgetUnsaved(t testing.TB) {
	t.Helper()
	w.RequireWrites(t)
	recent := w.Written()[w.read:]
	lost := w.Absent(t, recent)
	if len(lost) == 0 {
		return
	}
	first := slices.Index(recent, lost[0])
	end := first + len(lost)
	if end == len(recent) || !slices.Equal(recent[first:end], lost) {
		t.Fatalf("these acknowledged writes are lost, and some came after the return: %v", lost)
	}
	t.Logf("%d writes were newer than the data to which the cluster has returned", len(lost))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acknowledged = slices.Delete(w.acknowledged, w.read+first, w.read+end)
}

// insist repeats some requests with new clients, until they succeed.
func (w *Writer) insist(t testing.TB, what string, requests func(*api.Client) error) {
	t.Helper()
	eventually.Succeeds(t, what, serviceLimit, func() error {
		client := w.options.Connect()
		defer disconnect(client)
		return requests(client)
	})
}
