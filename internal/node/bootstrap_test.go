package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
)

const (
	recipient1 = "age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"
	recipient2 = "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg"
)

const bootstrapBlock = `bootstrap {
  here      = true
  replaces  = ["5c1f0a52-7a3e-4f0b-9d55-0e6c1f7b2a41", "unknown"]
  threshold = "1"
  nodes     = ["*.nodes.example.net"]
  share "alice" {
    age = "` + recipient1 + `"
    sink "vault" {
      address = "https://10.3.0.9:8200"
      path    = "strongroom/alice"
      token   = "credential:strongroom.bootstrap.sink-1"
    }
  }
  login "alice" {
    policy = "admin"
    names  = ["alice.people.example.net"]
  }
  login "glass" {
    policy = "break-glass"
    names  = ["*.glass.example.net"]
  }
  provisioner {
    age = "` + recipient2 + `"
    ttl = "2h"
    sink "file" {
      path = "/var/lib/hostcheck/bootstrap/provisioner/token.json"
    }
  }
  autopilot {
    cleanup_dead_servers = true
  }
}
`

func TestBootstrapBlock(t *testing.T) {
	c, err := node.Parse("node.hcl", []byte(top+bootstrapBlock), node.Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	want := &node.Bootstrap{
		Replaces: []string{"5c1f0a52-7a3e-4f0b-9d55-0e6c1f7b2a41", node.UnknownCluster},
		Here:     true, Threshold: 1, Nodes: []string{"*.nodes.example.net"},
		Shares: []node.BootstrapShare{{Name: "alice", Age: recipient1, Sink: node.BootstrapSink{Type: "vault", Token: "credential:strongroom.bootstrap.sink-1",
			Options: map[string]string{"address": "https://10.3.0.9:8200", "path": "strongroom/alice", "mount": "secret"}}}},
		Logins: []node.BootstrapLogin{{Name: "alice", Policy: "admin", Names: []string{"alice.people.example.net"}}, {Name: "glass", Policy: "break-glass", Names: []string{"*.glass.example.net"}}},
		Provisioner: node.Provisioner{Age: recipient2, TTL: 2 * time.Hour, Wrap: 24 * time.Hour,
			Sink: node.BootstrapSink{Type: "file", Options: map[string]string{"path": "/var/lib/hostcheck/bootstrap/provisioner/token.json"}}},
		Autopilot: node.Autopilot{CleanupDeadServers: true, MinQuorum: 3, DeadAfter: 24 * time.Hour},
	}
	if d := cmp.Diff(want, c.Bootstrap); d != "" {
		t.Error(d)
	}
}

func TestBootstrapFromSecretStores(t *testing.T) {
	const token, ca = "https://nodes.vault.azure.net/secrets/token", "projects/p-1/secrets/ca"
	src := strings.Replace(bootstrapBlock, `"credential:strongroom.bootstrap.sink-1"`, `"`+token+`"`+"\n ca = \""+ca+`"`, 1)
	c, err := node.Parse("node.hcl", []byte(top+src), node.Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	if sink := c.Bootstrap.Shares[0].Sink; sink.Token != token || sink.CA != ca {
		t.Errorf("%+v", sink)
	}
}

func TestLockStore(t *testing.T) {
	src := strings.Replace(bootstrapBlock, "here      = true", "lock_store \"s3\" {\n    bucket = \"start\"\n    region = \"eu-central-1\"\n    prefix = \"vault/prod/\"\n  }", 1)
	c, err := node.Parse("node.hcl", []byte(top+src), node.Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	if s := c.Bootstrap.LockStore; c.Bootstrap.Here || s == nil || s.Name() != "s3:start/vault/prod/" || s.Options["region"] != "eu-central-1" {
		t.Errorf("%+v", s)
	}
}

func TestSinkEndpoint(t *testing.T) {
	const endpoint = "https://secretsmanager-fips.us-east-1.amazonaws.com"
	src := strings.Replace(bootstrapBlock, `sink "file" {
      path = "/var/lib/hostcheck/bootstrap/provisioner/token.json"`, `sink "aws_secrets_manager" {
      name     = "vault/provisioner"
      region   = "us-east-1"
      endpoint = "`+endpoint+`"`, 1)
	c, err := node.Parse("node.hcl", []byte(top+src), node.Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Bootstrap.Provisioner.Sink.Options["endpoint"]; got != endpoint {
		t.Errorf("endpoint %q", got)
	}
}

func TestBootstrapErrors(t *testing.T) {
	const fileSink = "sink \"file\" {\n      path = \"/var/lib/hostcheck/bootstrap/provisioner/token.json\""
	for name, c := range map[string]struct{ from, to, want string }{
		"both ways":          {"here      = true", "here = true\n  lock = \"/var/lib/hostcheck/bootstrap/lock\"", "here, lock and lock_store are mutually exclusive"},
		"three ways":         {"here      = true", "here = true\n  lock = \"/var/lib/hostcheck/bootstrap/lock\"\n  lock_store \"gcs\" {\n    bucket = \"start\"\n  }", "here, lock and lock_store are mutually exclusive"},
		"lock in a file":     {"here      = true", "lock_store \"file\" {\n  }", `unsupported lock_store "file"`},
		"lock, no bucket":    {"here      = true", "lock_store \"s3\" {\n  }", "lock_store s3: missing key bucket"},
		"two locks":          {"here      = true", "lock_store \"gcs\" {\n    bucket = \"start\"\n  }\n  lock_store \"gcs\" {\n    bucket = \"other\"\n  }", "duplicate lock_store block"},
		"lock far away":      {"here      = true", "lock_store \"s3\" {\n    bucket = \"start\"\n    endpoint = \"https://10.4.0.9\"\n    access_key = \"credential:strongroom.snapshot.access\"\n    secret_key = \"credential:strongroom.snapshot.secret\"\n  }", "is not in firewall.egress"},
		"replaces all":       {`"unknown"`, `"*"`, `replaces: invalid cluster id "*"`},
		"lock elsewhere":     {"here      = true", "lock = \"/tmp\"", "lock must be below"},
		"threshold":          {`threshold = "1"`, `threshold = "2"`, "is not a number from 1 to 1"},
		"everybody":          {`nodes     = ["*.nodes.example.net"]`, `nodes = ["*"]`, `nodes: invalid DNS name "*"`},
		"nobody":             {`nodes     = ["*.nodes.example.net"]`, `nodes = []`, "nodes is empty"},
		"no holder":          {`age = "` + recipient1 + `"`, "", `share "alice" requires either age or pgp`},
		"a private key":      {recipient1, "AGE-SECRET-KEY-1QQQ", "invalid age public key"},
		"pgp is none":        {`age = "` + recipient1 + `"`, `pgp = "bm90aGluZyBvZiB0aGF0IGtpbmQ="`, "pgp: not a binary OpenPGP key in base64"},
		"pgp is private":     {`age = "` + recipient1 + `"`, `pgp = "lQHYBGAAAAABBADxxxxxxxxxxxxx"`, "pgp: not a public key"},
		"a token":            {"credential:strongroom.bootstrap.sink-1", "hvs.secret", "token is not a reference"},
		"another credential": {"credential:strongroom.bootstrap.sink-1", "credential:strongroom.tls.key", "token is an unknown credential"},
		"no token":           {`token   = "credential:strongroom.bootstrap.sink-1"`, "", "missing key token"},
		"a key of another":   {`sink "file" {`, "sink \"file\" {\n mount = \"x\"", `unknown key "mount" of sink file`},
		"a file elsewhere":   {"/var/lib/hostcheck/bootstrap/provisioner/token.json", "/var/lib/hostcheck/token.json", "path must be below"},
		"no such sink":       {`sink "file"`, `sink "floppy"`, `unsupported sink "floppy"`},
		"unreachable":        {"https://10.3.0.9:8200", "https://10.4.0.9:8200", "is not in firewall.egress"},
		"no break-glass":     {`policy = "break-glass"`, `policy = "provisioner"`, "missing login with policy break-glass"},
		"no such policy":     {`policy = "admin"`, `policy = "root"`, "policy has an unsupported value"},
		"a file elsewhere, by transit": {`sink "file" {
      path = "/var/lib/hostcheck/bootstrap/provisioner/token.json"`, `sink "transit" {
      address = "https://10.3.0.9:8200"
      key     = "shares"
      token   = "credential:strongroom.bootstrap.sink-2"
      path    = "/tmp/token.json"`, "path must be below"},
		"transit, a key with slashes": {`sink "file" {`, "sink \"transit\" {\n address = \"https://10.3.0.9:8200\"\n token = \"credential:strongroom.bootstrap.sink-2\"\n key = \"a/b\"", `key: invalid name "a/b"`},
		"a cloud":                     {fileSink, "sink \"azure_key_vault\" {\n name = \"a_b\"\n vault_name = \"prod\"", `name: invalid name "a_b"`},
		"a cloud, a region":           {fileSink, "sink \"aws_secrets_manager\" {\n name = \"a/b\"\n region = \"x.example.net\"", `region: invalid name "x.example.net"`},
		"a cloud, an endpoint":        {fileSink, "sink \"aws_secrets_manager\" {\n name = \"a\"\n region = \"us-east-1\"\n endpoint = \"http://10.3.0.9\"", "endpoint is not an https URL"},
		"a cloud, nothing":            {fileSink, "sink \"gcp_secret_manager\" {\n name = \"a\"", `missing key project`},
		"ttl":                         {`ttl = "2h"`, `ttl = "2s"`, "is not a duration from 5m"},
		"unknown":                     {"autopilot {", "autopilot {\n  more = \"1\"", `unknown key "more"`},
	} {
		t.Run(name, func(t *testing.T) {
			if !strings.Contains(bootstrapBlock, c.from) {
				t.Fatal("the test changes nothing")
			}
			_, err := node.Parse("node.hcl", []byte(top+strings.Replace(bootstrapBlock, c.from, c.to, 1)), node.Image{Server: "vault", ClusterPort: 8201})
			if err == nil || !strings.Contains(hints.Render(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if err != nil && (strings.Contains(hints.Render(err), "SECRET") || strings.Contains(hints.Render(err), "hvs.")) {
				t.Errorf("a secret is quoted: %v", err)
			}
		})
	}
}
