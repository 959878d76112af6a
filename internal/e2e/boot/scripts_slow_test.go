//go:build boot && slow

package boot

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// scriptResults has a directory for each script that has run, with the files that it has written.
const scriptResults = "/var/lib/hostcheck/scripts"

// script is run by a node of the tests, on which nobody can log in.
type script struct{ name, commands string }

// scriptRunner runs each script once in the life of a node, in their order, when the audit log contains its name.
const scriptRunner = `for name; do
  test -e ` + scriptResults + `/$name && continue
  until grep -qs "script/$name" /var/log/vault/audit.log; do sleep 10; done
  mkdir -p ` + scriptResults + `/$name
  (cd ` + scriptResults + `/$name && sh -eu /usr/lib/scripts/$name)
  echo "script $name has ended with $?" >/dev/console
done
`

// addScripts lets the nodes of an image run scripts on request.
func (r *recipe) addScripts(scripts ...script) {
	command := "/usr/bin/sh /usr/lib/scripts/run"
	for _, s := range scripts {
		command += " " + s.name
		r.drift = append(r.drift, overlay.File("/usr/lib/scripts/"+s.name, s.commands))
	}
	r.parameters["allowed_units"] = "scripts.service"
	r.drift = append(r.drift,
		overlay.File("/usr/lib/scripts/run", scriptRunner),
		overlay.File(unitDir+"scripts.service", "[Unit]\nAfter=vault.service\n[Service]\nStandardError=journal+console\nExecStart="+command+"\n"),
		overlay.Symlink(unitDir+"multi-user.target.wants/scripts.service", "../scripts.service"))
}

// run has the node run the script, and waits for its end.
func (s script) run(t *testing.T, node *imagelab.Node, server *vault.Client) {
	t.Helper()
	ended := "script " + s.name + " has ended with "
	await(t, node, "the script "+s.name, bootTimeout, func(ctx context.Context) error {
		if strings.Contains(consoleOf(t, node), ended) {
			return nil
		}
		time.Sleep(5 * time.Second)
		// The request is repeated, because a rotation can take it out of the log.
		_, err := server.Logical().ReadWithContext(ctx, "load/script/"+s.name)
		return errors.Join(errors.New("it has not ended"), err)
	})
	requireConsole(t, node, ended+"0")
}

// results returns a function that reads the files of the script from the raw disk of a machine that is off.
func (s script) results(t *testing.T, disk string) func(name string) []byte {
	dir := filepath.Join(filesOf(t, disk, "strongroom-var"), strings.TrimPrefix(scriptResults, "/var"), s.name)
	return func(name string) []byte { return must.Get(os.ReadFile(filepath.Join(dir, name))) }
}
