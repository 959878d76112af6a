package mistakes

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// history is what has happened to the cluster before the command.
type history string

const (
	runs       history = "has kept its quorum"
	outage     history = "has had an outage"
	moved      history = "has moved to new addresses"
	wasRebuilt history = "was recovered while members were off, which have returned"
)

// comeback is how the members return that a recovery has left out.
type comeback string

const (
	besideRecovered comeback = "while the recovered members serve"
	withRecovered   comeback = "after a power cut, together with the recovered members"
	beforeRecovered comeback = "after a power cut, before the recovered members"
)

// verb is a command of imagebuild node.
type verb string

const (
	recovers verb = "recover"
	resets   verb = "reset"
	restarts verb = "restart"
	reboots  verb = "reboot"
	reloads  verb = "reload"
	upgrades verb = "upgrade"
)

type mistake string

const (
	noMistake      mistake = "no mistake"
	wrongMember    mistake = "the name of another member"
	wrongCluster   mistake = "the name of a node of another cluster"
	onlyOneNode    mistake = "a selection of one node"
	wrongFirewall  mistake = "a mistyped firewall"
	wrongSeal      mistake = "a mistyped seal"
	wrongImage     mistake = "an image that does not work"
	expiredCert    mistake = "an expired certificate"
	expiredLogin   mistake = "expired logins of the agents"
	nameServerDown mistake = "a failing name server"
	lostContext    mistake = "a context that knows one node"
	interruption   mistake = "an interruption"
	powerCut       mistake = "a power cut of the node at work"
	secondOperator mistake = "a second operator"
)

// mistakesOf lists the mistakes that only some commands allow.
var mistakesOf = map[verb][]mistake{
	recovers: {wrongMember, wrongMember, wrongCluster, onlyOneNode},
	resets:   {wrongMember, wrongMember, wrongCluster},
	restarts: {wrongMember, wrongCluster, expiredLogin, expiredLogin},
	reboots:  {wrongMember, wrongCluster, expiredLogin},
	reloads:  {wrongFirewall, wrongFirewall, wrongSeal, expiredCert, expiredCert},
	upgrades: {wrongImage, wrongImage, wrongMember},
}

// nobody stands for no machine, and for all machines as the target of a command.
const nobody = -1

// story is what a seed has drawn. The machines are numbered: first the voters, then the newcomer, then the stranger.
type story struct {
	Voters   int
	Shamir   bool
	Newcomer bool // one more member joins last, and has not been promoted yet

	History  history
	Stale    []int // they miss the second half of the writes
	Off      []int // they are off during the command, or during the earlier recovery
	CutOff   int   // the other members cannot reach it
	Broken   int   // its server does not start
	Comeback comeback
	Namesake bool // the stranger's cluster has the same name

	Verb    verb
	Mistake mistake
	Victim  int // the machine that the mistake is about
	// Moment counts the sentences of progress until an interruption or a power cut.
	Moment int
	// A second operator runs this verb. Each of the two takes some time to read the plan.
	OtherVerb verb
	Delays    [2]time.Duration
}

func (s story) newcomer() int { return s.Voters }
func (s story) stranger() int { return s.Voters + 1 }

// members returns the machines of the cluster.
func (s story) members() []int {
	var all []int
	for i := range s.Voters {
		all = append(all, i)
	}
	if s.Newcomer {
		all = append(all, s.newcomer())
	}
	return all
}

func (s story) uses(v verb) bool { return s.Verb == v || s.OtherVerb == v }

// hasNoExcuse reports whether the command must succeed, because it is right and the cluster is whole.
func (s story) hasNoExcuse() bool {
	isWhole := s.History == runs && len(s.Off) == 0 && s.CutOff == nobody && s.Broken == nobody
	isRight := s.Mistake == noMistake || s.Mistake == interruption || s.Mistake == lostContext
	return isWhole && isRight && s.Verb != recovers
}

func (s story) String() string {
	type fields story
	return fmt.Sprintf("%+v", fields(s))
}

func draw(seed uint64) story {
	random := rand.New(rand.NewPCG(seed, 49))
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	some := func(of, atMost int) []int { return random.Perm(of)[:random.IntN(atMost+1)] }

	s := story{Voters: pick(random, 3, 3, 5), Shamir: oneIn(3), Newcomer: oneIn(5), CutOff: nobody, Broken: nobody, Namesake: oneIn(2)}
	minority := s.Voters / 2
	s.Verb = pick(random, recovers, recovers, recovers, resets, restarts, reboots, reloads, reloads, upgrades)
	switch s.Verb {
	case recovers:
		s.History = pick(random, runs, outage, outage, outage, moved, moved, moved, wasRebuilt, wasRebuilt)
	case resets:
		s.History = pick(random, runs, outage, wasRebuilt)
	default:
		s.History = pick(random, runs, runs, runs, runs, outage)
	}
	s.Stale = some(s.Voters, minority)
	switch s.History {
	case runs:
		s.Off = some(s.Voters, minority)
	case wasRebuilt:
		s.Off = random.Perm(s.Voters)[:minority+1+random.IntN(minority)]
	default:
		s.Off = some(s.Voters, s.Voters-1)
	}
	// The worst case is rare by chance: the smallest quorum survives, and only one of its members has the last writes.
	hasFailed := s.History == outage || s.History == moved
	if hasFailed && oneIn(3) {
		order := random.Perm(s.Voters)
		s.Stale = order[:minority]
		s.Off = order[minority : 2*minority]
	}
	if oneIn(6) {
		s.CutOff = random.IntN(s.Voters)
	}
	if oneIn(6) {
		s.Broken = random.IntN(s.Voters)
	}

	mistakes := []mistake{noMistake, nameServerDown, lostContext, interruption, powerCut, secondOperator}
	s.Mistake = pick(random, append(mistakes, mistakesOf[s.Verb]...)...)
	s.Victim = random.IntN(s.Voters)
	s.Moment = 1 + random.IntN(pick(random, 3, 12))
	if s.Mistake == secondOperator {
		s.OtherVerb = pick(random, s.Verb, s.Verb, recovers, resets, restarts)
		for i := range s.Delays {
			s.Delays[i] = time.Duration(random.Int64N(int64(pick(random, 100*time.Millisecond, 20*time.Second))))
		}
	}
	if s.History == wasRebuilt {
		s.Comeback = pick(random, besideRecovered, withRecovered, beforeRecovered)
	}
	return s
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
