// Package surface keeps what users build on: the commands, attributes, metrics, fields, controls and paths of every release must go on
// working in all later ones. Each kind has a fixture in testdata with one promise a line, and tests beside the code hold the code to it.
// What is new may join at any time; a promise that was made is never taken back. At a release, what is new becomes a promise too:
//
//	tools/record-release COMMIT
//
// That adds lines and changes none, and stores the overlays of the release in testdata/releases: today's hostcheck has to configure and pass
// the hosts that have them. testdata/data holds files as the releases wrote them, which all later ones read.
package surface
