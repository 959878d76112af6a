package machines

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// draftWithBucket takes further answers as FLAG=VALUE.
func draftWithBucket(answers string) (clusterdir.Draft, error) {
	s := clusterdir.Settings{Cluster: "prod", Hostname: "vault.example.net", Server: "vault", Nodes: 1, Answers: map[string][]string{
		AddressFlag: {"192.0.2.11/24"}, NTPFlag: {"192.0.2.1"}, ClientsFlag: {"192.0.2.0/24"}, OperatorsFlag: {"203.0.113.5"},
	}}
	for answer := range strings.FieldsSeq(answers) {
		flag, value, _ := strings.Cut(answer, "=")
		s.Answers[flag] = []string{value}
	}
	return Draft(s, Layout{File: inventoryFile, Top: `disk = "id:a"`, Hardware: []Hardware{{MAC: "02:00:00:00:00:01"}},
		Image: clusterdir.ImageDraft{EncryptedData: true}})
}

// sinkOf returns the sink that the nodes get.
func sinkOf(t *testing.T, answers string) node.SnapshotSink {
	s := newSite(t)
	s.write(inventoryFile, string(must.Get(draftWithBucket(answers)).Files[inventoryFile]))
	return must.Get(node.ParseSnapshot("node.hcl", s.open().Written.Machines[0].NodeHCL)).Sinks[0]
}

func TestSinkFollowsTheURLOfTheBucket(t *testing.T) {
	for answers, want := range map[string]map[string]string{
		"backup-store=https://s3.eu-central-1.amazonaws.com/acme":        {"region": "eu-central-1", "bucket": "acme", "prefix": "prod/"},
		"backup-store=https://acme.s3.eu-central-1.amazonaws.com/vault/": {"region": "eu-central-1", "bucket": "acme", "prefix": "vault/"},
		"backup-store=s3://acme backup-region=eu-west-1":                 {"region": "eu-west-1", "bucket": "acme", "prefix": "prod/"},
		"backup-store=https://192.0.2.9:9000/acme gateway=192.0.2.1": {
			"endpoint": "https://192.0.2.9:9000", "region": "us-east-1", "bucket": "acme", "prefix": "prod/"},
		"backup-store=https://acme.fra1.digitaloceanspaces.com backup-region=us-east-1": {
			"endpoint": "https://fra1.digitaloceanspaces.com", "path_style": "false", "region": "us-east-1", "bucket": "acme", "prefix": "prod/"},
	} {
		if got := sinkOf(t, answers).Options; !maps.Equal(got, want) {
			t.Errorf("%s:\n got %v\nwant %v", answers, got, want)
		}
	}
}

func TestNodesGetTheCAOfTheStore(t *testing.T) {
	ca := certtest.NewCA(t, certtest.Today()).PEM
	file := filepath.Join(t.TempDir(), "ca.pem")
	must.NoError(t, os.WriteFile(file, append([]byte("subject=${company}\r\n"), ca...), 0o644))
	if got := sinkOf(t, "backup-store=https://minio.example.net/acme backup-store-ca="+file).CA(); !bytes.Equal(got, ca) {
		t.Errorf("got %s", got)
	}
}

func TestBucketThatTheNodesCouldNotUseIsRefused(t *testing.T) {
	for answers, want := range map[string]string{
		"backup-store=https://minio.example.net/acme gateway=192.0.2.1":                "no DNS server",
		"backup-store=s3://acme gateway=192.0.2.1":                                     "no DNS server",
		"backup-store=https://acme.s3.eu-west-1.amazonaws.com backup-region=eu-west-2": "in the region eu-west-1",
		"backup-store=s3://acme backup-store-ca=bucket.go":                             "no PEM certificate",
	} {
		if _, err := draftWithBucket(answers); !strings.Contains(hints.Render(err), want) {
			t.Errorf("%s: got %v, want %q", answers, err, want)
		}
	}
}
