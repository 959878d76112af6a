package timekeeper

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
)

const maxReading = 1 << 10

// ServeHTTP serves [Endpoint].
func (c Clock) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	reading, err := c.Read()
	if err != nil {
		http.Error(w, hints.Render(err), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(reading) // The client asks again.
}

// Member is the agent of another node.
type Member struct {
	Address string // HOST:PORT
	Name    string // in its certificate
	CAs     *x509.CertPool
	Dialer  *net.Dialer
}

// Sample reads the member's clock, unless that is estimated. This node's clock may be wrong, so the member's certificate
// must be valid at the time that the member states.
func (m Member) Sample(ctx context.Context) (Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, Tolerance/2)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+m.Address+Endpoint, nil)
	if err != nil {
		return Sample{}, err
	}
	transport := &http.Transport{DialContext: m.Dialer.DialContext, DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // VerifyConnection checks all but the dates.
		VerifyConnection: func(c tls.ConnectionState) error {
			return certificates.VerifyAtAnyDate(c.PeerCertificates, m.CAs, m.Name)
		},
	}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return Sample{}, err
	}
	defer response.Body.Close()
	var reading Reading
	if err := json.NewDecoder(io.LimitReader(response.Body, maxReading)).Decode(&reading); err != nil {
		return Sample{}, fmt.Errorf("read the clock of %s: status %d: %w", m.Address, response.StatusCode, err)
	}
	if reading.Estimated || reading.Time.IsZero() {
		return Sample{}, fmt.Errorf("%s does not know the time", m.Address)
	}
	if err := certificates.VerifyAt(response.TLS.PeerCertificates, m.CAs, m.Name, reading.Time); err != nil {
		return Sample{}, err
	}
	return Sample{Own: time.Now(), Other: reading.Time}, nil
}
