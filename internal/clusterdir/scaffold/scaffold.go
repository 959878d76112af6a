// Package scaffold writes the directory of a new cluster, for imagebuild init.
package scaffold

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/adopt"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// Request is a command line of init.
type Request struct {
	Dir       clusterdir.Directory
	Platforms []clusterdir.Platform
	// Flags contains the values of those [Flags] that were given.
	Flags map[string][]string
	// Terminal is nil if nobody can be asked.
	Terminal Terminal
	Identity *holder.Identity
}

// Result describes a new directory.
type Result struct {
	Cluster, Hostname, Platform string
	Nodes                       int
	Holders                     keyshares.Roster
	Admins                      []string
	// Approvers can approve a new admin if the only admin's key is lost. There may be none.
	Approvers keyshares.Roster
	// Editable are the files that describe the machines and the image.
	Editable []string
	// Advice is what a person must do before up, and Later what follows it.
	Advice, Later []string
	Warnings      []string
}

// draft is a new directory in memory.
type draft struct {
	settings  clusterdir.Settings
	adopted   *adopt.Result // nil: the cluster is new
	clientCAs []byte        // that the adopted API admits, as they were given
	people    *people
	approvers keyshares.Roster
	platform  clusterdir.Draft
	files     map[string][]byte
}

// Init writes a whole directory, or nothing. It replaces no file. If it fails, it shows what a person has answered.
func Init(ctx context.Context, r Request) (*Result, error) {
	if err := checkTarget(r.Dir); err != nil {
		return nil, err
	}
	v := &interview{Request: r, answers: map[string]answer{}}
	result, err := v.run(ctx)
	if err != nil {
		v.showAnswers()
	}
	return result, err
}

func (v *interview) run(ctx context.Context) (*Result, error) {
	platform, err := v.choosePlatform()
	if err != nil {
		return nil, err
	}
	d := &draft{}
	d.settings.Answers = map[string][]string{platformFlag: {platform.Name()}}
	d.settings, err = v.settle([]clusterdir.Question{fromQuestion()}, d.settings, nil)
	if err != nil {
		return nil, err
	}
	people := newPeopleReader(v.Identity)
	questions := slices.Concat(v.commonQuestions(people), caQuestions(), adoptionQuestions(), platform.Questions(),
		serviceQuestions(), bake.Questions())
	if from := d.settings.Answer(fromFlag); from != "" {
		if err := d.readAdopted(from); err != nil {
			return nil, fmt.Errorf("--%s: %w", fromFlag, err)
		}
		d.adjust(questions)
	} else if len(v.Flags[caFlag])+len(v.Flags[caKeyFlag]) > 0 {
		askForCompanyCA(questions)
	}
	if !isLab(d.settings) && d.adopted == nil && len(v.Flags[thresholdFlag]) == 0 {
		requireHolders(questions)
	}
	_, err = v.settle(questions, d.settings, func(s clusterdir.Settings) error {
		if err := d.readPeople(s, people); err != nil {
			return err
		}
		if err := checkDefaultThreshold(d.settings); err != nil && !v.isStated(thresholdFlag) {
			return err
		}
		return d.compose(platform)
	})
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return d.save(v.Request)
}

// readPeople replaces whatever an earlier attempt has left in the draft.
func (d *draft) readPeople(s clusterdir.Settings, people *peopleReader) (err error) {
	*d = draft{settings: s, adopted: d.adopted, files: map[string][]byte{}}
	d.people, err = people.readAll(&d.settings)
	return err
}

// makeKeys also enters into the settings what the platform must know of them.
func (d *draft) makeKeys() (*keys.Set, error) {
	root, err := d.importedRoot()
	if err != nil {
		return nil, err
	}
	set, err := keys.Make(d.settings.Cluster, d.people.all(), root)
	if err != nil {
		return nil, err
	}
	d.approvers, err = set.SplitKey(d.settings.Holders)
	if err != nil {
		return nil, err
	}
	if d.adopted == nil {
		set.SetThreshold(d.settings.Holders.Threshold)
		return set, nil
	}
	return set, d.addCredentials(set)
}

// compose makes all files.
func (d *draft) compose(platform clusterdir.Platform) error {
	set, err := d.makeKeys()
	if err != nil {
		return err
	}
	if err := d.readReceiver(); err != nil {
		return err
	}
	d.platform, err = platform.Draft(d.settings)
	if err != nil {
		return err
	}
	if err := d.completeRoot(set); err != nil {
		return err
	}
	for name, content := range d.platform.Secrets {
		if err := set.AddSecret(name, content); err != nil {
			return err
		}
	}
	if d.adopted != nil {
		if err := d.adoptImage(); err != nil {
			return err
		}
	}
	d.addShipping()
	image, err := bake.Draft(d.settings, d.platform.Image)
	if err != nil {
		return err
	}
	maps.Copy(d.files, image)
	maps.Copy(d.files, d.platform.Files)
	maps.Copy(d.files, set.Files)
	return d.addCompanions()
}

// save writes the user's new key first, because the directory would be useless without it.
func (d *draft) save(r Request) (*Result, error) {
	result := d.result(r.Dir)
	identity := r.Identity
	if d.people.ownKey != nil {
		path, err := d.people.saveOwnKey()
		if err != nil {
			return nil, fmt.Errorf("save a key for you: %w", err)
		}
		identity = holder.NewIdentity(path, nil)
		result.Advice = append(result.Advice, "Back up "+path+". It is your new private key, and it has no passphrase.")
	}
	if err := write(r.Dir, d.files); err != nil {
		return nil, fmt.Errorf("write %s: %w", r.Dir, err)
	}
	if err := checkCaller(r.Dir, identity); err != nil {
		result.Warnings = append(result.Warnings, "You cannot run up without the private key of an admin, which --identity names: "+hints.Line(err)+".")
	}
	return result, nil
}

func checkCaller(dir clusterdir.Directory, identity *holder.Identity) error {
	grant, content, err := keys.Identify(dir, identity)
	clear(content)
	if err == nil && grant.Role != operator.Admin {
		return fmt.Errorf("%s is a %s", grant.Name, grant.Role)
	}
	return err
}

func (d *draft) result(dir clusterdir.Directory) *Result {
	s := d.settings
	r := &Result{
		Cluster: s.Cluster, Hostname: s.Hostname, Platform: s.Answer(platformFlag), Nodes: s.Nodes,
		Holders: s.Holders, Admins: namesOf(d.people.admins), Approvers: d.approvers,
		Editable: append(slices.Sorted(maps.Keys(d.platform.Files)), bake.TemplateFile),
		Advice:   d.platform.Advice, Warnings: slices.Concat(d.people.guesses, d.warnings()),
	}
	if d.adopted != nil {
		r.Cluster = d.adopted.Config.ClusterName
		r.Advice = append(d.moveAdvice(dir), r.Advice...)
		r.Later = d.afterUp(dir)
	}
	return r
}

func (d *draft) warnings() []string {
	s := d.settings
	if isLab(s) {
		return nil
	}
	var all []string
	hasOneKey := len(d.people.admins) == 1 && len(d.approvers.Holders) == 0
	switch {
	case s.Adopted == nil && !s.Holders.SurvivesLoss():
		all = append(all, "With the threshold that you have stated, every key holder is required, so one lost key can lose all data.")
	case hasOneKey:
		all = append(all, "Only the key of "+d.people.admins[0].Name+" opens the directory and the backups. "+
			"Add key holders until there are three, or a second admin.")
	}
	if s.Nodes < 3 {
		all = append(all, "With fewer than three nodes, the cluster stops whenever one of them does.")
	}
	return all
}
