package telemetry_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node/expiry"
)

func someDates() []expiry.Entry {
	ca := expiry.Entry{Kind: expiry.CA, Name: "tls.ca"}.Until(time.Time{}, time.Unix(1000, 0))
	return expiry.Evaluate([]expiry.Entry{
		ca, ca,
		{Kind: expiry.CA, Name: "tls.ca/0a1b2c3d", Spare: true},
		{Kind: expiry.Token, Name: "seal.token", Unknown: "no answer"},
		{Kind: expiry.Token, Name: "agent.token"},
	}, time.Now())
}

func someShares() ([]keyshares.Envelope, error) {
	share := keyshares.Envelope{What: "share alice", Kind: keyshares.UnsealKey}
	return []keyshares.Envelope{share, share}, errors.New("another file is damaged")
}

func TestDatesAndSharesAreExported(t *testing.T) {
	var got string
	for line := range strings.Lines(get(everything().Handler(says(anActive), nil, quiet), "GET", "/metrics").Body.String()) {
		if strings.HasPrefix(line, "hostcheck_expiry_") || strings.HasPrefix(line, "hostcheck_shares_") {
			got += line
		}
	}
	const want = `hostcheck_expiry_timestamp_seconds{kind="ca",name="tls.ca",state="expired"} 1000
hostcheck_expiry_timestamp_seconds{kind="token",name="agent.token",state="ok"} +Inf
hostcheck_expiry_timestamp_seconds{kind="token",name="seal.token",state="unknown"} NaN
hostcheck_shares_outstanding{kind="unreadable",owner="unknown"} 1
hostcheck_shares_outstanding{kind="unseal",owner="alice"} 2
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}
