package clusterstatus

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Warning is the condition of an alert that is no task. It has passed, may pass by itself, or cannot be ended by a command.
type Warning struct {
	operator.Warning
	On []string `json:"on"`
}

// collectWarnings names each warning once, with all nodes that have it.
func (c *collector) collectWarnings() {
	for _, n := range c.view.Select(clusterdir.Node.Answers) {
		for _, own := range n.Status.Warnings {
			i := slices.IndexFunc(c.Warnings, func(w Warning) bool { return w.Warning == own })
			if i < 0 {
				i = len(c.Warnings)
				c.Warnings = append(c.Warnings, Warning{Warning: own})
			}
			c.Warnings[i].On = append(c.Warnings[i].On, n.Name)
		}
	}
}

// WarningSentences contain what nodes have sent.
func (r *Report) WarningSentences() (sentences []clusterdir.Task) {
	for _, w := range r.Warnings {
		sentences = append(sentences, clusterdir.Task{Text: fmt.Sprintf("On %s, %s.", strings.Join(w.On, ", "), w.Warning)})
	}
	return sentences
}
