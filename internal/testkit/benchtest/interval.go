package benchtest

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Interval contains the true value of a ratio with a confidence of about 95 %.
type Interval struct{ Low, High float64 }

const resamples = 1000

// Compare completes a row from rounds in which both sides took turns. figure reduces the rounds of one side to a duration.
// The interval comes from drawing whole rounds again at random, which keeps what the sides of a round have in common.
func Compare[R any](r Row, own, peer []R, figure func([]R) time.Duration) Row {
	r.Took = figure(own)
	r.PeerTook = figure(peer)
	random := rand.New(rand.NewPCG(1, 1))
	ratios := make([]float64, resamples)
	drawn := make([]R, len(own))
	drawnOfPeer := make([]R, len(own))
	for i := range ratios {
		for j := range own {
			round := random.IntN(len(own))
			drawn[j] = own[round]
			drawnOfPeer[j] = peer[round]
		}
		ratios[i] = float64(figure(drawn)) / float64(figure(drawnOfPeer))
	}
	slices.Sort(ratios)
	const tail = resamples / 100 // less than 2.5 %, because a dozen rounds understate their own spread
	r.Interval = &Interval{ratios[tail], ratios[resamples-1-tail]}
	return r
}

// IsUndecided reports whether the row needs more rounds, because its interval contains its goal.
func (r Row) IsUndecided() bool {
	return r.Interval != nil && r.Interval.Low <= r.Goal && r.Goal < r.Interval.High
}
