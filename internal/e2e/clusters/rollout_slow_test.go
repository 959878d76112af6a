//go:build slow

package clusters

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// groupConfig is for nodes that share one file and one certificate, as in a cloud.
const groupConfig = `cluster { name = "prod" }
api_addr     = "https://vault.example.net:8200"
cluster_addr = "https://{{ GetInterfaceIP \"eth0\" }}:8201"
auth "cert" {}
operator { clients = ["10.99.0.1"] }
firewall {
  api_clients   = ["10.99.0.1"]
  cluster_peers = ["10.99.0.0/24"]
  monitoring    = ["10.99.0.1"]
  egress        = ["10.99.0.1"]
}
join {
  server_name = "vault.example.net"
  leader {
    address     = "https://10.99.0.11:8200"
    server_name = "vault.example.net"
  }
  leader {
    address     = "https://10.99.0.12:8200"
    server_name = "vault.example.net"
  }
}
` + world.SealBlock

const newRootHash = "cafe"

// group is a cluster whose first node has an older image than the others.
type group struct {
	*cluster
	alice reader
	image *world.Image
}

func TestGroupIsRolledOutAndMovedByHand(t *testing.T) {
	programs := world.Build(t, "hostcheck", "imagebuild")
	if !world.Enter(t) {
		return
	}
	c := newClusterOf(t, programs, "8200", 1)
	g := group{cluster: c, alice: c.newReader(programs), image: c.NewImage(programs+"/hostcheck", servertest.Program(t))}
	g.image.SetRootHash(newRootHash)
	g.start(docstest.Follow(t, cloudPage))
	c.requireText(g.alice.Run(docstest.Follow(t, "docs/reference/policies.md").Step("token renew")), "strongroom-admin")
	page := docstest.Follow(t, clusterPage)
	g.rollOut(page)
	g.changeAddresses(page)
}

func (g group) boot(machine *world.Node, config string) {
	machine.Provide(map[string][]byte{
		node.CredentialConfig: []byte(config), node.CredentialCA: g.ca, node.CredentialOperatorCA: g.alice.read("operators/operator-ca.crt"),
		node.CredentialCert: g.alice.read("cluster.pem"), node.CredentialKey: g.alice.read("cluster-key.pem"),
	})
	machine.Start()
}

func (g group) start(page *docstest.Guide) {
	for _, step := range []string{"Vault root CA", "issue() {", "issue me", "issue cluster", "create-operator-ca"} {
		g.alice.Run(page.Step(step))
	}
	g.ca = g.alice.read("ca.pem")
	g.scraper = append(g.scraper, g.alice.keyPair("alice.pem"))
	g.boot(g.nodes[1], groupConfig+g.bootstrap(clusterName))
	for n := 2; n <= 3; n++ {
		g.nodes[n] = g.NewNode(fmt.Sprint("node-", n), address(n), g.image, 512)
		g.boot(g.nodes[n], groupConfig)
	}
	for n := range g.nodes {
		g.expectReady(n, clusterName)
	}
	g.alice.Replace("10.1.2.11", address(2))
	g.requireText(g.alice.Run(page.Step("context add")), "It knows the keys of 3 nodes")
	g.alice.Do("export VAULT_ADDR=https://" + address(2) + ":8200 VAULT_CACERT=ca.pem VAULT_TLS_SERVER_NAME=" + clusterName)
	g.alice.Do("vault login -method=cert -client-cert=me.pem -client-key=me-key.pem name=admins")
}

// rollOut plays the platform, which the page's two scripts ask through files.
func (g group) rollOut(page *docstest.Guide) {
	g.alice.Write("node.hcl", groupConfig)
	g.alice.Do(`echo 'touch add' >add.sh; echo 'echo "$STRONGROOM_NODE_HOST" >destroy' >destroy.sh
		sed -i '1i#!/bin/sh' add.sh destroy.sh; chmod +x add.sh destroy.sh; mkdir -p out/image`)
	profile := world.Profile()
	g.alice.Write("out/image/manifest.json", string(must.Get(json.Marshal(map[string]any{
		"schema": "strongroom.image/v1", "version": "1.0.0", "root_hash": newRootHash, "profile": profile.Server + "/vm",
		"feature_level": feature.Current, "parameters": checktest.Compile(g.t, profile).Profile.Parameters,
	}))))
	g.alice.Run(page.Step("-policy=strongroom-rollout"))

	ended := make(chan error, 1)
	go func() {
		output, err := g.alice.Try(page.Step("imagebuild rollout"))
		g.t.Log(output)
		ended <- err
	}()
	await := func(request string) {
		eventually.True(g.t, "the rollout runs "+request+".sh", 2*world.Patience, func() bool {
			_, err := os.Stat(filepath.Join(g.alice.home, request))
			return err == nil || len(ended) > 0
		})
	}
	await("add")
	replacement := g.NewNode("node-4", address(4), g.image, 512)
	g.boot(replacement, groupConfig)
	await("destroy")
	g.nodes[1].Kill()
	must.NoError(g.t, <-ended)
	g.requireText(string(g.alice.read("destroy")), address(1))
	g.nodes[1] = replacement
}

func (g group) changeAddresses(page *docstest.Guide) {
	for _, machine := range g.nodes {
		machine.Kill()
	}
	for n, machine := range g.nodes {
		machine.Move(address(10 + n))
		g.Name(fmt.Sprintf("node-%d.new.example.net", n), address(10+n))
		g.boot(machine, strings.NewReplacer(address(1), address(11), address(2), address(12)).Replace(groupConfig))
	}
	for n := range g.nodes {
		g.awaitOperatorAPI(address(10 + n))
	}
	g.alice.Run(page.Step("node recover"))
	for n := range g.nodes {
		g.expectReady(10+n, clusterName)
	}
}
