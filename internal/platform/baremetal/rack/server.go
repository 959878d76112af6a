package rack

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io/fs"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/baremetal/pxe"
)

// server serves the assets: the boot files, which are not secret, by HTTP and TFTP, and the installers by HTTPS.
type server struct {
	*installAssets
	rack    *Rack
	host    string // in the URLs of the boot files
	files   http.Handler
	closers []func() error
	said    sync.Map

	mu      sync.Mutex
	windows []*installWindow
	heard   time.Time // when an installer has last made progress

	installations sync.WaitGroup // of the machines that do not wait for the others
	restarts      chan struct{}  // is full while a restart that nobody vouches for is under way
	badRestart    string         // the machine whose restart has not found an empty disk; restarts guards it
}

// The names of the files that the bundle does not contain.
const (
	mediumName = "installer.iso"
	ipxeName   = "ipxe.efi"
)

// serve starts the servers that the machines need. Their ports also keep two runs from installing at the same time.
func (r *Rack) serve(assets *installAssets, machines []*machine) (_ *server, err error) {
	s := &server{installAssets: assets, rack: r, files: netboot.Handler(assets.bundle, assets.manifest, slog.New(slog.DiscardHandler)),
		restarts: make(chan struct{}, 1)}
	if r.listen != nil {
		return s, r.listen(s)
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	certificate, err := install.ServerCertificate(assets.key, assets.url.Hostname())
	if err != nil {
		return nil, err
	}
	settings := r.Inventory.BootServer
	host, port := cmp.Or(settings.Listen, assets.url.Hostname()), strconv.Itoa(settings.HTTPPort)
	// An installer's certificate is for a key of its own, so there is nothing to verify it against.
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequireAnyClientCert,
		MinVersion: tls.VersionTLS13}
	onlyTLS := func(l net.Listener) net.Listener { return tls.NewListener(l, config) }
	bound, err := s.listen(host, cmp.Or(assets.url.Port(), "443"), onlyTLS, s.serveInstaller)
	if err != nil {
		return nil, err
	}
	s.host = assets.url.Hostname()
	if net.ParseIP(s.host) == nil && !bound.IsUnspecified() {
		s.host = bound.String() // Firmware and BMCs often cannot resolve names.
	}
	media, err := mediaTLS(settings.MediaCertificate, cmp.Or(settings.MediaHost, s.host))
	if err != nil {
		return nil, fmt.Errorf("%s: media_certificate: %w", r.Inventory.Path, err)
	}
	alsoTLS := func(l net.Listener) net.Listener { return optionalTLS{l, media} }
	for _, host := range slices.Compact([]string{host, cmp.Or(settings.Listen, settings.MediaHost, host)}) {
		if _, err := s.listen(host, port, alsoTLS, s.serveBootFile); err != nil {
			return nil, err
		}
	}
	if !slices.ContainsFunc(machines, func(m *machine) bool {
		methods, _ := m.methodsAfter(bootHistory{})
		return slices.ContainsFunc(methods, bootMethod.isPXE)
	}) {
		return s, nil
	}
	if _, err := os.Stat(cmp.Or(settings.IPXE, ".")); err != nil {
		return nil, fmt.Errorf("%s: ipxe: %w", r.Inventory.Path, err)
	}
	address, _ := netip.AddrFromSlice(bound.To4()) // The proxy ignores an invalid address.
	proxy, err := pxe.Listen(pxe.Config{Interface: settings.Interface, Address: address, Boot: s.offer,
		Files: tftpFiles{s}, Log: slog.New(hints.NewTextHandler(s, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, proxy.Close)
	return s, nil
}

func (s *server) listen(host, port string, secure func(net.Listener) net.Listener, handler http.HandlerFunc) (net.IP, error) {
	listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, hints.With(fmt.Errorf("cannot serve the machines: %w", err), "installers call "+s.url.Host+
			", so this computer needs that address, or listen in the block boot_server; only one run can use it at a time")
	}
	listener = secure(listener)
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute, IdleTimeout: 5 * time.Minute,
		ErrorLog: log.New(s, "", 0)}
	go func() { _ = server.Serve(listener) }() // It ends with close.
	s.closers = append(s.closers, server.Close, listener.Close)
	return listener.Addr().(*net.TCPAddr).IP, nil
}

func (s *server) close() {
	if s == nil {
		return
	}
	for _, stop := range s.closers {
		_ = stop()
	}
}

// Write shows what the servers log. Of the failed handshakes, only an installer's refusal is of interest.
func (s *server) Write(line []byte) (int, error) {
	switch text := strings.TrimSpace(string(line)); {
	case strings.Contains(text, "remote error: tls: bad certificate"):
		s.say("an installer does not trust the seed key, so it is probably that of another image")
	case !strings.Contains(text, "TLS handshake error"):
		s.say(text)
	}
	return len(line), nil
}

// say shows a sentence that concerns no machine of the inventory, once.
func (s *server) say(sentence string) {
	if _, repeated := s.said.LoadOrStore(sentence, true); !repeated {
		s.rack.Say("", page.Printable(sentence))
	}
}

// base is the URL of a machine's boot files without its scheme. By it, the server can tell who is loading them.
func (s *server) base(m *machine, method redfish.Method) string {
	host, settings := s.host, s.rack.Inventory.BootServer
	if method == redfish.Medium {
		host = cmp.Or(settings.MediaHost, host)
	}
	return "//" + net.JoinHostPort(host, strconv.Itoa(settings.HTTPPort)) + "/" + m.Name + "/"
}

// bootURL is what the BMC is told to boot.
func (s *server) bootURL(m *machine, b bootMethod) string {
	base := b.scheme + ":" + s.base(m, b.kind)
	switch b.kind {
	case redfish.HTTP:
		return base + s.program().Name
	case redfish.Medium:
		return base + mediumName
	}
	return ""
}

// countingWriter adds up the bytes of responses.
type countingWriter struct {
	http.ResponseWriter
	sum *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	w.sum.Add(int64(len(p)))
	return w.ResponseWriter.Write(p)
}

func (w countingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (s *server) serveBootFile(w http.ResponseWriter, r *http.Request) {
	name, file, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if _, err := s.rack.Inventory.Select(name); err != nil {
		http.NotFound(w, r)
		return
	}
	if window := s.windowOf(name); window != nil {
		w = countingWriter{w, &window.trial.served}
	}
	if file != mediumName {
		s.loading(name, file)
		http.StripPrefix("/"+name, s.files).ServeHTTP(w, r)
		return
	}
	s.serveMedium(w, r, name)
}

func (s *server) windowOf(name string) *installWindow {
	return s.find(func(w *installWindow) bool { return w.Name == name })
}

// loading shows that a machine is loading the installer.
func (s *server) loading(name, file string) {
	if w := s.windowOf(name); w != nil && file == s.program().Name {
		w.say("loading the installer")
	}
}

// offer tells the proxy DHCP server what a machine boots. Only a machine that is expected to boot by PXE gets an
// answer, and only until its installer has called.
func (s *server) offer(mac net.HardwareAddr) (pxe.Boot, bool) {
	w := s.find(func(w *installWindow) bool {
		return w.MAC == mac.String() && w.method == redfish.PXE && !closed(w.arrived)
	})
	if w == nil {
		return pxe.Boot{}, false
	}
	w.say("its firmware asks for a boot file")
	base, file := "http:"+s.base(w.machine, redfish.PXE), w.Name+"/"+s.program().Name
	if s.rack.Inventory.BootServer.IPXE != "" && !w.secure { // Secure Boot would refuse iPXE.
		file = ipxeName
	}
	boot := pxe.Boot{UEFI: file, Script: base + netboot.ScriptName, HTTP: base + s.program().Name}
	if s.manifest.Architecture == "arm64" {
		boot.UEFI, boot.ARM64 = "", file
	}
	return boot, true
}

// tftpFiles contains iPXE, and the installer in a directory for each machine.
type tftpFiles struct{ s *server }

func (t tftpFiles) Open(name string) (fs.File, error) {
	switch ipxe := t.s.rack.Inventory.BootServer.IPXE; {
	case name == ipxeName && ipxe != "":
		return os.Open(ipxe)
	case path.Base(name) == t.s.program().Name:
		t.s.loading(path.Dir(name), path.Base(name))
		if w := t.s.windowOf(path.Dir(name)); w != nil {
			w.trial.served.Add(t.s.program().Size)
		}
		return t.s.bundle.Open(path.Base(name))
	}
	return nil, fs.ErrNotExist
}
