// Package monitoring gives imagebuild init the alerting rules that the manual describes.
package monitoring

import _ "embed"

// RulesFile is the name of [Rules].
const RulesFile = "strongroom.rules.yml"

// Rules are for Prometheus.
//
//go:embed strongroom.rules.yml
var Rules string
