package surface

import packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

// Artifact is what other components of Packer know of an artifact: its builder's id, and its state by name.
func Artifact(a packersdk.Artifact, states ...string) Promises {
	all := Promises{a.BuilderId(): "builder id"}
	for _, name := range append(states, "generated_data") {
		if a.State(name) != nil {
			all[a.BuilderId()+" state "+name] = "state"
		}
	}
	return all
}
