// Package sparse finds the data in files with holes, so that a baked disk is read without the gigabytes of zeros in it.
package sparse

import "math"

// unknown is the end of data where the file system does not tell of holes.
const unknown = math.MaxInt64
