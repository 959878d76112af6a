// Package servertest starts real servers of Vault and OpenBao for tests: in development mode ([Dev]), with Raft storage
// ([Start]), or with a configuration that the test has written ([Run]). A server ends with its test, and its log is shown
// if the test has failed.
package servertest

import (
	"os"
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

// The environment variables that name the servers' programs.
const (
	Vault   = "VAULT_BINARY"
	OpenBao = "OPENBAO_BINARY"
)

// Products contains the variable for each product's ID.
var Products = map[string]string{"vault": Vault, "openbao": OpenBao}

// Binary returns the program that a variable names, and skips the test if the variable is not set. tools/allowed-skips
// decides whether that fails the run.
func Binary(t testing.TB, variable string) string {
	t.Helper()
	binary := os.Getenv(variable)
	if binary == "" {
		t.Skipf("SKIPPED, NOTHING WAS PROVEN: %s is not set; see docs/development/testing.md", variable)
	}
	return binary
}

// Server is a server that has responded, with a client for it.
type Server struct {
	*proctest.Process
	*Client
}

// Run starts a server with a configuration file or directory, and does not wait for it. Each variable is NAME=VALUE.
func Run(t testing.TB, binary, config string, variables ...string) *proctest.Process {
	t.Helper()
	line := CommandLine(binary, config)
	command := exec.Command(line[0], line[1:]...)
	command.Env = variables
	return Launch(t, command)
}

// CommandLine returns the command line of a server, for a test that wraps it in another command and calls [Launch].
func CommandLine(binary, config string) []string {
	return []string{binary, "server", "-config=" + config}
}

// Launch starts a command that runs a server. The server inherits only PATH, so that it sees none of the developer's
// tokens, proxies and cloud credentials.
func Launch(t testing.TB, command *exec.Cmd) *proctest.Process {
	t.Helper()
	command.Env = append([]string{"HOME=" + t.TempDir(), "PATH=" + os.Getenv("PATH")}, command.Env...)
	return proctest.Start(t, command)
}
