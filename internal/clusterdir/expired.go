package clusterdir

import (
	"slices"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// AllowsGenerateRoot reports whether the node's server lets the key holders generate a root token without a login.
func (n Node) AllowsGenerateRoot() bool {
	return n.Answers() && slices.Contains(n.Status.Notices, node.GenerateRootNotice)
}

// IsUnrecognized reports whether this computer has never reached the node, and the node's certificate has expired.
func (n Node) IsUnrecognized() bool { return !n.Answers() && nodeclient.HasOnlyWrongDates(n.Err) }

// RecognitionTasks leaves it to a person to accept such nodes, because a stolen certificate would look the same.
func (v View) RecognitionTasks(dir Directory) []Task {
	unknown := v.Select(Node.IsUnrecognized)
	if len(unknown) == 0 {
		return nil
	}
	return []Task{{Commands: []string{dir.Command("node status", "--accept-expired")},
		Text: "This computer has never reached " + List(unknown) + ", whose certificates are not valid now. " +
			"If this computer's clock is right, and these addresses are still your machines', accept their keys."}}
}
