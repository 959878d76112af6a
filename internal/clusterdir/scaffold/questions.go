package scaffold

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/threshold"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// The flags that all platforms have.
const (
	platformFlag  = "platform"
	nameFlag      = "name"
	clusterFlag   = "cluster"
	serverFlag    = "server"
	nodesFlag     = "nodes"
	holderFlag    = "holder"
	thresholdFlag = "threshold"
	adminFlag     = "admin"
	readerFlag    = "reader"
	uiFlag        = "ui"
)

// MaxNodes is the size of the largest new cluster.
const MaxNodes = 9

// isLab reports whether the cluster is only for trying things out.
func isLab(s clusterdir.Settings) bool {
	return s.Answer(platformFlag) == "lab" || s.Answer(platformFlag) == control.Container
}

func always(value string) func(clusterdir.Settings) []string {
	return func(clusterdir.Settings) []string { return []string{value} }
}

func (r Request) platformQuestion() clusterdir.Question {
	var all []string
	for _, p := range r.Platforms {
		all = append(all, p.Name())
	}
	return clusterdir.Question{Flag: platformFlag, Clean: strings.ToLower, Check: oneOf(all...),
		Usage:  "`PLATFORM` on which the cluster runs: " + strings.Join(all, ", "),
		Prompt: "Platform (" + strings.Join(all, ", ") + ")"}
}

func (r Request) commonQuestions(people *peopleReader) []clusterdir.Question {
	return []clusterdir.Question{
		{Flag: nameFlag, Clean: machines.CleanHost, Check: checkHostname, Default: labHostname,
			Usage:  "DNS `NAME` under which clients will reach the cluster",
			Prompt: "DNS name under which clients will reach the cluster, such as vault.example.net"},
		{Flag: clusterFlag, Check: checkCluster, Default: r.nameOfDirectory,
			Usage:  r.clusterUsage(),
			Prompt: "Name of the cluster"},
		{Flag: serverFlag, Clean: strings.ToLower, Check: oneOf("vault", "openbao"), Default: always("vault"),
			Usage:  "`SERVER` to run: vault, which is the default, or openbao",
			Prompt: "Server (vault, openbao)"},
		{Flag: nodesFlag, Check: numberUpTo(MaxNodes), Default: always("3"),
			Usage:  "`NUMBER` of nodes; the default is 3",
			Prompt: "Number of nodes"},
		{Flag: holderFlag, Optional: true, Repeated: true, Check: people.checkWithKey, Fits: people.fits(holderFlag),
			Usage: "a key holder as `NAME=KEY`, with a public SSH or age key or its file; production needs three, " +
				"so that one key can be lost; in a lab or with --threshold 1, the default is you alone",
			Prompt: "Key holders as NAME=FILE, with a public SSH or age key (none: you alone)"},
		{Flag: thresholdFlag, Check: numberUpTo(20), Fits: fitsHolders, Default: majority,
			Usage: "`NUMBER` of key holders who must act together; the default is the majority; outside a lab, " +
				"state it if it requires every holder",
			Prompt: "Number of key holders who must act together"},
		{Flag: adminFlag, Optional: true, Repeated: true, Check: people.check, Fits: people.fits(adminFlag),
			Usage:  "an admin, who gets all private keys and needs no second person, as `NAME=KEY` or a holder's name; the default is you alone",
			Prompt: "Admins, who can each read all secrets and need no second person, as NAME=FILE or a holder's name (none: you alone)"},
		{Flag: readerFlag, Optional: true, Repeated: true, Check: people.checkWithKey, Fits: people.fits(readerFlag),
			Usage:  "a person or a CI job that may only look, as `NAME=KEY`",
			Prompt: "People or CI jobs that may only look, as NAME=FILE"},
	}
}

// serviceQuestions follow those of the platform, because the log receiver must fit its network.
func serviceQuestions() []clusterdir.Question {
	return append(logQuestions(), clusterdir.Question{Flag: uiFlag, Clean: cleanYesOrNo, Check: oneOf("yes", "no"), Default: always("no"),
		Applies: func(s clusterdir.Settings) bool { return s.Adopted == nil }, // An existing cluster keeps its setting.
		Usage:   "`ANSWER` to whether the server offers its web UI: yes, or no, which is the default",
		Prompt:  "Turn the server's web UI on (yes, no)"})
}

func cleanYesOrNo(value string) string {
	switch strings.ToLower(value) {
	case "yes", "y", "on", "true":
		return "yes"
	case "no", "n", "off", "false":
		return "no"
	}
	return value
}

func labHostname(s clusterdir.Settings) []string {
	if isLab(s) {
		return []string{"vault.lab"}
	}
	return nil
}

// separators are the ASCII characters that a cluster's name cannot contain. Dropping other letters would garble a name.
var separators = regexp.MustCompile(`[^-a-z0-9[:^ascii:]]+`)

