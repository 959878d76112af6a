package apiclient

import (
	"net/http"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The tests of operate/vaultclient show what each kind of client sends.
func TestOtherClientsKeepTheEnvironmentWhileOneIgnoresIt(t *testing.T) {
	t.Setenv("VAULT_MAX_RETRIES", "7")
	var making sync.WaitGroup
	for range 200 {
		making.Go(func() {
			own := must.Get(New("http://127.0.0.1:0", &http.Transport{})).MaxRetries()
			inherited := must.Get(FromEnvironment(nil)).MaxRetries()
			read := must.Get(ReadEnvironment()).MaxRetries
			if own != 0 || inherited != 7 || read != 7 {
				t.Errorf("got %d, %d and %d retries, want 0, 7 and 7", own, inherited, read)
			}
		})
	}
	making.Wait()
}
