//go:build bake

package story

import (
	"strings"
)

func (k *task) keepCertificates() {
	k.renewCertificates()
	k.useCompanyCA()
	k.repairRoles()
}

func (k *task) renewCertificates() {
	const serials = `for server in $(imagebuild lab status prod | grep -oP '^prod-.*?https://\K[0-9.:]+'); do
		openssl s_client -connect $server </dev/null 2>/dev/null | openssl x509 -noout -serial
	done`
	k.alice.follows("certificate sign", "There is nothing to sign.")
	k.requireChange(serials, func() { k.alice.follows("certificate renew") })
	k.alice.follows("hostcheck-renew", "TLS material renewed")
}

func (k *task) useCompanyCA() {
	const asClient = loginProd + "VAULT_CACERT=company/root.pem vault status"
	k.types("mkdir company; cd company; " + makeCAs + "; cp issuing.pem issuing.key ..")
	k.types(asClient+" || true", "unknown authority")
	k.alice.follows("certificate request")
	k.alice.follows("openssl x509")
	k.types("mkdir prod/keys/company-ca; cp prod.crt issuing.pem company/root.pem prod/keys/company-ca; " + upProd)
	k.types(asClient)
	k.types("rm -r prod/keys/company-ca; " + upProd)
}

func (k *task) changeRootCA() {
	const countCAs = "echo $(grep -c BEGIN prod/keys/ca.pem) CAs"
	k.types("cp prod/keys/ca.pem old-ca.pem")
	k.alice.follows("--replace-key next-ca")
	k.types(countCAs, "2 CAs")
	for _, name := range []string{"bob", "carol"} {
		refusal := k.types(asHolder(name) + "! imagebuild unseal prod")
		k.types(asHolder(name) + k.find(`(imagebuild node context set .*)`, refusal))
	}
	k.alice.follows("--replace-key ca")
	k.types(countCAs, "1 CAs")
	k.types(loginProd+"! VAULT_CACERT=old-ca.pem vault status", "unknown authority")
	k.types(asHolder("bob")+"imagebuild unseal prod", "Your key decrypts your share.")
}

// repairRoles first gives a role another CA, and takes the rules out of a policy.
func (k *task) repairRoles() {
	k.alice.follows("roles list", "admins", "strongroom-node", "strongroom-snapshot")
	k.fetchRootToken()
	k.alice.Do(`vault write auth/cert/certs/strongroom-snapshot certificate=@company/root.pem
		echo 'path "nothing" { capabilities = ["read"] }' | vault policy write strongroom-snapshot -`)
	k.alice.follows("roles trust", "role strongroom-snapshot: add the CA")
	k.types(upProd)
	withoutRoot := k.openTerminal("alice")
	withoutRoot.follows("roles install prod --dry-run", "strongroom-snapshot")
	k.alice.follows("roles install prod --with-token", "strongroom-snapshot")
	k.types("imagebuild roles install prod --dry-run", "There is nothing to change.")
	k.alice.Do("vault token revoke -self")
	k.types("imagebuild snapshot take prod --yes") // It needs that role and that policy.
}

func (k *task) keepKeys() {
	k.sealAndUnseal()
	k.changeThreshold()
	k.generateAndRevokeRootToken()
	k.moveShare()
	k.replaceLostAdminKey()
}

func (k *task) sealAndUnseal() {
	k.alice.follows("vault operator seal", "Success! Vault is sealed.")
	k.repeats("imagebuild status prod | grep 'on purpose'")
	k.bob.follows("imagebuild unseal prod", "SEALED ON PURPOSE", "1 of 2")
	k.carol.follows("imagebuild unseal prod", "unsealed")
	k.types(upProd, "serves with 3 of 3 nodes")
}

func (k *task) changeThreshold() {
	k.makeSSHKey("dave")
	dave := k.openTerminal("dave")
	k.types("cp dave.pub prod/keys/holders; "+upProd, "A rekey is due")
	k.alice.Do(loginProd)
	term := func() string { return k.find(`Key Term +(\d+)`, k.alice.follows("key-status")) }
	before := term()

	k.alice.follows("rekey start", "dave")
	k.alice.follows("rekey approve")
	k.bob.follows("rekey approve")
	dave.follows("rekey approve", "only the new shares are valid")
	k.complete()
	if term() == before {
		k.t.Errorf("the data key still has the term %s", before)
	}
	k.types("imagebuild status prod", "with the shares of alice, bob, carol, dave")
}

// generateAndRevokeRootToken revokes the token as an admin who does not have it.
func (k *task) generateAndRevokeRootToken() {
	k.hadRootToken = true
	k.alice.follows("generate-root start")
	k.bob.follows("generate-root approve", "alice")
	k.carol.follows("generate-root approve", "The root token is ready.")
	k.alice.follows("shares print")
	token := k.alice.Do("vault token lookup")
	k.requireTexts(token, []string{"[root]"})
	accessor := k.find(`accessor +(\S+)`, token)

	admin := k.openTerminal("alice")
	admin.Do(loginProd)
	admin.Replace("ACCESSOR", accessor)
	listed := admin.follows("auth/token/accessors", "Success! Revoked token")
	if !strings.HasPrefix(listed, accessor+"\nSuccess") {
		k.t.Errorf("the commands have not listed exactly the accessor %s", accessor)
	}
	k.requireTexts(k.alice.Do("! vault token lookup"), []string{"permission denied"})
}

func (k *task) moveShare() {
	const task = "An earlier key of bob still opens"
	k.types("mv bob/.ssh old")
	k.makeSSHKey("bob")
	k.bob.follows("--from old/")
	k.types(upProd, task)
	k.types("rm -r old")
	k.bob.follows("--destroyed bob")
	k.types(asHolder("bob")+"imagebuild unseal prod", "Your key decrypts your share.")
	k.types(upProd + "; imagebuild status prod")
}

// replaceLostAdminKey works on a copy of the directory, because the removal of the old key would replace all keys and machines.
func (k *task) replaceLostAdminKey() {
	k.makeSSHKey("new-laptop")
	laptop := k.openTerminal("new-laptop")
	k.types("mkdir copy; cp -a prod copy; for role in admins holders; do cp new-laptop.pub copy/prod/keys/$role/alice.pub; done")
	const opensSecrets = `age -d -i "$HOME/.ssh/id_ed25519" prod/keys/admins/alice.age | age -d -i - prod/keys/backup.key.age >/dev/null`
	laptop.Do("cd copy; if " + opensSecrets + "; then false; fi")
	for _, person := range []*terminal{k.openTerminal("bob"), k.openTerminal("carol")} {
		person.Do("cd copy")
		person.follows("approve-admin")
	}
	laptop.follows("approve-admin")
	laptop.Do(opensSecrets)
	k.types("rm -r copy")
}
