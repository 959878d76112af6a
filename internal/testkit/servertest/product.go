package servertest

import (
	"cmp"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Choice is the environment variable by which `make test SERVER=openbao` selects the [Product].
const Choice = "STRONGROOM_TEST_SERVER"

// Product returns the server with which the tests of clusters run. The default is Vault.
func Product() server.Product {
	return must.Get(server.Find(cmp.Or(os.Getenv(Choice), "vault")))
}

// Variable returns the environment variable that names the program of [Product].
func Variable() string { return Products[Product().ID] }

// Program returns the program of [Product].
func Program(t testing.TB) string {
	t.Helper()
	return Binary(t, Variable())
}
