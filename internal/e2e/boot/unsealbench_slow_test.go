//go:build boot && slow

package boot

import (
	"math"
	"path/filepath"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// unsealedScript prints when the server has logged its unsealing. It pauses first, so that it takes no time from that.
const unsealedScript = `
until sleep 15 && line=$(journalctl --boot --unit vault.service --output short-monotonic | grep 'vault is unsealed'); do :; done
[[ $line =~ ([0-9]+)\.([0-9]{6}) ]]
echo "bench: unsealed ${BASH_REMATCH[1]}${BASH_REMATCH[2]}"
`

// BenchmarkSelfUnseal compares the boots of two nodes after a power cut. Their images differ only in self_unseal. The
// guests' clocks count instructions, as in [BenchmarkBootWaits].
func BenchmarkSelfUnseal(b *testing.B) {
	const allowance = 2 * time.Second
	baked := func(r recipe) string { return filepath.Dir(scripted(b, "After=vault.service", unsealedScript, r)) }

	byTPM := newSeededMachine(b, baked(selfUnsealRecipe("unseal-tpm")), nil)
	n := byTPM.boot(b, byTPM.config)
	verdictOf(b, n)
	byTPM.initialiseAndEnrol(b, n)
	must.NoError(b, n.Kill())

	r := selfUnsealRecipe("unseal-transit")
	delete(r.parameters, baseline.SelfUnseal)
	byTransit := newSeededMachine(b, baked(r), func(m *seededMachine) { m.addTransitSeal(b) })
	n = byTransit.boot(b, byTransit.config)
	verdictOf(b, n)
	_, err := vaultOf(b, n).Sys().InitWithContext(b.Context(), &vault.InitRequest{RecoveryShares: 3, RecoveryThreshold: 2})
	must.NoError(b, err)
	awaitLeading(b, n)
	must.NoError(b, n.Kill())

	for b.Loop() {
		own := byTPM.timeToUnsealed(b)
		peer := byTransit.timeToUnsealed(b)
		goal := float64(peer+allowance) / float64(peer)
		benchtest.Report(b, benchtest.Row{What: "kernel to a server that the TPM has unsealed, at one instruction per nanosecond", Took: own,
			Peer: "transit seal", PeerTook: peer, Goal: math.Floor(1000*goal) / 1000})
	}
}

func (m *seededMachine) addTransitSeal(b *testing.B) {
	program := must.Get(serverBinary(vaultProduct(b), image.AMD64))
	transit := must.Get(imagelab.StartTransit(b.Context(), filepath.Join(b.TempDir(), "transit"), program, m.access.Authority))
	b.Cleanup(func() { transit.Close() })
	must.NoError(b, m.config.Network.Expose(imagelab.TransitPort, transit.Address))
	m.blocks = append(m.blocks, transit.Block())
	m.files[imagelab.SealToken] = must.Get(transit.Token(b.Context())).Reveal()
	m.files[imagelab.SealCA] = m.access.Authority.CA()
}

func (m *seededMachine) timeToUnsealed(b *testing.B) time.Duration {
	config := m.config
	config.InstructionClock = true
	n := m.boot(b, config)
	defer n.Close()
	return microseconds(printed(b, n)("unsealed")[0])
}
