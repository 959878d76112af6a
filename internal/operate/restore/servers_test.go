package restore

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/vault"
)

// clusterName is the only name in the certificate that all servers of a test share.
const clusterName = "vault.example.net"

func fails(t testing.TB, err error, want ...string) {
	t.Helper()
	for _, part := range want {
		if err == nil || !strings.Contains(hints.Render(err), part) {
			t.Fatalf("got %v, want an error with %q", err, part)
		}
	}
}

// world has what the real servers of a test share.
type world struct {
	t        testing.TB
	program  string
	dir      string // with ca.pem, tls.crt, tls.key and key.txt
	trust    *tls.Config
	identity *age.X25519Identity
	transit  *process // started by the first seal
}

// newWorld uses the program that a variable names.
func newWorld(t testing.TB, variable string) *world {
	w := &world{t: t, program: servertest.Binary(t, variable), dir: t.TempDir(), trust: &tls.Config{RootCAs: x509.NewCertPool(), ServerName: clusterName}}
	ca := certtest.NewCA(t, certtest.Today())
	cert, key := ca.Issue(certtest.Today(), clusterName)
	w.trust.RootCAs.AppendCertsFromPEM(ca.PEM)
	var err error
	w.identity, err = agekey.Generate()
	must.NoError(t, err)
	for name, content := range map[string][]byte{"ca.pem": ca.PEM, "tls.crt": cert, "tls.key": key, "key.txt": []byte(w.identity.String() + "\n")} {
		must.NoError(t, os.WriteFile(filepath.Join(w.dir, name), content, 0o600))
	}
	return w
}

// process is a real server.
type process struct {
	*vault.Client
	w           *world
	dir, host   string
	stop        func()
	signal      func(os.Signal) error
	root, key   string // after initialise; key only with the seal shamir
	id, version string
}

// start starts an empty server. Its listener gets further settings.
func (w *world) start(seal, listener string) *process {
	s := &process{w: w, dir: w.t.TempDir(), host: porttest.Address(w.t, "127.0.0.1")}
	config := fmt.Sprintf(`disable_mlock = true
api_addr = "https://%[1]s"
cluster_addr = "https://127.0.0.1:%[2]d"
storage "raft" {
  path = %[3]q
  performance_multiplier = 1
}
listener "tcp" {
  address = %[1]q
  cluster_address = "127.0.0.1:%[2]d"
  tls_cert_file = "%[4]s/tls.crt"
  tls_key_file = "%[4]s/tls.key"
  %[5]s
}
%[6]s
`, s.host, porttest.Reserve(w.t), s.dir, w.dir, listener, seal)
	must.NoError(w.t, os.WriteFile(filepath.Join(s.dir, "server.hcl"), []byte(config), 0o600))
	s.Client = vault.Over(&http.Transport{TLSClientConfig: w.trust, MaxIdleConnsPerHost: writers}, "https://"+s.host, time.Minute)
	s.launch()
	return s
}

func (s *process) launch() {
	server := servertest.Run(s.w.t, s.w.program, filepath.Join(s.dir, "server.hcl"), "TMPDIR="+s.dir)
	s.stop = func() { server.Stop(os.Kill) }
	s.signal = server.Signal
	server.Await(s.w.t, "the server responds", func() error {
		_, err := s.SealStatus(context.Background())
		return err
	})
}

// initialise makes the server the active node of a new cluster.
func (s *process) initialise() *process {
	client := servertest.NewClient("https://"+s.host, must.Get(os.ReadFile(filepath.Join(s.w.dir, "ca.pem"))))
	client.TLS.ServerName = clusterName
	s.key = client.Activate(s.w.t)
	s.root = client.Token
	s.awaitActive()
	return s
}

func (s *process) awaitActive() {
	eventually.Succeeds(s.w.t, "the server is active", time.Minute, func() error {
		h, err := s.Health(s.w.t.Context())
		if s.id, s.version = h.ClusterID, h.Version; err == nil && (h.Sealed || h.Standby) {
			err = fmt.Errorf("%+v", h)
		}
		return err
	})
}

func (s *process) write(path string, body map[string]any) {
	s.w.t.Helper()
	must.NoError(s.w.t, s.Write(s.w.t.Context(), path, []byte(s.root), body, nil))
}

