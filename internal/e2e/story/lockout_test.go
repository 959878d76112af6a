//go:build bake

package story

// lockOut removes an admin who is logged in. The cluster is healthy afterwards, but status lists the keys that she knows.
func (p *team) lockOut() {
	p.makeSSHKey("erin")
	p.types("cp erin.pub prod/keys/admins; " + upProd)
	p.types("cp -a prod erin/prod")
	asErin := asHolder("erin") + "cd erin; "
	p.types(asErin + "imagebuild login prod >variables; . ./variables; vault token lookup")

	p.types("rm prod/keys/admins/erin.pub; "+upProd, "serves with 3 of 3 nodes", "--replace-key next-ca", "--replace-key image")
	p.types(asErin+". ./variables; ! vault token lookup", "permission denied")
	p.types(asErin+"! imagebuild login prod", "no node answers")
	p.types("imagebuild up prod --dry-run")
	p.types("imagebuild status prod || test $? = 2", "3 of 3 voters serve", "yes, from the backup")
}
