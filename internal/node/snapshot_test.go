package node

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const snapshotHead = `cluster { name = "prod" }
api_addr = "https://a.example.net:8200"
cluster_addr = "https://a.example.net:8201"
firewall { 
  egress = ["10.0.0.0/8"] 
}
`

const recipient = "age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"

func TestSnapshot(t *testing.T) {
	c, err := Parse("node.hcl", []byte(snapshotHead+`snapshot {
  recipients = ["`+recipient+`"]
  every = "1h"
  keep_least = "3"
  keep_most = "9"
  token = "projects/p-1/secrets/snapshot"
  sink "file" {}
  sink "s3" {
    bucket = "backup"
    endpoint = "https://10.1.2.3:9000"
    access_key = "credential:strongroom.snapshot.access"
    secret_key = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:s3-AbCdEf"
  }
}`), Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	s := c.Snapshot
	if s.Every != time.Hour || s.KeepFor != 720*time.Hour || s.KeepLeast != 3 || s.KeepMost != 9 || s.Role != "strongroom-snapshot" || len(s.Sinks) != 2 ||
		s.Sinks[0].Name() != "file:"+SnapshotDirectory || s.Sinks[1].Name() != "s3:backup/" || s.Sinks[1].References["secret_key"] != "arn:aws:secretsmanager:eu-central-1:123456789012:secret:s3-AbCdEf" ||
		s.Token != "projects/p-1/secrets/snapshot" {
		t.Errorf("%+v", s)
	}
}

// A bucket's name can exist at several stores. The names of such sinks have the endpoint.
func TestSnapshotSinkNames(t *testing.T) {
	sink := func(kind, options string) string {
		return "sink \"" + kind + "\" {\n bucket = \"backup\"\n " + options + "\n}\n"
	}
	parse := func(sinks ...string) ([]string, error) {
		c, err := Parse("node.hcl", []byte(snapshotHead+"snapshot {\nrecipients = [\""+recipient+"\"]\n"+strings.Join(sinks, "")+"}"), Image{Server: "vault", ClusterPort: 8201})
		if err != nil {
			return nil, err
		}
		var names []string
		for _, s := range c.Snapshot.Sinks {
			names = append(names, s.Name())
		}
		return names, nil
	}
	minio := sink("s3", `endpoint = "https://minio.example.net:9000/"`)
	if got, err := parse(minio, sink("gcs", "")); err != nil || !slices.Equal(got, []string{"s3:backup/", "gcs:backup/"}) {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := parse(minio, sink("s3", "")); err != nil || !slices.Equal(got, []string{"s3:minio.example.net:9000/backup/", "s3:backup/"}) {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := parse(minio, minio); err == nil || !strings.Contains(err.Error(), "duplicate sink s3:backup/") {
		t.Errorf("got %v", err)
	}
}

// Every error has its line and a hint, and no secret is quoted.
func TestSnapshotErrors(t *testing.T) {
	ok := "recipients = [\"" + recipient + "\"]\n"
	for problem, block := range map[string]string{
		"recipients":                                    `sink "file" {}`,
		"invalid age public key":                        "recipients = [\"AGE-SECRET-KEY-1QQQ\"]\nsink \"file\" {}",
		"missing sink block":                            ok,
		"unsupported sink \"ftp\"":                      ok + `sink "ftp" {}`,
		"duplicate sink file:" + SnapshotDirectory:      ok + "sink \"file\" {}\nsink \"file\" {}",
		"must be " + SnapshotDirectory:                  ok + "sink \"file\" {\n directory = \"/etc\"\n}",
		"or below it":                                   ok + "sink \"file\" {\n directory = \"" + SnapshotDirectory + "/../../x\"\n}",
		"is not a duration from 15m":                    ok + "every = \"1m\"\nsink \"file\" {}",
		"is not a number from 1 to 10000":               ok + "keep_least = \"0\"\nsink \"file\" {}",
		"less than keep_least":                          ok + "keep_most = \"2\"\nsink \"file\" {}",
		"missing key bucket":                            ok + `sink "s3" {}`,
		"invalid bucket name \"Not_One\"":               ok + "sink \"s3\" {\n bucket = \"Not_One\"\n}",
		"with a trailing slash":                         ok + "sink \"s3\" {\n bucket = \"backup\"\n prefix = \"a\"\n}",
		"must be set together":                          ok + "sink \"s3\" {\n bucket = \"backup\"\n access_key = \"file:/a\"\n}",
		"is not an https URL":                           ok + "sink \"s3\" {\n bucket = \"backup\"\n endpoint = \"http://s3.example.net\"\n}",
		"is not a reference":                            ok + "sink \"s3\" {\n bucket = \"backup\"\n access_key = \"file:/a\"\n secret_key = \"AKIAGUESS\"\n}",
		"token is an unknown credential":                ok + "token = \"credential:strongroom.agent.token\"\nsink \"file\" {}",
		"not in firewall.egress":                        ok + "sink \"s3\" {\n bucket = \"backup\"\n endpoint = \"https://192.0.2.1\"\n access_key = \"file:/a\"\n secret_key = \"file:/b\"\n}",
		"missing key account":                           ok + "sink \"azblob\" {\n container = \"backup\"\n}",
		"invalid storage account name":                  ok + "sink \"azblob\" {\n account = \"a.example.net/\"\n container = \"backup\"\n}",
		"invalid container name":                        ok + "sink \"azblob\" {\n account = \"acct\"\n container = \"a/b\"\n}",
		"unsupported endpoint_suffix":                   ok + "sink \"azblob\" {\n account = \"acct\"\n container = \"backup\"\n endpoint_suffix = \"example.net\"\n}",
		"letters, digits, dots, dashes and underscores": ok + "sink \"gcs\" {\n bucket = \"Not_One\"\n}",
		"prefix: \"a\" is not a path":                   ok + "sink \"gcs\" {\n bucket = \"backup\"\n prefix = \"a\"\n}",
		"unknown key \"retain\" of sink file":           ok + "sink \"file\" {\n retain = \"7\"\n}",
	} {
		_, err := Parse("node.hcl", []byte(snapshotHead+"snapshot {\n"+block+"\n}"), Image{Server: "vault", ClusterPort: 8201})
		if err == nil || !strings.Contains(hints.Render(err), problem) || !strings.Contains(err.Error(), "node.hcl:") || !strings.Contains(hints.Render(err), "hint") {
			t.Errorf("%s: got %v", problem, err)
		} else if strings.Contains(hints.Render(err), "AKIAGUESS") || strings.Contains(hints.Render(err), "QQQ") {
			t.Errorf("%s: a secret is quoted: %v", problem, err)
		}
	}
}

func TestDefaultKeepAuditForIsThatOfABlock(t *testing.T) {
	block, err := ParseSnapshot("node.hcl", []byte("snapshot {\nrecipients = [\""+recipient+"\"]\nsink \"file\" {}\n}\n"))
	if err != nil || block.KeepAuditFor != DefaultKeepAuditFor() {
		t.Errorf("got %s, and the block %+v: %v", DefaultKeepAuditFor(), block, err)
	}
}
