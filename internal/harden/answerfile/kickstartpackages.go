package answerfile

import (
	"fmt"
	"slices"
	"strings"
)

// packageSelection is what the %packages sections of a kickstart select.
type packageSelection struct {
	line               int // of the first section
	noCore             bool
	included, excluded map[string]int // patterns and the lines that have them
	groups             map[string]int // also environments
}

// cockpitGroups are the groups and environments of the RHEL family that have the web console cockpit, by id and by name.
var cockpitGroups = []string{
	"headless-management", "headless management", "server-product-environment", "server", "graphical-server-environment", "server with gui",
	"infrastructure-server-environment", "infrastructure server",
}

// add reads a section. For the same package the last line counts.
func (p *packageSelection) add(section kickstartLine) {
	if p.included == nil {
		p.line, p.included, p.excluded, p.groups = section.line, map[string]int{}, map[string]int{}, map[string]int{}
	}
	line := section.line
	for text := range strings.Lines(section.body) {
		line++
		text, _, _ = strings.Cut(text, "#")
		text = strings.TrimSpace(text)
		without, exclude := strings.CutPrefix(text, "-")
		group, isGroup := strings.CutPrefix(without, "@")
		switch {
		case text == "":
		case isGroup:
			name, _, _ := strings.Cut(strings.TrimPrefix(group, "^"), " --")
			if exclude {
				delete(p.groups, name)
			} else {
				p.groups[name] = line
			}
		case exclude:
			delete(p.included, without)
			p.excluded[without] = line
		default:
			delete(p.excluded, text)
			p.included[text] = line
		}
	}
}

// check reports what allows remote login.
func (p *packageSelection) check() []error {
	var wrong []error
	for pattern, line := range p.included {
		if login := loginPackage(pattern); login != "" {
			wrong = append(wrong, fmt.Errorf("line %d: %%packages: %s %s", line, login, allowsLogin))
		}
	}
	// Every environment has the group core, which Anaconda also installs unasked.
	if (!p.noCore || len(p.groups) > 0) && !p.excludes("openssh-server") {
		wrong = append(wrong, fmt.Errorf("line %d: %%packages: the group core has openssh-server, which %s: add -openssh-server", p.line, allowsLogin))
	}
	for group, line := range p.groups {
		if slices.Contains(cockpitGroups, strings.ToLower(group)) && !p.excludes("cockpit") {
			wrong = append(wrong, fmt.Errorf("line %d: %%packages: %s has cockpit, which %s: add -cockpit", line, group, allowsLogin))
		}
	}
	slices.SortFunc(wrong, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return wrong
}

func (p *packageSelection) excludes(name string) bool {
	for pattern := range p.excluded {
		if matches(architecture.ReplaceAllString(pattern, ""), name) {
			return true
		}
	}
	return false
}
