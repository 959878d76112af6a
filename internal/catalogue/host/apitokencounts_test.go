package host

import (
	"bytes"
	"testing"

	"github.com/strongroom/strongroom/internal/vault/leases"
)

func FuzzTokenCounts(f *testing.F) {
	f.Add([]byte("# TYPE a_token_count gauge\na_token_count{b=\"c d\"} 1e+05\na_expire_num_leases NaN\na_token_create_root -1\n"))
	f.Fuzz(func(t *testing.T, page []byte) {
		c, err := parseTokenCounts(bytes.NewReader(page), leases.Counters{})
		if err == nil && (c.leases < -1 || c.tokens < 0 || c.roots < 0 || c.created < 0) {
			t.Errorf("%+v", c)
		}
	})
}
