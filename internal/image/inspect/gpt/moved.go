// Package gpt has moved to the base layer.
package gpt

import "github.com/strongroom/strongroom/internal/base/disk/gpt"

// TypeESP is [gpt.TypeESP].
const TypeESP = gpt.TypeESP
