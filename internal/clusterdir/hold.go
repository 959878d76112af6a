package clusterdir

// IsSealedOnPurpose reports whether somebody has sealed the node's server while it ran, and nobody has undone that.
func (n Node) IsSealedOnPurpose() bool { return n.Answers() && n.Status.IsSealedOnPurpose() }

// sealedOnPurpose returns the nodes of the directory that somebody has sealed.
func (v View) sealedOnPurpose() []Node {
	return v.Select(func(n Node) bool { return n.IsSealedOnPurpose() && !v.IsLeftOut(n) })
}

// holdTasks name the commands that undo a seal on purpose. Nothing else does.
func (v View) holdTasks(dir Directory) []Task {
	held := v.sealedOnPurpose()
	if len(held) == 0 {
		return nil
	}
	text := "The seal of " + List(held) + " is held, because somebody has sealed the server on purpose. Neither up nor a waiting holder undoes that. " +
		"Find out why, for example from sys/seal in the audit log. To lift the seal, "
	if held[0].AwaitsHolders() {
		return []Task{{text + "enough key holders run this command.", []string{dir.Command("unseal")}}}
	}
	task := Task{Text: text + "an admin restarts the server, which then unseals itself."}
	for _, n := range held {
		task.Commands = append(task.Commands, dir.Command("node restart", "--node", n.Name))
	}
	return []Task{task}
}

// CheckNoneIsHeld returns [Pending] while a server is sealed on purpose. A replacement could undo that seal.
func (v View) CheckNoneIsHeld(dir Directory) error {
	if len(v.sealedOnPurpose()) == 0 {
		return nil
	}
	again := Task{"Until then, up applies no change to the machines. Run it again afterwards.", []string{dir.Command("up")}}
	return &Pending{Tasks: append(v.Tasks(dir), again)}
}
