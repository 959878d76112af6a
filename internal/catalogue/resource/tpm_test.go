package resource_test

import (
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	"github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

func TestTPMWithAForeignAuthority(t *testing.T) {
	const pcr7 = "/sys/class/tpm/tpm0/pcr-sha256/7"
	r := &resource.TPM{Require: "own_authority"}
	own := eventlogtest.Certificate("Own", 1)
	node := func(secure bool, used ...[]byte) *hosttest.Host {
		log := eventlogtest.Boot(secure, "", used...)
		return hosttest.New().File(eventlog.Path, string(log.Bytes())).File(pcr7, fmt.Sprintf("%X\n", log.PCR(7)))
	}
	expect(t, r, node(true, own), control.Pass, "only the image")
	expect(t, r, node(true, eventlogtest.Certificate("Vendor", 1), own), control.Fail, "Vendor")
	expect(t, r, node(false), control.Fail, "Secure Boot is off")
	expect(t, r, node(true, own).Remove(eventlog.Path), control.Fail, "absent")
	expect(t, r, node(true, own).File(pcr7, fmt.Sprintf("%064d", 1)), control.Unknown, "does not match")
	expect(t, r, node(true, own).File(pcr7, "AB"), control.Unknown, "not a SHA-256")
	if (&resource.TPM{Require: "any"}).Validate() == nil {
		t.Error("an unknown value is accepted")
	}
}

func TestTPMOfAVirtualMachine(t *testing.T) {
	r := &resource.TPM{Require: "physical"}
	h := hosttest.New()
	h.SetVirtualization("")
	expect(t, r, h, control.Pass, "physical")
	h.SetVirtualization("kvm")
	expect(t, r, h, control.Fail, "the hypervisor and its backups")
}
