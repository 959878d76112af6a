package validate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/addresstemplate"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Image is what a node.hcl is checked against.
type Image struct {
	Server     server.Product
	Parameters map[string]string // all that the bake had
	Release    release.Version   // of the server; zero: unknown
	// Level is that in the manifest, or [feature.Current] before the bake.
	Level feature.Level
	// Assumed means that the user has named no image, and that Parameters are the defaults. What another value of a
	// parameter would allow is then only a notice.
	Assumed bool
	// Platform is that of the image's profile, or empty if it is unknown or the node has a seed.
	Platform string
	// InCloud means that a cloud launches the node, whatever the profile is.
	InCloud bool
	// Installed means that the host is not an immutable node.
	Installed bool
	// Unattended means that an answer file installs that host, so that it has neither logins nor credentials.
	Unattended bool
	// SinkVolume means that the image may mount a volume at [node.BootstrapDirectory] itself.
	SinkVolume bool
	// Past are the phases that the nodes have behind them, whose rules do not apply.
	Past []Phase
	// Lenient are the phases that the nodes may not go through, whose refusals are only notices.
	Lenient []Phase
}

func (i Image) hasNoShell() bool { return !i.Installed || i.Unattended }

// Result is the result of [Check].
type Result struct {
	File     string    `json:"file"`
	Valid    bool      `json:"valid"`
	Mistakes []Finding `json:"mistakes"`
	Notices  []Finding `json:"notices"`

	// The other fields are set only for a valid file.
	Config       *node.Config       `json:"-"`
	Digest       string             `json:"digest,omitempty"` // as in the report of a node that uses the file
	ServerConfig string             `json:"server_config,omitempty"`
	References   []node.Reference   `json:"references,omitempty"` // which the node must be able to read
	Destinations []node.Destination `json:"destinations,omitempty"`
}

