package configsig_test

import (
	"crypto/tls"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestRenewedCASignsUnlessItIsRevoked(t *testing.T) {
	now := time.Now()
	expired := must.Get(pki.New("operators", now.AddDate(-1, 0, 0)))
	ca := must.Get(expired.CA())
	renewed := must.Get(ca.Renewed(now.AddDate(1, 0, 0)))
	pair := must.Get(renewed.Issue(pki.Person{Name: "alice", Role: operator.Admin}, now, time.Hour))
	admin := must.Get(tls.X509KeyPair(pair.Certificate, pair.Key))
	admin.Certificate = append(admin.Certificate, renewed.Certificate.Raw)
	voucher := must.Get(configsig.Sign(admin, configsig.Sent, "digest"))

	must.NoError(t, voucher.Verify(configsig.Sent, "digest", expired.Certificate, nil))
	if voucher.Verify(configsig.Sent, "digest", expired.Certificate, []string{ca.Certificate.SerialNumber.Text(16)}) == nil {
		t.Error("the renewal of a revoked CA is accepted")
	}
}
