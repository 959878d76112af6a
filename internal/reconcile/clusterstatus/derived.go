package clusterstatus

import "github.com/strongroom/strongroom/internal/clusterdir/derived"

// compareDerived names the facts that the directory states differently in two places.
func (c *collector) compareDerived() error {
	differences, err := derived.Compare(c.run, c.view)
	c.Tasks = append(c.Tasks, differences.Tasks(c.run.Dir)...)
	return err
}