func (r Request) nameOfDirectory(clusterdir.Settings) []string {
	name := strings.ToLower(filepath.Base(string(r.Dir)))
	name = strings.Trim(separators.ReplaceAllString(name, "-"), "-")
	if checkCluster(name) != nil {
		return nil
	}
	return []string{name}
}

func (r Request) clusterUsage() string {
	if r.Dir == "" || r.nameOfDirectory(clusterdir.Settings{}) != nil {
		return "`NAME` of the cluster; the default is the name of DIR, with dashes in place of other punctuation"
	}
	return fmt.Sprintf("`NAME` of the cluster; the directory's name %q cannot be used, because a cluster's name has %s",
		filepath.Base(string(r.Dir)), clusterNameRule)
}

func majority(s clusterdir.Settings) []string {
	return []string{strconv.Itoa(threshold.Majority(len(s.Answers[holderFlag])))}
}

// requireHolders asks for the key holders of a production cluster, of whom the user alone would be too few.
func requireHolders(questions []clusterdir.Question) {
	for i := range questions {
		if q := &questions[i]; q.Flag == holderFlag {
			q.Optional = false
			q.Prompt = "Key holders as NAME=FILE, with a public SSH or age key; name three, so that one key can be lost"
		}
	}
}

// checkDefaultThreshold refuses a new production cluster that would not survive the loss of one key.
func checkDefaultThreshold(s clusterdir.Settings) error {
	problem := threshold.CheckLoss(s.Holders.Threshold, len(s.Holders.Holders))
	if isLab(s) || s.Adopted != nil || problem == nil {
		return nil
	}
	return clusterdir.AnswerError{Flag: holderFlag,
		Err: hints.With(problem, fmt.Sprintf("name three holders; to accept that risk, pass --%s %d", thresholdFlag, s.Holders.Threshold))}
}

func fitsHolders(s clusterdir.Settings, value string) error {
	required, _ := strconv.Atoi(value) // The question has checked it.
	return threshold.Check(required, max(len(s.Answers[holderFlag]), 1))
}

func oneOf(values ...string) func(string) error {
	return func(value string) error {
		if !slices.Contains(values, value) {
			return fmt.Errorf("%q is not one of %s", value, strings.Join(values, ", "))
		}
		return nil
	}
}

func numberUpTo(most int) func(string) error {
	return func(value string) error {
		if n, err := strconv.Atoi(value); err != nil || n < 1 || n > most {
			return fmt.Errorf("%q is not a number from 1 to %d", value, most)
		}
		return nil
	}
}

// clusterName leaves room for the numbers of machines in a DNS label.
var clusterName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$`)

const clusterNameRule = "up to 40 lower-case letters, digits and dashes, in ASCII"

func checkCluster(value string) error {
	if !clusterName.MatchString(value) {
		return hints.With(fmt.Errorf("%q cannot be the name of a cluster", value), "use "+clusterNameRule)
	}
	return nil
}

func checkHostname(value string) error {
	if err := machines.CheckHost(value); err != nil {
		return err
	}
	var scope pki.Scope
	if scope.Add(value) != nil || len(scope.Domains) == 0 {
		return hints.With(fmt.Errorf("%q is an IP address, and not a DNS name", value), "write it as vault.example.net; it need not exist yet")
	}
	reserved := []string{node.AdminDomain, node.BreakGlassDomain}
	if slices.ContainsFunc(reserved, scope.Contains) || names.InDomains(scope.Domains[0], reserved) {
		return fmt.Errorf("%q overlaps the names with which people log in", value)
	}
	return nil
}

// Flag is a flag of init, which stands for the questions of one or more platforms.
type Flag struct {
	Name, Usage string
	Repeated    bool
	// Platforms is empty if all platforms have the flag.
	Platforms []string
}

// Flags returns the flags for all questions.
func Flags(platforms []clusterdir.Platform) []Flag {
	r := Request{Platforms: platforms}
	var flags []Flag
	add := func(questions []clusterdir.Question, owner ...string) {
		for _, q := range questions {
			i := slices.IndexFunc(flags, func(f Flag) bool { return f.Name == q.Flag })
			if i < 0 {
				i = len(flags)
				flags = append(flags, Flag{Name: q.Flag, Usage: q.Usage})
			}
			flags[i].Repeated = flags[i].Repeated || q.Repeated
			flags[i].Platforms = append(flags[i].Platforms, owner...)
		}
	}
	add([]clusterdir.Question{r.platformQuestion()})
	add(r.commonQuestions(newPeopleReader(nil)))
	add(caQuestions())
	add(serviceQuestions())
	add(bake.Questions())
	for _, p := range platforms {
		add(p.Questions(), p.Name())
	}
	add([]clusterdir.Question{fromQuestion()}, adoptingPlatforms...)
	add(adoptionQuestions(), adoptingPlatforms...)
	return flags
}
