package node

import "github.com/strongroom/strongroom/internal/node/hclfile"

// Raft contains the options of the server's integrated storage.
type Raft struct {
	// PerformanceMultiplier scales Raft's timeouts. With 1 a failed active node is noticed within seconds. The servers'
	// own default is 5, for slow machines and networks.
	PerformanceMultiplier int `json:"performance_multiplier" hcl:"performance_multiplier,optional" min:"1" max:"10" default:"1"`
	// StandbyReads lets OpenBao's standbys answer reads from their own copy, which may be behind.
	StandbyReads bool `json:"standby_reads,omitempty" hcl:"standby_reads,optional"`
}

func (Raft) check(at *hclfile.Block, image Image) {
	if at.Has("standby_reads") && image.Server != "openbao" {
		at.Fail(at.Key("standby_reads"), "remove the key", "standby_reads is for OpenBao")
	}
}
