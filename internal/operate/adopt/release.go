package adopt

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/profile"
	"github.com/strongroom/strongroom/internal/catalogue/server"
)

var exactVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[\w.]+)?(\+[\w.]+)?$`)

// release determines the product, its version and the platform of the image.
func (p *planner) release() (err error) {
	var running status
	if p.in.Cluster != nil {
		running = p.in.Cluster.status
	}
	p.Profile = cmp.Or(p.answer("profile"), p.guessProduct(running)+"/"+p.guessPlatform())
	if p.Server, p.platform, err = profile.Parse(p.Profile); err != nil {
		return &AnswerError{"profile", err}
	}
	if p.product, err = server.Find(p.Server); err != nil {
		return &AnswerError{"profile", err}
	}
	if _, given := p.in.Answers["profile"]; !given {
		p.find(Change, "profile", "The image has the profile "+p.Profile+", which was inferred.",
			"If the server is not "+p.product.Name+", or the platform (vm, cloud or metal) is another, pass --set profile=SERVER/PLATFORM.")
	}
	answer := strings.TrimPrefix(p.answer("server_version"), "v")
	switch {
	case answer != "" && !exactVersion.MatchString(answer):
		return &AnswerError{"server_version", errors.New("write the exact version with its edition, such as 2.0.1 or 2.0.1+ent")}
	case answer != "":
		p.Version = answer
	case exactVersion.MatchString(running.Version):
		p.Version = running.Version
	default:
		example := map[string]string{"vault": "2.0.1", "openbao": "2.5.0"}[p.Server]
		if p.old.top.get("license_path") != "" {
			example += "+ent"
		}
		p.find(Question, "server_version", "The version of the server is not known. New nodes should run the same one.",
			"Pass what `"+p.program()+" status` shows, for example --set server_version="+example+", or give Packer the variable server_version.")
	}
	return nil
}

func (p *planner) guessPlatform() string {
	cloudSeal := slices.ContainsFunc(p.old.all("seal"), func(s *stanza) bool {
		// With a secret of its own, the server may run anywhere.
		return slices.Contains([]string{"awskms", "gcpckms", "azurekeyvault"}, s.label) && !isTrue(s.get("disabled")) &&
			s.get("access_key")+s.get("credentials")+s.get("client_secret") == ""
	})
	if cloudSeal || p.old.first("storage").get("retry_join.auto_join") != "" {
		return "cloud"
	}
	return "vm"
}

// program is the name of the server's command.
func (p *planner) program() string {
	return p.product.Binary[strings.LastIndexByte(p.product.Binary, '/')+1:]
}

func (p *planner) isEnterprise() bool {
	return p.Server == "vault" && (strings.Contains(p.Version, "+ent") || strings.Contains(p.Version, "+prem"))
}

// license refers to the licence of Vault Enterprise.
func (p *planner) license() {
	entitlement := p.old.first("license_entitlement")
	path := p.old.top.take("license_path")
	if path == "" && !p.isEnterprise() {
		return
	}
	if p.Version != "" && !p.isEnterprise() {
		p.find(Change, "license_path", "The server is not Vault Enterprise and ignores a licence, so node.hcl has none.",
			"If it is, pass its version with the edition: --set server_version="+p.Version+"+ent.")
		return
	}
	block := p.node.block("license", "")
	p.askReference(block.key("key"), "the licence", "strongroom.license")
	for _, key := range []string{"edition", "add_ons"} {
		if value := entitlement.take(key); value != "" {
			block.set(key, value).from(entitlement.name(key))
		}
	}
}

// askReference asks where a node finds something that is a file or a secret on the old members.
func (p *planner) askReference(k *item, what, credential string) {
	where, example := "a credential, an https URL or a secret in a cloud's store", "credential:"+credential
	if p.platform == "cloud" {
		where = "a secret in the cloud's store or an https URL, since an instance gets no credentials"
		example = "https://secrets.example.net/" + credential
	}
	k.needed = true
	k.ask("A node gets "+what+" by a reference: "+where+".", example)
}

// certificates says where a node's certificate comes from.
func (p *planner) certificates() {
	if p.platform != "cloud" {
		p.find(Change, "tls", "A node gets its certificate, its key and the cluster's CA as the credentials "+
			"strongroom.tls.crt, strongroom.tls.key and strongroom.tls.ca.",
			"Issue the certificate from the CA of the old members, for the host of api_addr, with the usages serverAuth and "+
				"clientAuth. A tls block can name other sources (see imagebuild help node-tls).")
		return
	}
	block := p.node.block("tls", "")
	p.askReference(block.key("cert"), "its certificate, with the usages serverAuth and clientAuth,", "strongroom.tls.crt")
	p.askReference(block.key("key"), "its private key", "strongroom.tls.key")
	p.askReference(block.key("ca"), "the CA of all members, old and new,", "strongroom.tls.ca")
}
