//go:build !unix

package commandline

// wasTyped assumes a person, because this system has no process groups that would show a script.
func wasTyped() bool { return true }
