package clusterdir

import (
	"context"
)

// Platform is one kind of place in which clusters run.
type Platform interface {
	// Name is the value of init's flag --platform.
	Name() string
	Questions() []Question
	// Draft writes nothing. It has checked the files that it returns.
	Draft(Settings) (Draft, error)
	// Recognizes reports whether a directory contains this platform's files.
	Recognizes(Directory) bool
	// Open reads and checks those files. It needs no key, no image and no network. The result must also be a
	// Provider of package platform.
	Open(Directory) (Provider, error)
}

// Provider says what and where the nodes of one cluster are. Package platform extends it with their machines. It is safe
// for concurrent use.
type Provider interface {
	Cluster() Cluster
	// Locate says where the nodes are, or will be. It changes nothing, and takes at most a few seconds. The run has no
	// session yet.
	Locate(context.Context, *Run) (Location, error)
	// NodeConfig returns the node.hcl that a node should have, or nil if the directory does not describe the node. It may be
	// outdated until a cloud's template has been applied.
	NodeConfig(context.Context, *Run, Node) ([]byte, error)
}

// Cluster is what the files of a directory say about their cluster.
type Cluster struct {
	Name     string
	Hostname string // in the certificate of every node
	Size     int
	// ClientURL is the address of the listener with a certificate of the company's CA. It is empty without one.
	ClientURL string
	// AuthMount is the path of the cert auth method. Empty means "cert".
	AuthMount string
	// Seal names the seal and its key, for people and for comparisons.
	Seal string
	// NeedsHolders means that key holders must unseal each server after it has started.
	NeedsHolders bool
	// Adopted means that the cluster was there before the directory, so up never initialises it.
	Adopted bool
	// InContainers means that the nodes are the containers of a lab.
	InContainers bool
}

// Location says how this computer reaches the nodes.
type Location struct {
	// Nodes are the addresses of the operator's API, as a context takes them. They are empty if no machine has one yet.
	Nodes []string `json:"nodes,omitempty"`
	// Names are the names of the machines, by their entry in Nodes.
	Names map[string]string `json:"names,omitempty"`
	// Dismissed are the entries in Nodes whose machines a cloud's group has given up, and is terminating or keeps.
	Dismissed []string `json:"-"`
	// Crowded are the entries in Nodes that are a majority in one zone, although a cloud's group has enough others.
	Crowded []string `json:"-"`
	// Proxy is the URL of a lab's proxy, which takes the place of [Directory.Proxy]. It is empty on other platforms.
	Proxy string `json:"-"`
	// Entrances are the addresses on this computer's loopback that lead into a lab. Use [Location.Entrance].
	Entrances map[string]string `json:"-"`
	// Tickets are the fingerprints by which nodes without a certificate are recognized, by their entry in Nodes.
	Tickets map[string]string `json:"-"`
	// Machines are those of an inventory. A group has none.
	Machines []Placement `json:"-"`
}

// Entrance returns the URL under which other programs reach a port of a lab's machine, or of its active node if host is
// empty. It returns "" on other platforms.
func (l Location) Entrance(host, port string) string {
	if address, exists := l.Entrances[host+":"+port]; exists {
		return "https://" + address
	}
	return ""
}

// Step is a piece of work for a plan.
type Step struct {
	// Title is a sentence in the imperative that names its targets.
	Title string
	// Check finds missing tools and permissions. The checks of all steps run before the question. It may be nil.
	Check func(context.Context) error
	// Do looks again before it acts, because earlier steps or other people may have done the work.
	Do func(context.Context) error
	// NeedsImage has the image baked first if this computer lacks it.
	NeedsImage bool
	// OnlyCopiesHere means that the step is due only because this computer lacks a file in [BackupsDir].
	OnlyCopiesHere bool
}

// Pending is the error of a step that cannot go on until people have acted. Nothing has failed.
type Pending struct {
	Tasks []Task
}

func (p *Pending) Error() string { return "the cluster waits for people" }

// Task is something that a person should do.
type Task struct {
	Text     string   `json:"text"` // a complete sentence that says who and why
	Commands []string `json:"commands,omitempty"`
}
