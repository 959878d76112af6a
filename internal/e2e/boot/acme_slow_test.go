//go:build boot && slow

package boot

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"
	"github.com/miekg/dns"

	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var acmeBlock = fmt.Sprintf("tls {\n  issuer \"acme\" {\n    directory = \"https://host.lab:%d/v1/pki/acme/directory\"\n  }\n}\n", imagelab.TransitPort)

// allowACME lets the authority connect to port 80 of a node.
func allowACME(config string) string {
	return strings.Replace(config, "firewall {\n", fmt.Sprintf("firewall {\n  acme_servers = [%q]\n", network.Gateway), 1)
}

// awaitReason waits until the report of a node contains a text. A node without a certificate serves it over plain HTTP.
func awaitReason(t *testing.T, node *imagelab.Node, text string) {
	t.Helper()
	client := node.Client()
	client.Timeout = 10 * time.Second // Without TLS, no handshake ends a connection that was opened too early.
	defer client.CloseIdleConnections()
	await(t, node, "the reason", bootTimeout, func(ctx context.Context) error {
		request := must.Get(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+node.Address(node.Services.Telemetry)+"/report", nil))
		document, body, err := new(report.Poller).Fetch(client, request)
		if err == nil && !strings.Contains(string(body), text) {
			err = fmt.Errorf("the report does not contain %q: %s", text, document.Blocking())
		}
		return err
	})
}

// challengeAddress is where the authority on this host finds port 80 of the node.
const challengeAddress = "127.0.0.81"

// offerACME gives a Vault a PKI that speaks ACME, as docs/standalone/cluster.md#certificates-from-a-pki-engine has it.
func (s site) offerACME(t *testing.T, issuer *imagelab.Transit) {
	t.Helper()
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(s.authority.Key()))})
	must.NoError(t, issuer.Client.Sys().MountWithContext(t.Context(), "pki", &vault.MountInput{
		Type: "pki", Config: vault.MountConfigInput{MaxLeaseTTL: "720h", AllowedResponseHeaders: []string{"Replay-Nonce", "Location", "Link"}},
	}))
	write := func(path string, data map[string]any) {
		_, err := issuer.Client.Logical().WriteWithContext(t.Context(), path, data)
		must.NoError(t, err)
	}
	write("pki/config/ca", map[string]any{"pem_bundle": string(key) + string(s.authority.CA())})
	write("pki/config/cluster", map[string]any{"path": fmt.Sprintf("https://host.lab:%d/v1/pki", imagelab.TransitPort)})
	write("pki/roles/strongroom-node", map[string]any{"key_type": "ec", "allowed_domains": "lab", "allow_subdomains": true, "max_ttl": "600h"})
	write("pki/config/acme", map[string]any{
		"enabled": true, "default_directory_policy": "role:strongroom-node", "allow_role_ext_key_usage": true, "eab_policy": "not-required",
		"dns_resolver": s.forwardChallenges(t),
		// Vault 2 connects to a loopback address only if it is listed. Earlier releases ignore the key.
		"challenge_permitted_ip_ranges": []string{challengeAddress + "/32"},
	})
}

// forwardChallenges forwards port 80 of [challengeAddress] to the node. It returns the address of a DNS server that
// resolves the node's name accordingly.
func (s site) forwardChallenges(t *testing.T) string {
	forwarded, stop, err := s.segment.Forward(netip.AddrPortFrom(s.lease.Address, 80))
	must.NoError(t, err)
	t.Cleanup(stop)
	web := &http.Server{Handler: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: forwarded})}
	go web.Serve(must.Get(net.Listen("tcp", challengeAddress+":80")))
	t.Cleanup(func() { web.Close() })

	packets := must.Get(net.ListenPacket("udp", "127.0.0.1:0"))
	names := &dns.Server{PacketConn: packets, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		if question := query.Question[0]; question.Qtype == dns.TypeA && question.Name == s.lease.Host()+"." {
			header := dns.RR_Header{Name: question.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}
			reply.Answer = []dns.RR{&dns.A{Hdr: header, A: net.ParseIP(challengeAddress)}}
		}
		_ = w.WriteMsg(reply)
	})}
	go names.ActivateAndServe()
	t.Cleanup(func() { names.Shutdown() })
	return packets.LocalAddr().String()
}
