package slot

import "errors"

// CheckAlone returns an error if any image but the running one may still start without being staged anew.
func (n Node) CheckAlone() error {
	if !n.HasSlots() {
		return nil
	}
	state, err := n.State()
	if err != nil {
		return err
	}
	if state.Trial != nil || state.Staged != nil {
		return errors.New("an upgrade has not ended")
	}
	running, err := n.RootHash()
	if err != nil {
		return err
	}
	reader := step{Node: n, running: running}
	_, others, err := reader.entries()
	if err != nil {
		return err
	}
	if len(others) > 0 {
		return errors.New("the boot loader still has an entry of another image")
	}
	return nil
}
