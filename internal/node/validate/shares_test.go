package validate_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const founderWithOneShare = `cluster { name = "prod" }
api_addr     = "https://a.nodes.example.net:8200"
cluster_addr = "https://10.1.2.3:8201"
firewall {
  api_clients   = ["10.0.0.0/8"]
  cluster_peers = ["10.1.2.0/24"]
  monitoring    = ["10.9.0.5"]
  egress        = ["10.3.0.0/16"]
}
auth "cert" {}
%s
bootstrap {
  here      = true
  threshold = 1
  nodes     = ["*.nodes.example.net"]
  share "alice" {
    age = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
    %s
  }
  login "admins" {
    policy = "admin"
    names  = ["*.admins.example.org"]
  }
  login "break-glass" {
    policy = "break-glass"
    names  = ["*.glass.example.org"]
  }
  provisioner {
    age = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
    sink "aws_secrets_manager" {
      name   = "provisioner"
      region = "eu-central-1"
    }
  }
}
`

func TestSharesThatNobodyCouldReachAreRefused(t *testing.T) {
	const (
		operator = `operator { clients = ["10.0.8.0/24"] }`
		ownDisk  = `sink "file" { path = "/var/lib/hostcheck/bootstrap/alice" }`
		volume   = `sink "file" { path = "/var/lib/hostcheck/bootstrap/stick/alice" }`
	)
	current := validate.Image{Server: server.Products[0], Parameters: checktest.Compile(t, checktest.Profile()).Profile.Parameters}
	installed := current
	installed.Installed = true
	check := func(image validate.Image, operator, sink string) validate.Result {
		return must.Get(validate.Check("node.hcl", fmt.Appendf(nil, founderWithOneShare, operator, sink), image))
	}
	for i, c := range []struct {
		got   validate.Result
		valid bool
		says  string
	}{
		{check(current, operator, ""), true, "[] []"},
		{check(current, operator, ownDisk), true, "[] []"},
		{check(installed, "", ownDisk), true, "[] []"},
		{check(current, "", ""), false, "no operator block"},
		{check(current, "", ownDisk), false, "node's own disk"},
		{check(current, "", volume), true, "unless the image mounts a volume"},
	} {
		if said := fmt.Sprint(c.got.Mistakes, c.got.Notices); c.got.Valid != c.valid || !strings.Contains(said, c.says) {
			t.Errorf("case %d: valid is %v, with %s", i, c.got.Valid, said)
		}
	}
	withoutOperator := check(installed, "", ownDisk).Config
	if err := validate.CheckFounder(current, withoutOperator, nil, time.Now()); !strings.Contains(fmt.Sprint(err), "own disk") {
		t.Errorf("the seed of an immutable node: got %v", err)
	}
	for _, mounted := range []bool{false, true} {
		n := validate.Node{Config: check(current, "", volume).Config, HasNoShell: true, IsVolume: func(string) bool { return mounted }}
		if err := n.Refuses(validate.Bootstrap); mounted != (err == nil) {
			t.Errorf("with a volume (%v), the node says %v", mounted, err)
		}
	}
}
