//go:build slow

package snapshot

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/strongroom/strongroom/internal/cloud/aws"
	"github.com/strongroom/strongroom/internal/cloud/azure"
	"github.com/strongroom/strongroom/internal/cloud/gcp"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// realPart is the smallest part of a multipart upload to S3.
const realPart = 5 << 20

// emulator is a store of another project, on a port of its own.
type emulator struct {
	address string // host and port
	http    *http.Client
	output  *proctest.Log
}

// start builds a tool, unless it is in the cache, and starts it. In the arguments ADDRESS, PORT and DIR are replaced; DIR has tls.crt and tls.key.
func start(t *testing.T, tool string, arguments ...string) *emulator {
	t.Helper()
	program := tooltest.Build(t, tool)
	dir := t.TempDir()
	ca := certtest.NewCA(t, certtest.Today())
	cert, key := ca.Issue(certtest.Today(), "127.0.0.1")
	for name, content := range map[string][]byte{"tls.crt": cert, "tls.key": key} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	port := fmt.Sprint(porttest.Reserve(t))
	replace := strings.NewReplacer("ADDRESS", "127.0.0.1:"+port, "PORT", port, "DIR", dir)
	for i, a := range arguments {
		arguments[i] = replace.Replace(a)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM)
	e := &emulator{"127.0.0.1:" + port, &http.Client{
		Transport:     &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, &proctest.Log{}}
	cmd := exec.Command(program, arguments...)
	cmd.Dir = dir
	cmd.Stdout = e.output
	proctest.Start(t, cmd).Await(t, tool+" responds", func() error {
		response, err := e.http.Get("https://" + e.address)
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	return e
}

// lockedBucket returns a bucket that keeps each version of an object for a day.
func lockedBucket(t *testing.T, versitygw *emulator) *aws.Bucket {
	t.Helper()
	s := &aws.Bucket{SinkName: "s3:backup/vault/prod/", Bucket: "backup", Prefix: "vault/prod/", PartSize: realPart, Client: aws.NewS3Client(s3.Options{
		HTTPClient: versitygw.http, BaseEndpoint: sdk.String("https://" + versitygw.address), UsePathStyle: true, Region: "us-east-1",
		Credentials: credentials.NewStaticCredentialsProvider("AKID", "secret", ""),
	})}
	if _, err := s.Client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &s.Bucket, ObjectLockEnabledForBucket: sdk.Bool(true)}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Client.PutObjectLockConfiguration(t.Context(), &s3.PutObjectLockConfigurationInput{Bucket: &s.Bucket, ObjectLockConfiguration: &types.ObjectLockConfiguration{
		ObjectLockEnabled: types.ObjectLockEnabledEnabled,
		Rule:              &types.ObjectLockRule{DefaultRetention: &types.DefaultRetention{Mode: types.ObjectLockRetentionModeCompliance, Days: sdk.Int32(1)}},
	}}); err != nil {
		t.Fatal(err)
	}
	return s
}

var versitygw = []string{"--port", "ADDRESS", "--cert", "DIR/tls.crt", "--key", "DIR/tls.key", "--access", "AKID", "--secret", "secret", "posix"}

func TestVersityGW(t *testing.T) {
	dir := t.TempDir()
	s := lockedBucket(t, start(t, "versitygw", append(versitygw[:len(versitygw):len(versitygw)], "--versioning-dir", t.TempDir(), dir)...))
	testStore(t, s, realPart)
	if n := unfinishedUploads(t, s); n != 0 {
		t.Errorf("%d uploads are unfinished", n)
	}
}

// A store that refuses to delete an object in retention does not fail the backup.
func TestVersityGWRetention(t *testing.T) {
	dir := t.TempDir()
	s := lockedBucket(t, start(t, "versitygw", append(versitygw[:len(versitygw):len(versitygw)], dir)...))
	tk := taker(t, &server{archive: usual().bytes(t), standing: []cluster.SourceState{leads()}}, key(t), s)
	tk.Retention = Retention{For: 24 * time.Hour, Least: 1, Most: 1}
	for i := range 2 {
		tk.Now = func() time.Time { return time.Now().Add(time.Duration(i) * time.Minute) }
		r, err := tk.Run(t.Context(), true)
		if err != nil || r.Sinks[0].Verified.IsZero() || strings.Contains(r.Sinks[0].Warning, ErrRetained.Error()) != (i == 1) {
			t.Errorf("snapshot %d: %+v, %v", i+1, r, err)
		}
	}
	if names := list(t, s); len(names) != 4 {
		t.Errorf("the store has %v, want two backups with their manifests", names)
	}
}

func TestGCPBucketOnEmulator(t *testing.T) {
	e := start(t, "fake-gcs-server", "-backend", "memory", "-scheme", "https", "-host", "127.0.0.1", "-port", "PORT", "-cert-location", "DIR/tls.crt", "-private-key-location", "DIR/tls.key")
	response, err := e.http.Post("https://"+e.address+"/storage/v1/b?project=test", "application/json", strings.NewReader(`{"name":"backup"}`))
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("create the bucket: %v, %v", response, err)
	}
	response.Body.Close()
	testStore(t, &gcp.Bucket{SinkName: "gcs:backup/vault/prod/", Client: gcp.NewClient(e.http, token("ya29.token"), 2), Endpoint: "https://" + e.address,
		Bucket: "backup", Prefix: "vault/prod/", PartSize: realPart}, realPart)
}

func TestAzurite(t *testing.T) {
	// Azure's library names a later version of the API than the newest Azurite knows.
	e := start(t, "azurite", "--blobHost", "127.0.0.1", "--blobPort", "PORT", "--location", "DIR", "--cert", "DIR/tls.crt", "--key", "DIR/tls.key",
		"--oauth", "basic", "--disableTelemetry", "--skipApiVersionCheck")
	client, err := container.NewClient("https://"+e.address+"/devstoreaccount1/backup", azureToken(managedIdentityToken(t)), &container.ClientOptions{ClientOptions: azcore.ClientOptions{Transport: e.http}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Create(t.Context(), nil); err != nil {
		t.Fatalf("%v: %s", err, e.output)
	}
	testStore(t, &azure.Bucket{SinkName: "azblob:devstoreaccount1/backup/vault/prod/", Client: client, Prefix: "vault/prod/", PartSize: realPart}, realPart)
}

// managedIdentityToken returns a JWT without a signature, which Azurite does not verify.
func managedIdentityToken(t *testing.T) string {
	now := time.Now().Unix()
	claims, err := json.Marshal(map[string]any{
		"aud": "https://storage.azure.com", "iss": "https://sts.windows.net/00000000-0000-0000-0000-000000000000/", "iat": now - 60, "nbf": now - 60, "exp": now + 3600,
	})
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	return encode([]byte(`{"alg":"RS256","typ":"JWT"}`)) + "." + encode(claims) + "." + encode([]byte("none"))
}
