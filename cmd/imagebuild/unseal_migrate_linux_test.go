package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestUnsealMigratesTheSealInBothDirections(t *testing.T) {
	t.Parallel()
	for first, second := range map[string]string{"shamir": "transit", "transit": "shamir"} {
		t.Run("from "+first, func(t *testing.T) {
			t.Parallel()
			service := servertest.Dev(t, servertest.Binary(t, servertest.Vault), servertest.DevOptions{})
			m := sealMigration{stanzas: map[string]string{"transit": service.TransitSeal(t, "unseal")}}
			m.holderSite = newHolderSite(t, servertest.Variable(), m.stanzas[first])
			m.fetchAll()
			m.server.Write(t, "cubbyhole/proof", map[string]string{"written": "before"}, nil)
			m.migrateTo(second, m.carol)
			m.looksForeign = first == "shamir"
			m.migrateTo(first, m.carol)

			m.admin.does(m.withoutCarol())
			m.alice.does("rekey approve" + m.flagsOf(m.alice))
			m.bob.does("rekey approve" + m.flagsOf(m.bob))
			m.dave.does("rekey approve", "only the new shares are valid")
			m.alice.does("shares fetch", "Saved")
			m.looksForeign = false
			m.migrateTo(second, m.dave, m.carol)
			m.migrateTo(first, m.dave, m.carol)
			m.generateRoot()
		})
	}
}

type sealMigration struct {
	*holderSite
	stanzas map[string]string // by the type of the seal
	// A return to shamir encrypts the root key anew, so the first shares no longer recognise their cluster.
	looksForeign bool
}

func (m sealMigration) flagsOf(p *person) string {
	if !m.looksForeign {
		return ""
	}
	return " --unchecked --share " + p.envelopes()[0].File
}

// migrateTo follows docs/operate/seals.md#change-the-seal with alice and another holder.
func (m sealMigration) migrateTo(seal string, other *person, outdated ...*person) {
	m.config.Extra = m.stanzas["transit"]
	if seal == "shamir" {
		m.config.Extra = strings.Replace(m.config.Extra, "{", "{\n  disabled = true", 1)
	}
	m.cutPower()
	m.alice.cannot("unseal", "imagebuild unseal --migrate")
	m.alice.does("unseal --migrate", "1 of 2")
	for _, p := range outdated {
		p.cannot("unseal --migrate", "a rekey has replaced it")
	}
	other.does("unseal --migrate", "unsealed")
	m.server.AwaitHealth(m.t, http.StatusOK)
	eventually.True(m.t, "the seal is "+seal, time.Minute, func() bool {
		var now keyshares.Unsealing
		err := m.server.Try(http.MethodGet, "sys/seal-status", nil, &now) // It can fail in the middle of the migration.
		return err == nil && now.Type == seal && !now.Migration
	})

	m.config.Extra = m.stanzas[seal]
	m.cutPower()
	if seal == "shamir" {
		m.alice.does("unseal"+m.flagsOf(m.alice), "1 of 2")
		other.does("unseal"+m.flagsOf(other), "unsealed")
	}
	m.server.AwaitHealth(m.t, http.StatusOK) // A standby of OpenBao serves reads too.
	m.server.AwaitServing(m.t)
	m.server.Call(m.t, http.MethodGet, "cubbyhole/proof", nil, nil)
}
