package source

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/fetch/fetchtest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// nodeHCL is enough for a source, which does not parse it.
const nodeHCL = "cluster {\n  name = \"test\"\n}\n"

// machine is a root tree without any source, and a network without any host.
type machine struct {
	Sources
	t    *testing.T
	net  *fetchtest.Wire
	logs *bytes.Buffer
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	m := &machine{t: t, net: fetchtest.NewWire(), logs: &bytes.Buffer{}}
	m.Sources = Sources{
		Root: t.TempDir(), Credentials: t.TempDir(),
		MetadataEgress: []netip.Prefix{netip.MustParsePrefix("169.254.169.254/32"), netip.MustParsePrefix("fd00:ec2::254/128")},
		Fetcher:        fetch.Fetcher{Dial: m.net.Dial, Lookup: fetchtest.Lookup("config.example", "192.0.2.1")},
		Log:            slog.New(hints.NewTextHandler(m.logs, nil)),
	}
	m.put("proc/cmdline", "console=ttyS0 quiet\n")
	m.put("sys/firmware/efi/efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c", "\x06\x00\x00\x00\x00")
	return m
}

func (m *machine) put(path, content string) {
	m.t.Helper()
	path = filepath.Join(m.Root, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		m.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) dmi(fields ...string) {
	m.t.Helper()
	for i := 0; i < len(fields); i += 2 {
		m.put("sys/class/dmi/id/"+fields[i], fields[i+1]+"\n")
	}
}

func (m *machine) on(p string) {
	m.t.Helper()
	switch p {
	case "aws":
		m.dmi("sys_vendor", "Amazon EC2", "product_name", "m7i.large", "product_uuid", "ec2f0a5c-1111-2222-3333-444455556666")
	case "gcp":
		m.dmi("sys_vendor", "Google", "product_name", "Google Compute Engine")
	case "azure":
		m.dmi("sys_vendor", "Microsoft Corporation", "product_name", "Virtual Machine", "chassis_asset_tag", "7783-7084-3265-9085-8269-3286-77")
	}
}

// expect looks for node.hcl and for the error.
func (m *machine) expect(source, content, wantErr string) {
	m.t.Helper()
	d, err := m.Find(m.t.Context())
	switch {
	case wantErr == "" && err != nil, wantErr != "" && (err == nil || !strings.Contains(hints.Render(err), wantErr)):
		m.t.Errorf("got error %v, want one with %q", err, wantErr)
	case err == nil && (d.Source != source || string(d.Content) != content):
		m.t.Errorf("got %q from %s, want %q from %s", d.Content, d.Source, content, source)
	}
}

const metadataAddress = "169.254.169.254:80"

func status(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

// Each source alone, and the errors of broken ones.
func TestSources(t *testing.T) {
	b64 := base64.StdEncoding.EncodeToString([]byte(nodeHCL))
	cases := map[string]struct {
		prepare func(*machine)
		source  string
		wantErr string
		network bool // a connection is expected
	}{
		"nothing":          {wantErr: "node.hcl not found"},
		"no credentials":   {prepare: func(m *machine) { m.Credentials = "" }, wantErr: "node.hcl not found"},
		"credential":       {prepare: func(m *machine) { credentialDirectory(m, nodeHCL) }, source: "strongroom.node.hcl"},
		"credential first": {prepare: func(m *machine) { credentialDirectory(m, nodeHCL); m.on("aws"); m.net.Silent(metadataAddress) }, source: "strongroom.node.hcl"},
		"empty credential": {prepare: func(m *machine) { credentialDirectory(m, "\n"); onDisk(m, nodeHCL) }, wantErr: "credential strongroom.node.hcl is empty"},
		"huge credential": {prepare: func(m *machine) { credentialDirectory(m, strings.Repeat("#", 64<<10+1)) },
			wantErr: "strongroom.node.hcl: larger than 65536 bytes"},

		"aws":                   {prepare: func(m *machine) { aws(m, &cloudtest.AWSUserData{UserData: nodeHCL}); onDisk(m, "other") }, source: "aws-user-data", network: true},
		"aws without user data": {prepare: func(m *machine) { aws(m, &cloudtest.AWSUserData{}); onDisk(m, nodeHCL) }, source: node.ConfigPath, network: true},
		"aws turned off": {prepare: func(m *machine) {
			m.on("aws")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(status(403))
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath, network: true},
		"aws over IPv6": {prepare: func(m *machine) {
			m.on("aws")
			m.net.Hosts["[fd00:ec2::254]:80"] = fetchtest.Serve((&cloudtest.AWSUserData{UserData: nodeHCL}).ServeHTTP)
		}, source: "aws-user-data", network: true},
		"aws over IPv6 beside a hole": {prepare: func(m *machine) {
			m.on("aws")
			m.net.Swallowed(metadataAddress)
			m.net.Hosts["[fd00:ec2::254]:80"] = fetchtest.Serve((&cloudtest.AWSUserData{UserData: nodeHCL}).ServeHTTP)
		}, source: "aws-user-data", network: true},
		"aws not admitted": {prepare: func(m *machine) {
			aws(m, &cloudtest.AWSUserData{UserData: nodeHCL})
			m.MetadataEgress = nil
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath},
		"aws hangs":    {prepare: func(m *machine) { m.on("aws"); m.net.Silent(metadataAddress); onDisk(m, nodeHCL) }, wantErr: "cannot read node.hcl from the metadata service of aws", network: true},
		"aws swallows": {prepare: func(m *machine) { m.on("aws"); m.net.Swallowed(metadataAddress); onDisk(m, nodeHCL) }, wantErr: "no response within 5s", network: true},
		"aws refuses":  {prepare: func(m *machine) { m.on("aws"); onDisk(m, nodeHCL) }, wantErr: "connection refused", network: true},
		"aws drips":    {prepare: func(m *machine) { m.on("aws"); m.net.Hosts[metadataAddress] = fetchtest.Serve(fetchtest.Drips) }, wantErr: "incomplete response", network: true},
		"aws breaks": {prepare: func(m *machine) {
			m.on("aws")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(status(500))
			onDisk(m, nodeHCL)
		}, wantErr: "cannot get a session token: HTTP status 500", network: true},
		"aws redirects": {prepare: func(m *machine) { m.on("aws"); m.net.Hosts[metadataAddress] = fetchtest.Serve(fetchtest.Redirect) }, wantErr: "redirects are not followed", network: true},
		"aws huge":      {prepare: func(m *machine) { aws(m, &cloudtest.AWSUserData{UserData: strings.Repeat("#", 64<<10+1)}) }, wantErr: "larger than 65536 bytes", network: true},
		"aws cloud-config": {prepare: func(m *machine) {
			aws(m, &cloudtest.AWSUserData{UserData: "#cloud-config\nusers: []\n"})
			onDisk(m, nodeHCL)
		},
			wantErr: `aws-user-data is not a node.hcl: it is user data for cloud-init ("#cloud-config")`, network: true},

		"gcp": {prepare: func(m *machine) {
			m.on("gcp")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.GCPUserData(nodeHCL))
		}, source: "gcp-attribute-strongroom-node-hcl", network: true},
		"gcp without attribute": {prepare: func(m *machine) {
			m.on("gcp")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.GCPUserData(""))
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath, network: true},
		"gcp impostor": {prepare: func(m *machine) {
			m.on("gcp")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(status(404))
			onDisk(m, nodeHCL)
		}, wantErr: "is not the metadata service", network: true},
		"gcp hangs": {prepare: func(m *machine) { m.on("gcp"); m.net.Silent(metadataAddress); onDisk(m, nodeHCL) }, wantErr: "cannot read node.hcl from the metadata service of gcp", network: true},

		"azure": {prepare: func(m *machine) {
			m.on("azure")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.AzureUserData(b64))
		}, source: "azure-user-data", network: true},
		"azure without user data": {prepare: func(m *machine) {
			m.on("azure")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.AzureUserData(""))
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath, network: true},
		"azure not encoded": {prepare: func(m *machine) {
			m.on("azure")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.AzureUserData(nodeHCL))
		}, wantErr: "invalid base64", network: true},
		"azure twice encoded": {prepare: func(m *machine) {
			m.on("azure")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.AzureUserData(base64.StdEncoding.EncodeToString([]byte(b64))))
		}, wantErr: "it is base64\n  hint: encode it once less", network: true},
		"azure asleep": {prepare: func(m *machine) {
			m.on("azure")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(inTurn(status(410), status(429), cloudtest.AzureUserData(b64)))
		}, source: "azure-user-data", network: true},
		"azure hangs": {prepare: func(m *machine) { m.on("azure"); m.net.Silent(metadataAddress); onDisk(m, nodeHCL) }, wantErr: "cannot read node.hcl from the metadata service of azure", network: true},

		// Hyper-V outside of Azure, QEMU, a board: no metadata service is used, even if there is one.
		"hyper-v": {prepare: func(m *machine) {
			m.dmi("sys_vendor", "Microsoft Corporation", "product_name", "Virtual Machine", "chassis_asset_tag", "7783-7084")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.AzureUserData(b64))
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath},
		"qemu": {prepare: func(m *machine) {
			m.dmi("sys_vendor", "QEMU")
			m.net.Hosts[metadataAddress] = fetchtest.Serve((&cloudtest.AWSUserData{UserData: "x"}).ServeHTTP)
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath},
		"board": {prepare: func(m *machine) {
			m.dmi("sys_vendor", "Dell Inc.", "product_name", "PowerEdge R760")
			onDisk(m, nodeHCL)
		}, source: node.ConfigPath},

		"file of another": {prepare: func(m *machine) {
			onDisk(m, nodeHCL)
			must.NoError(m.t, os.Chown(filepath.Join(m.Root, node.ConfigPath), 12345, -1))
		}, wantErr: "owned by uid 12345, want root"},
		"file for all": {prepare: func(m *machine) {
			onDisk(m, nodeHCL)
			must.NoError(m.t, os.Chmod(filepath.Join(m.Root, node.ConfigPath), 0o622))
		}, wantErr: "writable by group or others (mode 0622)"},
		"link": {prepare: func(m *machine) {
			onDisk(m, nodeHCL)
			must.NoError(m.t, os.Rename(filepath.Join(m.Root, node.ConfigPath), filepath.Join(m.Root, "elsewhere")))
			must.NoError(m.t, os.Symlink(filepath.Join(m.Root, "elsewhere"), filepath.Join(m.Root, node.ConfigPath)))
		}, wantErr: "not a regular file"},
		"empty file":  {prepare: func(m *machine) { onDisk(m, " ") }, wantErr: "invalid /var/lib/hostcheck/node.hcl: empty file"},
		"gzip":        {prepare: func(m *machine) { onDisk(m, "\x1f\x8b\x08") }, wantErr: "compressed with gzip"},
		"script":      {prepare: func(m *machine) { onDisk(m, "#!/bin/sh\necho") }, wantErr: `it is a script ("#!/bin/sh")`},
		"MIME":        {prepare: func(m *machine) { onDisk(m, "Content-Type: multipart/mixed; boundary=x\n") }, wantErr: "a MIME message"},
		"ignition":    {prepare: func(m *machine) { onDisk(m, `{"ignition":{}}`) }, wantErr: "it is JSON"},
		"base64":      {prepare: func(m *machine) { onDisk(m, b64+"\n") }, wantErr: "it is base64"},
		"certificate": {prepare: func(m *machine) { onDisk(m, "-----BEGIN CERTIFICATE-----\n") }, wantErr: "it is PEM"},
		"page":        {prepare: func(m *machine) { onDisk(m, "<!DOCTYPE html>") }, wantErr: "an HTML page"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if strings.HasPrefix(name, "file of another") && os.Getuid() != 0 {
				t.Skip("SKIPPED: only root can give a file away")
			}
			synctest.Test(t, func(t *testing.T) {
				m, begin := newMachine(t), time.Now()
				if c.prepare != nil {
					c.prepare(m)
				}
				m.expect(c.source, nodeHCL, c.wantErr)
				if took := time.Since(begin); took > 30*time.Second {
					t.Errorf("took %v", took)
				}
				if network := m.net.Dials() > 0; network != c.network {
					t.Errorf("connected to the network: %t", network)
				}
			})
		})
	}
}