// Finding is a mistake or a notice.
type Finding struct {
	Line    int    `json:"line,omitempty"` // 0: it concerns the whole file
	Column  int    `json:"column,omitempty"`
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

// Text formats the finding as FILE:LINE: MESSAGE, which editors and CI systems recognize, with the hint below it.
func (f Finding) Text(file string) string {
	place := file
	if f.Line > 0 {
		place = fmt.Sprintf("%s:%d", file, f.Line)
	}
	return hints.Text(page.Printable(place+": "+strings.TrimPrefix(f.Message, file+" ")), page.Printable(f.Hint))
}

// sampleNodeID stands for the id that a node makes at its first boot.
const sampleNodeID = "NODE-ID"

// Check reads a node.hcl as a node of the image would. Its error is about the image, not about the file.
func Check(name string, content []byte, image Image) (Result, error) {
	baked, err := render.BakedFrom(image.Parameters)
	if err != nil {
		return Result{}, err
	}
	r := Result{File: name, Mistakes: []Finding{}, Notices: []Finding{}}
	document, err := source.AsText(source.Document{Source: name, Content: content})
	if err != nil {
		r.Mistakes = findings(err)
		return r, nil
	}
	against := baked.Image(image.Server.ID)
	config, err := node.Parse(name, document.Content, against)
	var misfit error
	if err != nil && image.Assumed {
		misfit, against.Bounds = err, nil
		config, err = node.Parse(name, document.Content, against)
	}
	if err != nil {
		r.Mistakes = findings(err)
		return r, nil
	}
	r.Mistakes = append(r.Mistakes, checkTemplates(config, document.Content, baked)...)
	r.Mistakes = append(r.Mistakes, image.checkAdditions(document.Content, node.Schema(against))...)
	n := image.node(config, baked)
	assumed := findings(misfit)
	for _, rule := range rules {
		switch {
		case slices.Contains(image.Past, rule.at):
		case slices.Contains(image.Lenient, rule.at):
			r.Notices = append(r.Notices, findings(rule.check(n))...)
		case image.Assumed && len(rule.parameters) > 0:
			assumed = append(assumed, findings(rule.check(n))...)
		default:
			r.Mistakes = append(r.Mistakes, findings(rule.check(n))...)
		}
	}
	mistakes, notices := image.checkPlatform(config)
	r.Mistakes = append(r.Mistakes, mistakes...)
	r.Notices = append(r.Notices, notices...)
	for _, f := range assumed {
		f.Message = "an image with the default parameters would refuse this: " + f.Message
		r.Notices = append(r.Notices, f)
	}
	r.Notices = append(r.Notices, slices.Concat(Notices(config, baked), zoneNotice(config), n.sealNotices(), staticKeyNotice(config))...)
	if !slices.Contains(image.Past, Bootstrap) {
		r.Notices = append(r.Notices, n.volumeNotices()...)
	}
	if len(r.Mistakes) > 0 {
		return r, nil
	}
	r.Valid, r.Config, r.Digest = true, config, node.Digest(document.Content)
	r.References, r.Destinations = config.References(), config.Destinations("")
	sample := *config
	sample.NodeID, sample.Audit = sampleNodeID, render.AuditDevices(image.Server, config.Audit)
	r.ServerConfig = string(render.ServerConfig(image.Server, sample, baked))
	return r, nil
}

// Refuses is [Node.Refuses] for a node of the image.
func (i Image) Refuses(config *node.Config, at Phase) error {
	baked, err := render.BakedFrom(i.Parameters)
	if err != nil {
		return err
	}
	return i.node(config, baked).Refuses(at)
}

// node describes a node of the image.
func (i Image) node(config *node.Config, baked render.Baked) Node {
	n := Node{
		Config: config, Baked: baked, Now: time.Now(),
		OwnsNetwork: !i.Installed, Encrypts: i.Parameters["data_encryption"] == "tpm",
	}
	n.HasNoShell = i.hasNoShell()
	n.sinkVolume = i.SinkVolume
	n.ServesShares = config != nil && config.Operator != nil
	if i.Server.ID == "openbao" {
		n.IsOpenBao = true
		n.OpenBao = i.Release
	}
	return n
}

// findings lists every mistake in an error, also those that a console has no room for.
func findings(err error) (list []Finding) {
	switch e := err.(type) {
	case nil:
	case node.ConfigErrors:
		for _, mistake := range e {
			list = append(list, Finding{mistake.Line, mistake.Column, mistake.Problem, mistake.Hint})
		}
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			list = append(list, findings(inner)...)
		}
	default:
		message, hint := hints.Line(err), hints.Of(err)
		list = append(list, Finding{Message: message, Hint: hint})
	}
	return list
}

// checkTemplates checks what the node would find only when it resolves its addresses.
func checkTemplates(config *node.Config, content []byte, baked render.Baked) (list []Finding) {
	for _, a := range []struct {
		key, text string
		port      int
		check     func(string) error
	}{
		{"api_addr", config.APIAddr, baked.APIPort, node.CheckURL},
		{"cluster_addr", config.ClusterAddr, baked.ClusterPort, node.CheckClusterURL(baked.ClusterPort)},
	} {
		if !node.Templated(a.text) {
			continue
		}
		sample, err := addresstemplate.Sample(a.text)
		if err == nil {
			sample = strings.Replace(sample, "["+addresstemplate.SampleAddress+"]", "[2001:db8::1]", 1)
			err = a.check(node.TrimURL(sample))
		}
		if err != nil {
			assignment := regexp.MustCompile(`^\s*` + a.key + `\s*=`)
			line := slices.IndexFunc(strings.Split(string(content), "\n"), assignment.MatchString) + 1
			list = append(list, Finding{
				Line: line, Message: fmt.Sprintf("%s: %s", a.key, strings.TrimPrefix(err.Error(), "template: address:1: ")),
				Hint: fmt.Sprintf(`write a template of go-sockaddr and a port, as in "https://{{ GetPrivateIP }}:%d"`, a.port),
			})
		}
	}
	return list
}
