package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/rebindtest"
)

// encryptedNode has the real operations on key slots, and attests with swtpm.
type encryptedNode struct {
	*rebindtest.Machine
	api      *operatortest.Node
	tpm      atomic.Pointer[attesttest.Machine]
	keysSent atomic.Int32
}

var changedKeys = rebindtest.Firmware{DB: "2023"}

func startEncrypted(t *testing.T, site *operatortest.Site, id string) *encryptedNode {
	n := &encryptedNode{Machine: rebindtest.New(t, t.TempDir(), &rebindtest.Model{})}
	n.insertTPM(t)
	handlers := n.Handlers()
	for name := range new(shareapi.Node).Handlers() {
		handlers[name] = func(ctx context.Context, c *worker.Call) (any, error) {
			attester := shareapi.Node{Quote: n.tpm.Load().Quote, Identify: n.tpm.Load().Identify}
			return attester.Handlers()[name](ctx, c)
		}
	}
	handlers[operator.Unlock] = func(ctx context.Context, c *worker.Call) (any, error) {
		n.keysSent.Add(1)
		return n.Handlers()[operator.Unlock](ctx, c)
	}
	handlers[operator.Status] = func(_ context.Context, c *worker.Call) (any, error) {
		return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current},
			Time: time.Now(), GateOpen: !n.Status().Locked, Binding: new(n.Status())}, nil
	}
	handlers[operator.Survey] = func(_ context.Context, c *worker.Call) (any, error) {
		if n.Status().Locked {
			return messages.Survey{Node: c.Node, Condition: cluster.Down}, nil
		}
		return messages.Survey{Node: c.Node, Condition: cluster.AwaitsKeys}, nil
	}
	handlers[operator.Reboot] = func(_ context.Context, c *worker.Call) (any, error) {
		n.Boot(changedKeys)
		n.api.Identity.Store(&operator.Node{NodeID: id, BootID: "boot-2"})
		return messages.Outcome{}, nil
	}
	n.api = site.Start(id, handlers)
	return n
}

func (n *encryptedNode) insertTPM(t *testing.T) {
	n.tpm.Store(attesttest.Boot(t, attesttest.New(t), attesttest.Firmware{}))
}

func (n *encryptedNode) attestFlag(t *testing.T) string {
	return " --attest " + writeTemporary(t, "measurements.json", string(n.tpm.Load().Measurements))
}

func recoveryFile(to age.Recipient, key string) string {
	var file strings.Builder
	armored := armor.NewWriter(&file)
	w := must.Get(age.Encrypt(armored, to))
	fmt.Fprintf(w, "node: a\nkey: %s\n", key)
	must.Do(errors.Join(w.Close(), armored.Close()))
	return file.String()
}

func requireNodeCommand(t *testing.T, line string, code int, want string) string {
	t.Helper()
	got, out, stderr := cli(strings.Fields("node " + line)...)
	out += stderr
	if got != code || !strings.Contains(out, want) || strings.Contains(out, rebindtest.RecoveryKey) {
		t.Fatalf("%s: exit status %d, want %d and %q:\n%s", line, got, code, want, out)
	}
	return out
}

var acceptTPM = regexp.MustCompile(` --accept-tpm \S+`)

