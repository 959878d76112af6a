// Package surface lets tests meet what releases have left behind:
//
//   - testdata/data contains files as the releases wrote them. They never change, and every later release reads them.
//   - testdata/messages.txt and testdata/baseline.txt list the fields that running nodes send and that baselines contain.
//   - testdata/releases contains the overlays of each release that is still managed. Today's hostcheck must pass on those hosts.
//
// tools/record-release adds a release to the last two.
package surface
