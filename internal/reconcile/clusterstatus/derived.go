package clusterstatus

import (
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
)

// compareDerived names the facts that the directory states differently in two places.
func (c *collector) compareDerived() error {
	differences, err := derived.Compare(c.run, c.view)
	c.Tasks = append(c.Tasks, differences.Tasks(c.run.Dir)...)
	return err
}

// compareCross finds the nodes that do not serve the chain of the company's CA as the directory has it.
func (c *collector) compareCross() {
	cross := derived.FactsOf(c.run).Cross(c.run.Dir)
	hasCertificate := func(n clusterdir.Node) bool { return n.Answers() && n.Status.Certificate != nil }
	for _, n := range c.view.Select(hasCertificate) {
		if difference := cross.Difference(n.Presented()); difference != "" {
			c.differs("The certificate chain of %s %s.", n.Name, difference)
		}
	}
}
