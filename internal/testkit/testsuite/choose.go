package testsuite

// Choose returns quick in `make test`, and slow in `make test-slow`.
func Choose[T any](quick, slow T) T {
	if Slow {
		return slow
	}
	return quick
}