func TestRecoveryKeyGoesOnlyToAVettedAndKnownMachine(t *testing.T) {
	n := oneEncrypted(t)
	key := must.Get(agekey.Generate())
	unattested := "firmware unlock --yes --identity " + writeTemporary(t, "key", key.String())
	unlock := unattested + n.attestFlag(t)

	requireNodeCommand(t, "firmware announce --yes", exitUsage, "name a node")
	requireNodeCommand(t, "firmware announce --all --window 200h", exitUsage, "168h")
	requireNodeCommand(t, "firmware announce --all --yes --any-code", exitOK, "any program")
	requireNodeCommand(t, "status", exitOK, "has announced a change")
	requireNodeCommand(t, "firmware cancel --all --yes", exitOK, "no change is announced")
	requireNodeCommand(t, "firmware announce --all --dry-run", exitOK, "node-a")
	requireNodeCommand(t, unlock, exitOK, "No node is locked")

	n.Boot(rebindtest.Firmware{SecureBootOff: true})
	requireNodeCommand(t, unlock, exitFailure, "does not enforce Secure Boot")
	n.Boot(changedKeys)
	requireNodeCommand(t, "status", exitOK, "imagebuild node firmware unlock")
	requireNodeCommand(t, unattested, exitFailure, "--attest")
	requireNodeCommand(t, unlock, exitFailure, "keeps no copy")
	n.Put(configure.RecoveryDirectory+"/a.age", recoveryFile(key.Recipient(), "another secret"))
	requireNodeCommand(t, unlock, exitFailure, "contains something else")
	unlock += " --recovery-file " + writeTemporary(t, "a.age", recoveryFile(key.Recipient(), rebindtest.RecoveryKey))
	requireNodeCommand(t, unlock, exitUsage, "belongs to one node")
	unlock += " --node " + n.api.Address
	requireNodeCommand(t, unlock+" --dry-run", exitOK, "Send its recovery key")
	n.insertTPM(t)
	refusal := requireNodeCommand(t, unlock+" --accept-tpm aa", exitFailure, "another TPM than before")
	if n.keysSent.Load() > 0 {
		t.Fatal("the node has received a key")
	}
	requireNodeCommand(t, unlock+acceptTPM.FindString(refusal), exitOK, "rebooted")
}

func TestDirectoryUnlocksAllNodes(t *testing.T) {
	t.Setenv(nodeclient.FileVariable, filepath.Join(t.TempDir(), "contexts"))
	t.Setenv(nodeclient.ContextVariable, "")
	key := must.Get(agekey.Generate())
	dir := clusterdir.Directory(filepath.Join(t.TempDir(), "prod"))
	asAlice := string(dir) + " --identity " + writeTemporary(t, "key", key.String())
	if code, _, stderr := cli(strings.Fields("init " + asAlice + " --platform=vm --hypervisor=libvirt --name=vault.example.net " +
		"--node-address=192.0.2.11/24 --operators=192.0.2.5 --threshold=1 --holder alice=" + key.Recipient().String())...); code != exitOK {
		t.Fatal(stderr)
	}
	access := must.Get(credentials.Open(dir, holder.NewIdentity(strings.Fields(asAlice)[2], nil)))
	recipient := must.Get(credentials.ReadIdentities(&clusterdir.Run{Access: access}, clusterdir.RecoveryKey))[0].(*age.X25519Identity).Recipient()
	site := operatortest.NewSite(t)
	site.Operators.Certificate = must.Get(os.ReadFile(dir.Path(clusterdir.OperatorCA)))
	must.NoError(t, os.WriteFile(dir.Path(clusterdir.ClusterCA), site.Cluster.PEM, 0o644))
	// With a broken inventory, the command uses the recorded addresses.
	must.NoError(t, os.WriteFile(dir.Path("libvirt.hcl"), []byte("<<<<<<<"), 0o644))
	nodes := []*encryptedNode{startEncrypted(t, site, "node-a"), startEncrypted(t, site, "node-b")}
	must.NoError(t, dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Location.Nodes = []string{nodes[0].api.Address, nodes[1].api.Address}
		r.Location.Names = map[string]string{nodes[1].api.Address: "prod-3"}
	}))
	page := docstest.Follow(t, "docs/operate/firmware.md")
	typed := func(command string) (line string) {
		page.Step(command).RunWith(func(text string) {
			line = strings.NewReplacer("imagebuild node ", "", " prod ", " "+asAlice+" --yes ", " prod\n", " "+asAlice+" --yes").Replace(text)
		})
		return line
	}
	requireNodeCommand(t, typed("firmware announce"), exitOK, "prod-3")
	if nodes[0].Status().Announced != nil || nodes[1].Status().Announced == nil {
		t.Fatal("the change is not announced for prod-3 alone")
	}
	must.NoError(t, nodes[1].Cancel())

	for _, n := range nodes {
		n.Put(configure.RecoveryDirectory+"/a.age", "damaged")
		n.Put(configure.RecoveryDirectory+"/b.age", recoveryFile(recipient, rebindtest.RecoveryKey))
		n.Boot(changedKeys)
	}
	unlock := typed("firmware unlock") + nodes[0].attestFlag(t)
	refusal := requireNodeCommand(t, unlock, exitFailure, "you have not seen its TPM before")
	requireNodeCommand(t, unlock+strings.Join(acceptTPM.FindAllString(refusal, -1), ""), exitOK, "rebooted")
	requireNodeCommand(t, unlock, exitOK, "No node is locked")
}

