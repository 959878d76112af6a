// Package testkit is the layer of code that only tests use. Its basic packages import nothing from other layers, so
// that the tests of every package can use them:
//
//   - must ends a test whose preparation fails.
//   - eventually waits for a condition.
//   - porttest reserves ports.
//   - certtest creates certificates.
//   - proctest runs a program beside a test.
//   - servertest starts Vault and OpenBao.
//   - nstest enters Linux namespaces.
//   - clocktest lets years pass for copies of Go programs.
//   - tooltest provides the pinned programs of other projects.
//
// The other packages provide larger surroundings (world, stockdebian, operatortest), run particular programs
// (moto, promtest, terraform), read the manual (docstest) or the source (sourcetest), or organize the suites
// (benchtest, platformtest, testsuite, vmlimit).
package testkit
