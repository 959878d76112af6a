//go:build bake && slow

package story

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// jobs is an admin who gives two jobs their keys.
type jobs struct {
	*user
	page *docstest.Guide
}

const (
	asCI      = `export XDG_CONFIG_HOME="$PWD/runner" STRONGROOM_IDENTITY="$PWD/terraform.txt"; `
	asFetcher = `export XDG_CONFIG_HOME="$PWD/cron" STRONGROOM_IDENTITY="$PWD/backup-job.txt"; `
	samePlan  = asCI + login + "terraform plan -detailed-exitcode"
)

// admit needs a cluster that serves.
func (j jobs) admit() {
	j.environment = append(j.environment, "CHECKPOINT_DISABLE=1")
	j.makeKey("bob.txt", "admins/bob")
	j.makeKey("backup-job.txt", "fetchers/backup-job")
	j.types(j.guide("age-keygen"), "Let the provisioner terraform log in")
	j.types(upToDate)
	j.provision()
	j.fetch()
}

// outlastAdmin removes an admin, who may know the provisioner's login.
func (j jobs) outlastAdmin() {
	j.keepToken()
	j.types("rm try/keys/admins/bob.pub; "+up, "End the earlier login of the provisioner terraform")
	j.requireTokenRevoked()
	j.types(samePlan)
	j.fetch()
}

func (j jobs) dismiss() {
	j.types(samePlan)
	j.types(asCI + login + "terraform destroy -auto-approve")

	j.keepToken()
	j.types("cp -a try/keys/provisioners/terraform.age try/keys/fetchers/backup-job.age try/keys/grants.json .")
	j.types("rm try/keys/provisioners/terraform.pub try/keys/fetchers/backup-job.pub")
	j.types("imagebuild status try --format json || true", "End the earlier login of the provisioner terraform")
	j.types(up)
	j.types(upToDate)
	j.requireTokenRevoked()
	j.types(". ./kept; if vault write auth/cert/login name=; then false; fi", "Error writing")
	j.types("mv terraform.age try/keys/provisioners; mv backup-job.age try/keys/fetchers; mv grants.json try/keys")
	j.types(asFetcher+"if imagebuild snapshot fetch try copies; then false; fi", "is revoked")
}

func (j jobs) makeKey(private, public string) {
	key := must.Get(agekey.Generate())
	must.NoError(j.t, os.WriteFile(filepath.Join(j.home, private), []byte(key.String()+"\n"), 0o600))
	must.NoError(j.t, os.WriteFile(filepath.Join(j.home, "try/keys", public+".pub"), []byte(key.Recipient().String()+"\n"), 0o644))
}

func (j jobs) guide(containing string) (script string) {
	ours := strings.NewReplacer("up prod", "up try --yes", "prod", "try")
	j.page.Step(containing).RunWith(func(commands string) { script = ours.Replace(commands) })
	return script
}

func (j jobs) provision() {
	tf := terraform.New(j.t, terraform.Terraform, "empty", "vault")
	for _, variable := range tf.EnvForCaller() {
		if strings.HasPrefix(variable, "TF_") {
			j.environment = append(j.environment, variable)
		}
	}
	must.NoError(j.t, os.Symlink(tooltest.Path(j.t, string(terraform.Terraform)), filepath.Join(j.home, "bin/terraform")))
	must.NoError(j.t, os.WriteFile(filepath.Join(j.home, "main.tf"), []byte(j.page.File(`provider "vault"`)), 0o644))
	j.types(`export XDG_CONFIG_HOME="$PWD/runner" TERRAFORM_KEY="$PWD/terraform.txt"; `+j.guide("terraform apply"), "4 added")
	j.types(samePlan)
	j.types(asCI+login+"vault token lookup", "terraform@provisioners")
	j.types(asCI+login+"if vault kv get secret/first; then false; fi", "Code: 403")
	j.types(asCI+"if imagebuild snapshot fetch try copies; then false; fi", "requires the role fetcher")
}

func (j jobs) fetch() {
	j.types("imagebuild snapshot take try --yes")
	j.types(asFetcher+"imagebuild snapshot fetch try copies", ".snap.age")
	if output := j.types(asFetcher + "imagebuild snapshot fetch try"); strings.Contains(output, "warning") {
		j.t.Error("the fetcher is warned")
	}
}

func (j jobs) keepToken() { j.types(asCI + "imagebuild login try >kept; . ./kept; vault token lookup") }

func (j jobs) requireTokenRevoked() {
	j.types(". ./kept; if vault token lookup; then false; fi", "Code: 403")
}
