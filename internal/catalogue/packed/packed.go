// Package packed lets an immutable node know the digests of its programs without reading them.
//
// A bake lists the digests in the root. It then reads the list and each program back from the packed file system. Only
// if all match does it give the dm-verity hash tree the UUID that [VerityUUID] derives from the root hash. The kernel
// shows that UUID, so a node can tell that the list was checked for exactly the root that it runs. A root that was
// packed again has another root hash, and its programs are hashed.
//
// The UUID is not a signature. Whoever can boot a root of their own can also replace hostcheck, which is what Secure
// Boot and attestation prevent.
package packed

import (
	"crypto/sha256"

	"github.com/strongroom/strongroom/internal/base/stored"
)

// Path is where the root contains its [Programs].
const Path = "/usr/lib/strongroom/programs.json"

// Programs lists the server, hostcheck and the plugins.
type Programs struct {
	SHA256 map[string]string `json:"sha256"` // in hex, by absolute path
}

// Format is the format of the file at [Path].
var Format = stored.Format[Programs]{Schema: "strongroom.programs/v1"}

// VerityUUID returns the UUID for the hash tree of a root whose programs match its list.
func VerityUUID(rootHash string) [16]byte {
	sum := sha256.Sum256([]byte("strongroom checked programs\x00" + rootHash))
	return [16]byte(sum[:])
}