func credentialDirectory(m *machine, content string) {
	m.t.Helper()
	must.NoError(m.t, os.WriteFile(filepath.Join(m.Credentials, node.CredentialConfig), []byte(content), 0o400))
}

func onDisk(m *machine, content string) { m.put(node.ConfigPath, content) }

func aws(m *machine, a *cloudtest.AWSUserData) {
	m.on("aws")
	m.net.Hosts[metadataAddress] = fetchtest.Serve(a.ServeHTTP)
}

// inTurn passes each request to the next handler, and all further ones to the last.
func inTurn(list ...http.HandlerFunc) http.HandlerFunc {
	var mu sync.Mutex
	n := 0
	return func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		h := list[min(n, len(list)-1)]
		n++
		mu.Unlock()
		h(w, r)
	}
}

// An expired token is renewed once; a service that accepts none is an error.
func TestSourcesRenewToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, service := newMachine(t), &cloudtest.AWSUserData{UserData: nodeHCL, TTL: 1}
		aws(m, service)
		m.expect("aws-user-data", nodeHCL, "")
		if got, err := m.Machine(t.Context()); err != nil || got.Instance != "i-0123456789abcdef0" {
			t.Errorf("got %+v, %v", got, err)
		}
		if service.Tokens != 2 {
			t.Errorf("%d tokens, want 2", service.Tokens)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.on("aws")
		m.net.Hosts[metadataAddress] = fetchtest.Serve(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPut {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, "token")
		})
		m.expect("", "", "HTTP status 401")
	})
}

