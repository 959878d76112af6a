package node

import (
	"reflect"

	"github.com/strongroom/strongroom/internal/catalogue/netconf"
)

// Earlier releases used a platform's network data only if all of them were valid as a network block, and ranked routes
// in their own way. An upgrade must change neither the address nor the gateway of their nodes.

// RankRoutesAsEarlier puts each route without a metric behind the preceding routes to its destination.
// [AdaptNetwork] keeps that order.
func RankRoutesAsEarlier(n *netconf.Network) {
	last := map[string]int{}
	for _, s := range n.AllSettings() {
		for index := range s.Routes {
			r := &s.Routes[index]
			expandDefault(r)
			to := r.To
			if canonical, err := routeDestination("", to); err == nil {
				to = canonical
			}
			if before, seen := last[to]; seen && r.Metric == 0 {
				r.Metric = before + 10
			}
			last[to] = max(last[to], r.Metric)
			r.Metric = r.Priority()
		}
	}
}

// MistakeAsBlock returns the first reason why a platform's data are not valid as a network block, or "".
func MistakeAsBlock(n netconf.Network) string {
	var block partList
	block.addBlock("network", part{value: reflect.ValueOf(n)}, "")
	if len(block.text) > MaxConfigSize {
		return "they are too large"
	}
	_, mistakes := networkCheck{}.decode(block.text)
	if len(mistakes) == 0 {
		return ""
	}
	return mistakes[0].Problem
}