// oneEncrypted starts a node with an admin's context.
func oneEncrypted(t *testing.T) *encryptedNode {
	site := operatortest.NewSite(t)
	n := startEncrypted(t, site, "node-a")
	t.Setenv(nodeclient.FileVariable, site.ContextFile(site.Issue(operator.Admin)))
	t.Setenv(nodeclient.ContextVariable, "")
	return n
}

// lockKnownNode returns a command that lacks only the name of the recovery file, and that file's content.
func lockKnownNode(t *testing.T, n *encryptedNode) (unlock, file string) {
	requireNodeCommand(t, "firmware cancel --all --yes", exitOK, "no change is announced")
	n.Boot(changedKeys)
	key := must.Get(agekey.Generate())
	unlock = "firmware unlock --yes --node " + n.api.Address + " --identity " + writeTemporary(t, "key", key.String())
	return unlock + n.attestFlag(t) + " --recovery-file ", recoveryFile(key.Recipient(), rebindtest.RecoveryKey)
}

func TestRecoveryKeyUsesTheConnectionOfAQuote(t *testing.T) {
	n := oneEncrypted(t)
	unlock, file := lockKnownNode(t, n)
	requireNodeCommand(t, unlock+writeTemporary(t, "a.age", file), exitOK, "rebooted")
	requireSameConnection(t, n.api.Log(), "attest;unlock;")
}

// requireSameConnection requires that one connection in a node's log has carried exactly these operations.
func requireSameConnection(t *testing.T, log, operations string) {
	t.Helper()
	byConnection := map[string]string{}
	for _, request := range regexp.MustCompile(`accepted" operation=(\S+) .* from=(\S+)`).FindAllStringSubmatch(log, -1) {
		byConnection[request[2]] += request[1] + ";"
	}
	if !slices.Contains(slices.Collect(maps.Values(byConnection)), operations) {
		t.Errorf("the connections have carried %v", byConnection)
	}
}

func TestRecoveryFileMayBeSavedOnWindows(t *testing.T) {
	unlock, file := lockKnownNode(t, oneEncrypted(t))
	saved := "\ufeff" + strings.ReplaceAll(file, "\n", "\r\n")
	requireNodeCommand(t, unlock+writeTemporary(t, "a.age", saved), exitOK, "rebooted")
}

func TestRecoveryFileInPlainTextIsNotPrinted(t *testing.T) {
	unlock, _ := lockKnownNode(t, oneEncrypted(t))
	requireNodeCommand(t, unlock+writeTemporary(t, "a.txt", rebindtest.RecoveryKey+"\n"), exitFailure, "NODE-ID.KEY-ID.age")
}

func TestFirmwarePlanNamesAMachineThatWillBeTrusted(t *testing.T) {
	oneEncrypted(t)
	requireNodeCommand(t, "firmware announce --all --dry-run", exitOK, "is new to you")
	requireNodeCommand(t, "firmware announce --all --yes", exitOK, "is new to you")
	if plan := requireNodeCommand(t, "firmware cancel --all --dry-run", exitOK, "node-a"); strings.Contains(plan, "new to you") {
		t.Errorf("the machine is still new:\n%s", plan)
	}
}
