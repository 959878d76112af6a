// Package leases decides whether the leases of a server outgrow its machine, and which mount creates them. The alert
// and the status both show this one decision.
//
// A server reports how many leases it has, and how many each mount has created with which TTL. It does not report how
// many of a mount's leases were renewed or revoked, so the mount is an estimate.
package leases

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Sample is one reading of the active server's metrics.
type Sample struct {
	Term    string // since when the server is active
	Time    time.Time
	Count   int // leases of tokens and secrets
	Created Counters
}

// Source is a mount, together with the upper bound of the TTL of some of its leases.
type Source struct {
	Mount string // with its namespace
	TTL   time.Duration
}

// Counters are numbers of created leases.
type Counters map[Source]float64

const (
	// maxSources and maxMountLength bound the memory of a sample.
	maxSources     = 5000
	maxMountLength = 200

	day       = 24 * time.Hour
	unlimited = time.Duration(math.MaxInt64)
)

// ttlBuckets are the values of the label creation_ttl, except "+Inf".
var ttlBuckets = map[string]time.Duration{
	"1m": time.Minute, "10m": 10 * time.Minute, "20m": 20 * time.Minute, "1h": time.Hour, "2h": 2 * time.Hour,
	"1d": day, "2d": 2 * day, "7d": 7 * day, "30d": 30 * day,
}

var labelPattern = regexp.MustCompile(`(\w+)=("(?:[^"\\]|\\.)*")`)

// Add counts a line of Prometheus' text format if it is about the creation of leases, and ignores any other. Names are
// matched by their end, because metrics_prefix replaces their beginning.
func (c Counters) Add(line string) {
	name, rest, _ := strings.Cut(line, "{")
	countsLeases := strings.HasSuffix(name, "_token_creation") || strings.HasSuffix(name, "_secret_lease_creation")
	if !countsLeases {
		return
	}
	number := rest[strings.LastIndexByte(rest, ' ')+1:]
	value, err := strconv.ParseFloat(number, 64)
	isCount := err == nil && value >= 0 && value < 1<<53
	if !isCount {
		return
	}
	labels := parseLabels(rest)
	if labels["token_type"] == "batch" { // Batch tokens have no lease.
		return
	}
	source := sourceOf(labels)
	_, known := c[source]
	if known || len(c) < maxSources {
		c[source] += value
	}
}

func parseLabels(text string) map[string]string {
	labels := map[string]string{}
	for _, match := range labelPattern.FindAllStringSubmatch(text, -1) {
		value, err := strconv.Unquote(match[2])
		if err == nil {
			labels[match[1]] = value
		}
	}
	return labels
}

func sourceOf(labels map[string]string) Source {
	mount := labels["mount_point"]
	namespace := labels["namespace"]
	if namespace != "" && namespace != "root" {
		mount = namespace + "/" + mount
	}
	ttl, bounded := ttlBuckets[labels["creation_ttl"]]
	if !bounded {
		ttl = unlimited
	}
	return Source{Mount: fmt.Sprintf("%.*s", maxMountLength, mount), TTL: ttl}
}