// canary reads the secret that fill writes.
func (s *process) canary(token string) (string, error) {
	var secret struct{ Data struct{ Value string } }
	err := s.Read(s.w.t.Context(), "kv/canary", []byte(token), &secret)
	return secret.Data.Value, err
}

// seal returns the block of a transit seal with a key.
func (w *world) seal(key string) string {
	if w.transit == nil {
		w.transit = w.start("", "").initialise()
		w.transit.write("sys/mounts/transit", map[string]any{"type": "transit"})
	}
	w.transit.write("transit/keys/"+key, nil)
	return fmt.Sprintf(`seal "transit" {
  address = "https://%s"
  token = %q
  key_name = %q
  mount_path = "transit/"
  disable_renewal = "true"
  tls_ca_cert = "%s/ca.pem"
  tls_server_name = %q
}`, w.transit.host, w.transit.root, key, w.dir, clusterName)
}

const writers = 8

// fill writes a canary, and secrets of a size.
func (s *process) fill(secrets, size int) *process {
	s.write("sys/mounts/kv", map[string]any{"type": "kv"})
	s.write("kv/canary", map[string]any{"value": "archived"})
	random := make([]byte, size*3/4)
	_, _ = rand.Read(random)
	body := map[string]string{"value": base64.StdEncoding.EncodeToString(random)}
	var writing sync.WaitGroup
	for first := range writers {
		writing.Go(func() {
			for i := first; i < secrets; i += writers {
				if err := s.Write(s.w.t.Context(), fmt.Sprint("kv/", i), []byte(s.root), body, nil); err != nil {
					s.w.t.Error(err)
					return
				}
			}
		})
	}
	writing.Wait()
	return s
}

// backUp stores an encrypted snapshot with a manifest, and returns its path.
func (s *process) backUp() string {
	t := s.w.t
	plain, err := s.Open(t.Context(), vault.Request{Path: checkedPath, Token: []byte(s.root)}, 0)
	must.NoError(t, err)
	defer plain.Close()
	path := filepath.Join(t.TempDir(), "prod.20261122T203000Z.0a1b2c3d.snap.age")
	file, err := os.Create(path)
	must.NoError(t, err)
	defer file.Close()
	sum := sha256.New()
	encrypted, err := age.Encrypt(io.MultiWriter(file, sum), s.w.identity.Recipient())
	must.NoError(t, err)
	content, err := snapshot.Verify(io.TeeReader(plain, encrypted))
	must.NoError(t, err)
	must.NoError(t, encrypted.Close())
	info, err := file.Stat()
	must.NoError(t, err)
	manifest, err := json.Marshal(snapshot.Manifest{Schema: snapshot.Schema, Archive: filepath.Base(path), Taken: time.Now(), Verified: time.Now(), ClusterName: "prod",
		ClusterID: s.id, Version: s.version, Content: content, Encrypted: snapshot.Sum{Size: info.Size(), SHA256: hex.EncodeToString(sum.Sum(nil))}})
	must.NoError(t, err)
	must.NoError(t, os.WriteFile(path+".json", manifest, 0o600))
	return path
}

// restoring prepares a restore into a server. Every archive with a manifest is verified during its upload, as a large one is.
func (s *process) restoring(t testing.TB, archive string) *run {
	r := &run{pace: usualPace, Options: Options{Archive: archive, Identities: []age.Identity{s.w.identity}, Address: "https://" + s.host,
		Transport: &http.Transport{TLSClientConfig: s.w.trust}, Token: reference.NewSecret([]byte(s.root)), Patience: time.Minute, Print: func(line string) { t.Log(line) }}}
	r.pace.verifyFirst, r.pace.progress = 0, time.Second
	return r
}

// link is a connection that calls a function before it sends, with the number of bytes that it has sent.
type link struct {
	net.Conn
	sent   int
	before func(sent, now int) error
}

func (l *link) Write(p []byte) (int, error) {
	if err := l.before(l.sent, len(p)); err != nil {
		l.Close()
		return 0, err
	}
	l.sent += len(p)
	return l.Conn.Write(p)
}

// over sends the requests of a restore over such links.
func (r *run) over(before func(sent, now int) error) *run {
	r.Transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		return &link{Conn: c, before: before}, err
	}
	return r
}

// slowly is a link of 1 MB/s.
func slowly(_, now int) error {
	time.Sleep(time.Duration(now) * time.Microsecond)
	return nil
}
