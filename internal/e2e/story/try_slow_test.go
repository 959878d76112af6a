//go:build bake && slow

package story

import (
	"fmt"

	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// This file has the commands for the directory try, whose owner is its only admin and holder.

const (
	login     = `variables=$(imagebuild login try); eval "$variables"; `
	up        = "imagebuild up try --yes"
	upToDate  = "imagebuild up try --dry-run"
	getSecret = login + "vault kv get -field=password secret/first"
)

func (u *user) writeDirectory(flags string) {
	u.types("imagebuild init try --server-binary bin/vault --server "+servertest.Product().ID+" "+flags, "imagebuild up try")
	u.removeAtEnd("try")
}

// removeAtEnd removes the lab of a directory, and first shows its logs if the test has failed.
func (u *user) removeAtEnd(dir string) {
	u.t.Cleanup(func() {
		if u.t.Failed() {
			u.types(fmt.Sprintf("tail -n 60 %[1]s/lab.state/lab.log %[1]s/lab.state/*/console.log || true", dir))
		}
		u.types(fmt.Sprintf("imagebuild lab remove %[1]s --yes; test ! -e %[1]s/lab.state", dir))
	})
}

func (u *user) start() {
	u.types(up, "Test its restore")
	u.storeFirstSecret()
}

func (u *user) storeFirstSecret() {
	u.types(login + "vault secrets enable -path=secret kv-v2")
	u.types(upToDate)
	u.types(login + "vault kv put secret/first password=example")
	u.types("if grep -aF FAILED try/lab.state/*/console.log; then false; fi")
}

func (u *user) upgrade() {
	u.types(`sed -i '/parameters = {/a certificate_days = "7"' try/image/image.pkr.hcl; `+up, "in place, and reboot")
	u.types(getSecret, "example")
}

func (u *user) restore() {
	u.types(up+" --restore try/backups", "Restore")
	u.types(getSecret, "example")
	u.types(upToDate)
}
