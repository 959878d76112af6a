package cluster

// FormerMember reports whether the marks in a state directory show that this node has belonged to a cluster. clusterID is empty if the mark does
// not contain it.
func FormerMember(stateDir, nodeID string) (clusterID string, was bool, err error) {
	for _, name := range []string{memberMark, retiredMark} {
		m, err := marks{stateDir}.read(name)
		if err != nil {
			return "", false, err
		}
		if m != nil && m.NodeID == nodeID {
			return m.Cluster, true, nil
		}
	}
	return "", false, nil
}
