package vault

// HAStatus is the data of sys/ha-status. It lacks a standby that is down, or has joined in the last few seconds.
type HAStatus struct{ Nodes []HANode }

// HANode is a member as it announces itself.
type HANode struct {
	APIAddress     string `json:"api_address"`
	ClusterAddress string `json:"cluster_address"`
	Active         bool   `json:"active_node"`
	Version        string `json:"version"`
}

func (n HANode) announces(address string) bool { return n.APIAddress == address }

// SharesAddress reports whether several members announce an API address, which is then that of a load balancer. A member
// is an [HANode], or embeds one.
func SharesAddress[M interface{ announces(string) bool }](members []M, address string) bool {
	announced := 0
	for _, m := range members {
		if m.announces(address) {
			announced++
		}
	}
	return announced > 1
}
