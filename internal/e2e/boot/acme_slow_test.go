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
	"os"
	"path/filepath"
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"
	"github.com/miekg/dns"

	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// TestBootACME boots a node without a certificate. It orders one from the PKI of another Vault, which connects to its port 80 meanwhile. That Vault is away
// at first, as after a power cut: the node reports why it is down, and comes up without a reboot. It has a load balancer's address, too.
func TestBootACME(t *testing.T) {
	t.Parallel()
	image, _ := finished(t)
	segment, err := network.New(testLog())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { segment.Close() })
	lease, err := segment.Lease(qemu.DefaultName, imagelab.PortAPI)
	if err != nil {
		t.Fatal(err)
	}
	authority := newAuthority(t)
	comeBack := orderFrom(t, authority, segment, lease)

	identity := imagelab.IdentityOf(lease, imagelab.Services{}, fmt.Sprintf("tls {\n  issuer \"acme\" {\n    directory = \"https://host.lab:%d/v1/pki/acme/directory\"\n  }\n}\n", imagelab.TransitPort))
	config := "virtual_ips = [\"192.0.2.10\"]\n" + strings.Replace(identity.Config(), "firewall {\n", fmt.Sprintf("firewall {\n  acme_servers = [%q]\n", network.Gateway), 1)
	booted := startAs(t, authority, qemu.Config{
		Name: qemu.DefaultName, Network: segment, Disk: newDisk(t, filepath.Join(image, "disk.raw")), UUID: qemu.NewUUID(),
		Credentials: []qemu.Credential{
			{Name: node.CredentialConfig, Value: reference.NewSecret([]byte(config))},
			{Name: node.CredentialCA, Value: reference.NewSecret(authority.CA())},
		},
	})
	booted.Trust().ServerName = lease.Host() // its certificate is not for the forwarded ports
	awaitShown(t, booted, bootTimeout, "cannot get a certificate for", "Failed to start hostcheck-conf")
	awaitReason(t, booted, "cannot get a certificate for")
	comeBack()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	if err := booted.Poll(ctx, pollInterval, func(ctx context.Context) error {
		_, err := booted.Page(ctx, "/livez")
		return err
	}); err != nil {
		t.Fatal(booted.WithConsole(fmt.Errorf("the gate stays closed although the issuer is back: %w", err)))
	}
	requirePass(t, verdictOf(t, booted))
	powerOff(t, booted)
	requireUndisturbed(t, booted, "vault")
}

// awaitReason waits until the report of a node contains a text. A node without a certificate serves it over plain HTTP.
func awaitReason(t *testing.T, n *imagelab.Node, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	if err := n.Poll(ctx, pollInterval, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Address(n.Services.Telemetry)+"/report", nil)
		if err != nil {
			return err
		}
		client := n.Client()
		client.Timeout = requestTimeout // Without TLS, no handshake ends a connection that was opened too early.
		defer client.CloseIdleConnections()
		document, body, err := new(report.Poller).Fetch(client, request)
		if err == nil && !strings.Contains(string(body), text) {
			err = fmt.Errorf("the report does not contain %q: %s", text, document.Blocking())
		}
		return err
	}); err != nil {
		t.Fatal(n.WithConsole(err))
	}
}

// orderFrom sets up a Vault whose PKI speaks ACME, as docs/standalone/cluster.md#certificates-from-a-pki-engine has it, and leads it to the node. The function that it returns makes that Vault
// reachable at host.lab.
func orderFrom(t *testing.T, authority *imagelab.Authority, segment *network.Network, lease *network.Lease) (expose func()) {
	t.Helper()
	server, err := imagelab.StartTransit(t.Context(), t.TempDir(), os.Getenv("VAULT_BINARY"), authority)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })

	// The authority asks for the node's address, and connects to port 80 there.
	const address = "127.0.0.80"
	forwarded, stop, err := segment.Forward(netip.AddrPortFrom(lease.Address, 80))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	listener, err := net.Listen("tcp", address+":80")
	if err != nil {
		t.Fatal(err)
	}
	web := &http.Server{Handler: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: forwarded})}
	go web.Serve(listener)
	t.Cleanup(func() { web.Close() })
	packets, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	names := &dns.Server{PacketConn: packets, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		if question := query.Question[0]; question.Qtype == dns.TypeA && question.Name == lease.Host()+"." {
			reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: question.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.ParseIP(address)}}
		}
		_ = w.WriteMsg(reply)
	})}
	go names.ActivateAndServe()
	t.Cleanup(func() { names.Shutdown() })

	key, err := x509.MarshalPKCS8PrivateKey(authority.Key())
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Client.Sys().MountWithContext(t.Context(), "pki", &vault.MountInput{
		Type: "pki", Config: vault.MountConfigInput{MaxLeaseTTL: "720h", AllowedResponseHeaders: []string{"Replay-Nonce", "Location", "Link"}},
	}); err != nil {
		t.Fatal(err)
	}
	for _, write := range []struct {
		path string
		data map[string]any
	}{
		{"pki/config/ca", map[string]any{"pem_bundle": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})) + string(authority.CA())}},
		{"pki/config/cluster", map[string]any{"path": fmt.Sprintf("https://host.lab:%d/v1/pki", imagelab.TransitPort)}},
		{"pki/roles/strongroom-node", map[string]any{"key_type": "ec", "allowed_domains": "lab", "allow_subdomains": true, "max_ttl": "600h"}},
		{"pki/config/acme", map[string]any{
			"enabled": true, "default_directory_policy": "role:strongroom-node", "allow_role_ext_key_usage": true, "eab_policy": "not-required",
			"dns_resolver": packets.LocalAddr().String(),
			// Vault 2 connects to a loopback address only if it is listed. Earlier releases ignore the key.
			"challenge_permitted_ip_ranges": []string{address + "/32"},
		}},
	} {
		if _, err := server.Client.Logical().WriteWithContext(t.Context(), write.path, write.data); err != nil {
			t.Fatal(err)
		}
	}
	return func() {
		if err := segment.Expose(imagelab.TransitPort, server.Address); err != nil {
			t.Fatal(err)
		}
	}
}
