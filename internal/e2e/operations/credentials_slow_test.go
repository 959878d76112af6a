//go:build slow

package operations

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// secondToken is what the nodes use in the end, at their own cluster and at the seal.
const secondToken = "hush-second"

func (s *site) changeCredentials(t *testing.T) {
	const sealToken, wrong, first, second = "strongroom.seal.token", "hush-wrong", "hush-first", secondToken
	var printed string
	imagebuild := func(succeeds bool, want string, arguments ...string) {
		t.Helper()
		cmd := exec.Command(s.programs+"/imagebuild", arguments...)
		cmd.Env = append(os.Environ(), nodeclient.FileVariable+"="+s.contextFiles[operator.Admin])
		cmd.Stdin = commandtest.Agreeing(t)
		out, err := cmd.CombinedOutput()
		printed += string(out)
		t.Logf("%v\n%s", arguments, out)
		if (err == nil) != succeeds || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}
	all := []string{"--node", host(0), "--node", host(1), "--node", host(2)}
	reload := func(nodes []string, pairs ...string) []string {
		arguments := append([]string{"node", "reload", "--allow-unencrypted"}, nodes...)
		for pair := range slices.Chunk(pairs, 2) {
			file := filepath.Join(t.TempDir(), "value")
			must.NoError(t, os.WriteFile(file, []byte(pair[1]), 0o600))
			arguments = append(arguments, "--credential", pair[0]+"="+file)
		}
		return arguments
	}

	imagebuild(false, "node reload --allow-unencrypted", slices.Delete(reload(all, sealToken, wrong), 2, 3)...)
	imagebuild(false, "the token cannot read", reload(all, node.CredentialToken, wrong)...)
	imagebuild(false, "backups would fail", reload(all, node.CredentialSnapshotToken, wrong)...)
	imagebuild(false, "returned to the previous node.hcl and credentials", reload(all, sealToken, wrong)...)
	s.requireWhole()

	// The first tokens are revoked before they are replaced.
	seal := vault.New(vault.Options{Address: world.SealAddress, CAs: certificates.Pool(s.SealCA), Timeout: time.Minute})
	s.Write(seal, []byte(world.SealToken), "auth/token/create-orphan", map[string]any{"id": second})
	for _, id := range []string{first, second} {
		s.Write(s.servers[0], token, "auth/token/create", map[string]any{"id": id})
	}
	imagebuild(true, "nothing has tried strongroom.license,",
		reload(all, node.CredentialToken, first, node.CredentialSnapshotToken, first, "strongroom.license", wrong)...)
	s.Write(s.servers[0], []byte(first), "auth/token/revoke-self", nil)
	imagebuild(false, "permission denied", append([]string{"snapshot", "take"}, all...)...)
	rotate := reload(all, node.CredentialToken, second, node.CredentialSnapshotToken, second, sealToken, second)
	imagebuild(true, "and restarted", rotate...)
	imagebuild(true, "is unchanged; the credentials already had these values", rotate...)
	s.Write(seal, []byte(world.SealToken), "auth/token/revoke-self", nil)

	cert, key := s.ca.Issue(certtest.Today(), host(0))
	pair := []string{node.CredentialCert, string(cert), node.CredentialKey, string(key)}
	imagebuild(false, "has returned", reload(all[2:4], pair...)...)
	imagebuild(true, "changed strongroom.tls.crt, strongroom.tls.key", reload(all[:2], pair...)...)

	for _, m := range s.machines {
		m.Kill()
	}
	for _, m := range s.machines {
		m.Start()
	}
	s.requireWhole()
	conn, err := tls.Dial("tcp", host(0)+":8200", &tls.Config{RootCAs: certificates.Pool(s.ca.PEM)})
	must.NoError(t, err)
	defer conn.Close()
	if !conn.ConnectionState().PeerCertificates[0].Equal(must.Get(certificates.Parse(cert))[0]) {
		t.Error("the server presents its old certificate after the power cut")
	}
	imagebuild(true, "", append([]string{"snapshot", "take"}, all...)...)
	_, standbys := s.roles()
	imagebuild(true, "", "node", "reset", "--yes", "--node", host(standbys[0]))
	s.requireWhole()
	if notices := must.Get(nodeclient.Status(t.Context(), s.admin[standbys[0]])).Notices; !strings.Contains(fmt.Sprint(notices), sealToken) {
		t.Errorf("the status has the notices %q", notices)
	}

	for _, m := range s.machines {
		printed += m.Journal()
	}
	for _, secret := range []string{wrong, first, second} {
		if strings.Contains(printed, secret) || strings.Contains(printed, base64.StdEncoding.EncodeToString([]byte(secret))) {
			t.Errorf("the output or a journal contains %s", secret)
		}
	}
}