// No token, document or query is logged, however often a source is retried.
func TestSourcesLogNothingSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		m.on("aws")
		m.net.Hosts[metadataAddress] = fetchtest.Serve(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				fmt.Fprint(w, "hush-token")
				return
			}
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, "hush-body")
		})
		m.expect("", "", "HTTP status 503")
		if !strings.Contains(m.logs.String(), "cannot read node.hcl yet, retrying") || strings.Contains(m.logs.String(), "hush") {
			t.Errorf("log:\n%s", m.logs)
		}
	})
}

func TestMachine(t *testing.T) {
	const board = "4c4c4544-0042-3510-8051-b9c04f4d3132"
	cases := map[string]struct {
		prepare func(*machine)
		want    string
		wantErr string
	}{
		"aws": {prepare: func(m *machine) { aws(m, &cloudtest.AWSUserData{}) }, want: "aws i-0123456789abcdef0"},
		"gcp": {prepare: func(m *machine) {
			m.on("gcp")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.GCPUserData(""))
		}, want: "gcp 4520031799277581759"},
		"azure": {prepare: func(m *machine) {
			m.on("azure")
			m.net.Hosts[metadataAddress] = fetchtest.Serve(cloudtest.AzureUserData(""))
		}, want: "azure 02aab8a4-74ef-476e-8182-f6d2ba4166a6"},
		"aws turned off": {prepare: func(m *machine) { m.on("aws"); m.net.Hosts[metadataAddress] = fetchtest.Serve(status(403)) }, want: "firmware ec2f0a5c-1111-2222-3333-444455556666"},
		"aws hangs":      {prepare: func(m *machine) { m.on("aws"); m.net.Silent(metadataAddress) }, wantErr: "cannot read the instance id from the metadata service of aws"},
		"no name": {prepare: func(m *machine) { m.on("gcp"); m.net.Hosts[metadataAddress] = fetchtest.Serve(wrongName) },
			wantErr: `invalid id "../../etc/passwd"`},
		"board":         {prepare: func(m *machine) { m.dmi("sys_vendor", "Dell Inc.", "product_uuid", strings.ToUpper(board)) }, want: "firmware " + board},
		"zeros":         {prepare: func(m *machine) { m.dmi("product_uuid", "00000000-0000-0000-0000-000000000000") }},
		"ones":          {prepare: func(m *machine) { m.dmi("product_uuid", "ffffffff-ffff-ffff-ffff-ffffffffffff") }},
		"default":       {prepare: func(m *machine) { m.dmi("product_uuid", "03000200-0400-0500-0006-000700080009") }},
		"not settable":  {prepare: func(m *machine) { m.dmi("product_uuid", "Not Settable") }},
		"no tables":     {},
		"not permitted": {prepare: func(m *machine) { m.on("aws"); m.MetadataEgress = nil }, want: "firmware ec2f0a5c-1111-2222-3333-444455556666"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, begin := newMachine(t), time.Now()
				if c.prepare != nil {
					c.prepare(m)
				}
				got, err := m.Machine(t.Context())
				if first := append(got.Names(), "")[0]; first != c.want || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(hints.Render(err), c.wantErr) {
					t.Errorf("got %q, %v; want %q, %q", got, err, c.want, c.wantErr)
				}
				if took := time.Since(begin); took > 10*time.Second {
					t.Errorf("took %v", took)
				}
			})
		})
	}
}

