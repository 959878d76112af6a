// Package twoyears tests that a cluster can be brought back whenever imagebuild status exits with 0.
//
// A seed draws the events of a team's two years. After each one, the team does only what status and up advise, which must
// lead back to 0. The oracle then decrypts the last backup from a fresh clone and the people's present keys. At the end,
// all machines are destroyed and the team restores the cluster. The same story runs on a model, and in the container lab.
// Other stories have fixed events, or leave a cluster alone for up to eleven years. See docs/development/testing.md.
package twoyears
