// Package bmc is the Redfish service of a lab machine: power, a one-time boot source, a virtual CD drive, and the
// Secure Boot database. It is as strict as the strictest real BMCs: it requires ETags, rejects unknown properties,
// limits sessions, and locks the account after failed logins.
package bmc

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// Machine is what a BMC controls.
type Machine interface {
	On() bool
	Start(Start) error // called only while the machine is off
	Stop()             // cuts the power
	PressButton()      // asks the operating system to shut down
	// Insert fetches the image for the CD drive, and an empty URL ejects it.
	Insert(ctx context.Context, url string) error
}

// Target is a boot source, as Redfish spells it.
type Target string

// The boot sources.
const (
	Disk Target = "Hdd"
	HTTP Target = "UefiHttp"
	CD   Target = "Cd"
	PXE  Target = "Pxe"

	usbCD Target = "UsbCd"
)

// Start is what the firmware is told when the machine is powered on.
type Start struct {
	Target       Target
	URL          string // of the program for HTTP, or of the medium for CD
	SecureBoot   bool
	Certificates []*x509.Certificate // db
}

// Feature is an ability that not every BMC has.
type Feature string

// The features.
const (
	HTTPBoot     Feature = "http-boot"
	VirtualMedia Feature = "virtual-media"
	Enrolment    Feature = "enrolment"
)

// Username is the name of the only account.
const Username = "admin"

// Config describes a BMC and its machine.
type Config struct {
	Machine     Machine
	Name, UUID  string
	MAC         net.HardwareAddr
	Without     []Feature
	Unlicensed  bool // virtual media are listed, but inserting one needs a licence
	DiskBytes   int64
	Personality Personality
}

// Server is a running BMC.
type Server struct {
	Password string         // generated
	Client   redfish.Config // connects to this BMC

	config Config
	is     Personality
	http   *http.Server

	mu            sync.Mutex // held during a request
	sessions      map[string]*session
	unsettled     map[hiccup]int // the refusals that are left
	lastSession   int
	refusedLogins int
	failures      int // since the last successful login
	lastFailure   time.Time
	boot          override
	image         string // in the drive
	secureBoot    bool
	enforcing     bool // Secure Boot, as of the last start
	certificates  []*x509.Certificate
}

// Serve starts a BMC with a new password and a new self-signed certificate. It closes the listener when it ends.
func Serve(listener net.Listener, config Config) (*Server, error) {
	certificate, err := selfSigned(config.Name)
	if err != nil {
		listener.Close()
		return nil, fmt.Errorf("create the certificate of a BMC: %w", err)
	}
	s := &Server{Password: rand.Text(), config: config, sessions: map[string]*session{},
		is: config.Personality, unsettled: map[hiccup]int{}, boot: override{Enabled: "Disabled", Target: "None", Mode: "UEFI"}}
	s.Client = redfish.Config{Address: listener.Addr().String(), Username: Username,
		Password: redfish.Password(s.Password), Fingerprint: redfish.Fingerprint(certificate.Leaf)}
	s.http = &http.Server{Handler: s.routes(), ReadTimeout: 30 * time.Second, ErrorLog: log.New(io.Discard, "", 0)}
	go s.http.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{certificate}}))
	return s, nil
}

// Close makes the BMC unreachable, and leaves the machine as it is.
func (s *Server) Close() error { return s.http.Close() }

func (s *Server) has(f Feature) bool {
	return !slices.Contains(s.config.Without, f) && !slices.Contains(s.is.without, f)
}

func selfSigned(name string) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "BMC of " + name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, err
}