func wrongName(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Metadata-Flavor", "Google")
	fmt.Fprint(w, "../../etc/passwd")
}

func TestSourceURL(t *testing.T) {
	const url = "https://config.example/node.hcl?token=hush"
	option := func(text string) string {
		return "ADDRESS=10.0.0.2\nOPTION_224=" + hex.EncodeToString([]byte(text)) + "\n"
	}
	lease := func(m *machine, index, content string) { m.put("run/systemd/netif/leases/"+index, content) }
	const shownURL = "https://config.example/node.hcl?…"
	cases := map[string]struct {
		prepare func(*machine)
		source  string
		wantErr string
	}{
		"by DHCP":                {prepare: func(m *machine) { lease(m, "2", option(url)) }, source: shownURL},
		"by DHCP, ended by NUL":  {prepare: func(m *machine) { lease(m, "2", option(url+"\x00")) }, source: shownURL},
		"by two DHCP servers":    {prepare: func(m *machine) { lease(m, "2", option(url)); lease(m, "3", option(url)) }, source: shownURL},
		"by one of two":          {prepare: func(m *machine) { lease(m, "2", "ADDRESS=10.0.0.2\n"); lease(m, "3", option(url)) }, source: shownURL},
		"DHCP servers disagree":  {prepare: func(m *machine) { lease(m, "2", option(url)); lease(m, "3", option(url+"2")) }, wantErr: "two interfaces have different URLs"},
		"lease half written":     {prepare: func(m *machine) { lease(m, ".#2abc", option(url)); onDisk(m, nodeHCL) }, source: node.ConfigPath},
		"lease without option":   {prepare: func(m *machine) { lease(m, "2", "ADDRESS=10.0.0.2\nOPTION_225=00\n"); onDisk(m, nodeHCL) }, source: node.ConfigPath},
		"lease of another form":  {prepare: func(m *machine) { lease(m, "2", "OPTION_224=\"https://\"\n"); onDisk(m, nodeHCL) }, wantErr: "cannot use the DHCP lease of interface 2: option 224 is not hexadecimal"},
		"DHCP sends bytes":       {prepare: func(m *machine) { lease(m, "2", option("\x01\x02hush")); onDisk(m, nodeHCL) }, wantErr: "contains characters that are invalid in a URL"},
		"DHCP sends http":        {prepare: func(m *machine) { lease(m, "2", option("http://config.example/")); onDisk(m, nodeHCL) }, wantErr: "DHCP option 224: invalid URL http://config.example/: the scheme is not https"},
		"by the kernel":          {prepare: func(m *machine) { cmdline(m, "strongroom.node="+url) }, source: shownURL},
		"the last of two":        {prepare: func(m *machine) { cmdline(m, `strongroom.node=x "strongroom.node=`+url+`"`) }, source: shownURL},
		"the kernel before DHCP": {prepare: func(m *machine) { cmdline(m, "strongroom.node="+url); lease(m, "2", option("https://evil.example/")) }, source: shownURL},
		"empty argument":         {prepare: func(m *machine) { cmdline(m, "strongroom.node="); onDisk(m, nodeHCL) }, source: node.ConfigPath},
		"similar arguments":      {prepare: func(m *machine) { cmdline(m, "xstrongroom.node="+url+" strongroom.nodes="+url); onDisk(m, nodeHCL) }, source: node.ConfigPath},
		"Secure Boot": {prepare: func(m *machine) {
			cmdline(m, "strongroom.node="+url)
			m.put("sys/firmware/efi/efivars/"+secureBootVariable, "\x06\x00\x00\x00\x01")
			onDisk(m, nodeHCL)
		}, wantErr: "kernel argument strongroom.node: not allowed with Secure Boot"},
		"Secure Boot, by DHCP": {prepare: func(m *machine) {
			lease(m, "2", option(url))
			m.put("sys/firmware/efi/efivars/"+secureBootVariable, "\x06\x00\x00\x00\x01")
		}, source: shownURL},
		"Secure Boot unknown": {prepare: func(m *machine) {
			cmdline(m, "strongroom.node="+url)
			must.NoError(m.t, os.Remove(filepath.Join(m.Root, "sys/firmware/efi/efivars", secureBootVariable)))
		}, wantErr: "cannot determine whether Secure Boot is on: no EFI variables found"},
		"Secure Boot garbled": {prepare: func(m *machine) {
			cmdline(m, "strongroom.node="+url)
			m.put("sys/firmware/efi/efivars/"+secureBootVariable, "\x06\x00\x00\x00\x02")
		}, wantErr: "invalid EFI variable SecureBoot"},
		"firmware without Secure Boot": {prepare: func(m *machine) {
			cmdline(m, "strongroom.node="+url)
			must.NoError(m.t, os.Rename(filepath.Join(m.Root, "sys/firmware/efi/efivars", secureBootVariable), filepath.Join(m.Root, "sys/firmware/efi/efivars/Lang-8be4df61")))
		}, source: shownURL},
		"no UEFI": {prepare: func(m *machine) {
			cmdline(m, "strongroom.node="+url)
			must.NoError(m.t, os.RemoveAll(filepath.Join(m.Root, "sys/firmware")))
		}, source: shownURL},
		"no CA file in the image": {prepare: func(m *machine) {
			lease(m, "2", option(url))
			must.NoError(m.t, os.Remove(filepath.Join(m.Root, reference.ConfigServerCAPath)))
			onDisk(m, nodeHCL)
		}, wantErr: "bake the image with node_config_ca"},
		"invalid CA file": {prepare: func(m *machine) {
			lease(m, "2", option(url))
			m.put(reference.ConfigServerCAPath, "-----BEGIN x")
			onDisk(m, nodeHCL)
		}, wantErr: "invalid " + reference.ConfigServerCAPath},
		"empty CA file": {prepare: func(m *machine) { lease(m, "2", option(url)); m.put(reference.ConfigServerCAPath, "# none\n\n") }, wantErr: "the image has no CA certificate for the server"},
		"another CA": {prepare: func(m *machine) {
			lease(m, "2", option(url))
			other, _, _ := certtest.SelfSigned(m.t, time.Now(), time.Now().Add(time.Hour), "config.example")
			m.put(reference.ConfigServerCAPath, string(other))
			onDisk(m, nodeHCL)
		}, wantErr: "untrusted server certificate"},
		"server hangs": {prepare: func(m *machine) { lease(m, "2", option(url)); m.net.Silent("192.0.2.1:443"); onDisk(m, nodeHCL) }, wantErr: "no response within 5s"},
		"empty document": {prepare: func(m *machine) { lease(m, "2", option("https://config.example/empty")); onDisk(m, nodeHCL) },
			wantErr: "https://config.example/empty is empty"},
		"a page": {prepare: func(m *machine) { lease(m, "2", option("https://config.example/page")); onDisk(m, nodeHCL) },
			wantErr: "https://config.example/page is not a node.hcl: it is an HTML page"},
		"missing": {prepare: func(m *machine) { lease(m, "2", option("https://config.example/missing")); onDisk(m, nodeHCL) },
			wantErr: "cannot read node.hcl from the URL in DHCP option 224: cannot fetch https://config.example/missing: HTTP status 404 Not Found"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newMachine(t)
				cert, key, _ := certtest.SelfSigned(t, time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "config.example")
				m.put(reference.ConfigServerCAPath, string(cert))
				m.net.HTTPS(t, "192.0.2.1:443", cert, key, func(w http.ResponseWriter, r *http.Request) {
					switch r.URL.RequestURI() {
					case "/node.hcl?token=hush":
						fmt.Fprint(w, nodeHCL)
					case "/empty":
					case "/page":
						fmt.Fprint(w, "<html>")
					default:
						w.WriteHeader(http.StatusNotFound)
					}
				})
				c.prepare(m)
				m.expect(c.source, nodeHCL, c.wantErr)
				if _, err := m.Find(t.Context()); strings.Contains(m.logs.String(), "hush") || err != nil && strings.Contains(hints.Render(err), "hush") {
					t.Errorf("the query was logged: %v\n%s", err, m.logs)
				}
			})
		})
	}
}

