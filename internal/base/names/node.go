package names

import (
	"os"
	"regexp"
	"strings"
	"sync"
)

// awsNodeID is the id of a node on EC2: the instance's id, and a random part.
var awsNodeID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(i-[0-9a-f]+)-[0-9a-f]{8}$`) })

// Node returns the name by which people know a node: its host name, or else its EC2 instance, or else its id. Unlike
// the id, the name passes to a replacement, and two nodes may have been given the same one.
func Node(hostname, nodeID string) string {
	first, _, _ := strings.Cut(hostname, ".")
	if IsHost(hostname) && first != "localhost" {
		return hostname
	}
	return awsNodeID().ReplaceAllString(nodeID, "$1")
}

// ThisNode is [Node] for the node that the process runs on. It reads no file, so it works in every sandbox.
func ThisNode(nodeID string) string {
	hostname, _ := os.Hostname() // Without one, the id names the node.
	return Node(hostname, nodeID)
}
