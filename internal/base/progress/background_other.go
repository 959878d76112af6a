//go:build !unix

package progress

import "os"

// inBackground is false, because this system has no job control.
func inBackground(*os.File) bool { return false }