func cmdline(m *machine, arguments string) {
	m.put("proc/cmdline", "quiet "+arguments+" console=ttyS0\n")
}

// Leases that systemd-networkd of both distributions wrote when dnsmasq 2.90 sent the option to them.
func TestLeasesOfNetworkd(t *testing.T) {
	for _, version := range []string{"systemd-252", "systemd-257"} {
		content, err := os.ReadFile(filepath.Join("testdata/leases", version))
		if err != nil {
			t.Fatal(err)
		}
		if value, err := leaseValue(content); value != "https://config.example.net/node.hcl" || err != nil {
			t.Errorf("%s: got %q, %v", version, value, err)
		}
	}
}

func FuzzLease(f *testing.F) {
	for _, version := range []string{"systemd-252", "systemd-257"} {
		content, err := os.ReadFile(filepath.Join("testdata/leases", version))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(content)
	}
	f.Add([]byte("OPTION_224="))
	f.Add([]byte("OPTION_224=zz\nOPTION_224=68"))
	f.Fuzz(func(t *testing.T, lease []byte) {
		value, err := leaseValue(lease)
		if (value == "") != (err != nil) {
			t.Errorf("got %q and %v", value, err)
		}
		if strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r >= 0x7f }) {
			t.Errorf("%q may not be shown to people", value)
		}
	})
}

func FuzzCheckFormat(f *testing.F) {
	for _, s := range []string{nodeHCL, "#cloud-config", "\x1f\x8b", "{", "#!", strings.Repeat("QUJD", 20)} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		if err := checkFormat(Document{"x", content}); err != nil && len(hints.Render(err)) > 600 {
			t.Errorf("a message of %d bytes", len(hints.Render(err)))
		}
	})
}
