//go:build slow

package life

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/tpmtest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// TestLifeWithTPMsInContainers has nodes that unseal themselves.
func TestLifeWithTPMsInContainers(t *testing.T) {
	tell(t, []chapter{
		{"the TPMs", (*story).fitTPMs},
		{"the directory", func(s *story) { s.describeWith(" --self-unseal tpm") }},
		{"the first start", (*story).start},
		{"more admins", (*story).appointAdmins},
		{"the enrolment", (*story).enrol},
		{"an attestation", (*story).attest},
		{"a node's file", (*story).printNodeConfig},
		{"nothing to do", (*story).findNothingToDo},
		{"an upgrade without holders", (*story).upgradeAlone},
		{"a rekey", (*story).rekey},
		{"a power cut without holders", (*story).losePowerAlone},
		{"a replaced machine", (*story).replace},
		{"the enrolment of that machine", (*story).enrol},
		{"a new rack", (*story).restore},
		{"the enrolment of the new rack", (*story).enrol},
		{"a restart of all servers", (*story).restartAlone},
		{"a seal", (*story).sealOnPurpose},
		{"forgetting", (*story).forget},
	})
}

func (s *story) fitTPMs() {
	s.world.UseSelfUnseal(s.image)
	key := must.Get(must.Get(measure.NewPolicyKey(secureboottest.Key(s.t, 2048))).WithShares())
	policies := must.Get(key.Sign([]measure.PhaseValue{measuredImage()}))
	s.fit = func(n *world.Node) {
		firmware := attesttest.Firmware{Signer: signerOf(clusterdir.Directory(s.alice.path("prod"))).Raw}
		boot := func(tpm io.ReadWriter) []byte { return attesttest.Boot(s.t, tpm, firmware).EventLog }
		n.AttachTPM(tpmtest.Start(s.t), boot, policies)
	}
}

func (s *story) enrol() {
	s.alice.does(up, "imagebuild unseal prod --remember")
	s.alice.sharesWith(s.bob)
	enrol := s.seals.Step("--remember")
	s.alice.confirms(enrol, 0, "after --remember by 1 more of bob", "The TPM of ")
	shown := s.bob.confirms(enrol, 0)
	if strings.Count(shown, " yes\n") != len(s.machines) {
		s.bob.fail(errors.New("not every node unseals itself"))
	}
}

func (s *story) attest() {
	page := docstest.Follow(s.t, "docs/operate/firmware.md")
	s.alice.pastes(page.Step("/attest?"), "10.1.0.11", s.address(0), "> attestation.json", "> attestation.json; echo $NONCE >nonce")
	s.alice.runs("jq -r .key.pem attestation.json > prod-1.ak.pem")
	const verify = "imagebuild verify-attest prod attestation.json --ak prod-1.ak.pem --nonce "
	s.alice.runs(verify + "$(cat nonce)")
	s.alice.runs("! " + verify + "$(openssl rand -hex 32)")
}

// upAlone requires that up ends with all nodes, and never asks for a holder.
func (s *story) upAlone() {
	if shown := s.alice.does(up, "serves with 3 of 3 nodes"); strings.Contains(shown, "imagebuild unseal") {
		s.alice.fail(errors.New("up has asked for key holders"))
	}
	s.alice.sharesWith(s.bob, s.carol)
}

func (s *story) upgradeAlone() {
	before := s.alice.record().Image
	s.alice.edits(template, `parameters = \{`, "parameters = {\n    journal_size = \"256M\"")
	s.upAlone()
	if status := s.bob.does("imagebuild status prod", s.bob.record().Image.Version, "SELF-UNSEAL"); strings.Contains(status, before.Version) {
		s.t.Fatalf("a node still runs the image %s", before.Version)
	}
}

func (s *story) losePowerAlone() {
	for _, m := range s.machines {
		m.cutPower()
	}
	s.upAlone()
}

func (s *story) printNodeConfig() {
	s.alice.runs("imagebuild rack plan prod prod-2 --print-node-config > prod-2.final.hcl")
	if file := s.alice.reads("prod-2.final.hcl"); !strings.Contains(file, "https://"+s.address(1)+":8200") {
		s.t.Fatalf("this is not the file of prod-2:\n%s", file)
	}
	s.alice.runs("imagebuild node check prod-2.final.hcl")
}

func (s *story) restartAlone() {
	if shown := s.alice.logsIn().does("imagebuild node restart prod --all --yes"); strings.Contains(shown, "holders") {
		s.t.Fatal("the restart has asked for key holders")
	}
}

// sealOnPurpose requires that a seal outlasts a power cut.
func (s *story) sealOnPurpose() {
	shell := s.alice.logsIn()
	const seal = `echo 'path "sys/seal" { capabilities = ["update", "sudo"] }' | vault policy write sealer - &&
		VAULT_TOKEN=$(vault token create -policy sealer -field token) vault operator seal`
	if out, err := shell.shell(seal).CombinedOutput(); err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
	eventually.True(s.t, "a node has noted the seal", patience, func() bool {
		status := s.alice.begins("imagebuild status prod")
		status.awaitEnd()
		return status.hasShown("sealed the server on purpose")
	})
	s.losePowerAndWait("serves with 2 of 3 nodes", "on purpose")
	s.alice.does(unseal)
	s.bob.does(unseal)
	s.completes(s.alice)
}

func (s *story) forget() {
	s.bob.logsIn().does("imagebuild shares forget prod --yes --node "+s.address(1), "remembers no share")
	s.losePowerAndWait("must unseal prod-2.", "must enrol prod-2.")
	s.bob.does(unseal)
	s.completes(s.alice)
}

func (s *story) losePowerAndWait(texts ...string) {
	for _, m := range s.machines {
		m.cutPower()
	}
	s.alice.gets(waitsForPeople, up, texts...)
}
