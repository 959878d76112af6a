package rack

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

func (s *site) awaitSaid(text string) {
	s.t.Helper()
	eventually.Succeeds(s.t, "the output "+text, time.Minute, func() error {
		if !strings.Contains(s.said.String(), text) {
			return errors.New("it is missing")
		}
		return nil
	})
}

// background starts "up", and returns a function that waits for its result.
func (s *site) background(ctx context.Context) func() error {
	result := make(chan error, 1)
	go func() { result <- s.Up(ctx, Selection{}) }()
	return func() error { return <-result }
}

// holdAt stops the installer at the first line with a text, until release is called. If the installer does not get
// there, the test fails and reached is closed all the same, so that nobody waits for ever.
func (b *box) holdAt(text string) (reached chan struct{}, release func()) {
	reached, released := make(chan struct{}), make(chan struct{})
	var held atomic.Bool
	patience := time.AfterFunc(time.Minute, func() {
		if !held.Swap(true) {
			b.site.t.Errorf("the installer of %s has not printed %q", b.name, text)
			close(reached)
		}
	})
	b.site.t.Cleanup(func() { patience.Stop() })
	b.hook = func(ctx context.Context, line string) {
		if strings.Contains(line, text) && !held.Swap(true) {
			close(reached)
			select {
			case <-released:
			case <-ctx.Done():
			}
		}
	}
	return reached, func() { close(released) }
}

func TestUpGivesEachMachineItsOwnSeedAndThenDoesNothing(t *testing.T) {
	s := newSite(t, 2, bmctest.Options{}, bmctest.Options{Without: []bmc.Feature{bmc.HTTPBoot}})
	if got := s.actions(false); got != "install install" || len(s.machines[0].targets()) > 0 {
		t.Errorf("the plan is %q, and has started %q", got, s.machines[0].targets())
	}
	must.NoError(t, s.up())
	for i, b := range s.machines {
		key, _ := os.ReadFile(filepath.Join(s.dir, b.name, node.CredentialKey))
		other, _ := os.ReadFile(filepath.Join(s.dir, s.machines[1-i].name, node.CredentialKey))
		if !bytes.Equal(b.seed[node.CredentialKey], key) || bytes.Contains(b.content(), other) ||
			!bytes.Contains(b.seed["node.hcl"], []byte(b.name+".test:8201")) {
			t.Errorf("%s has not got exactly its own seed", b.name)
		}
		if url := b.Machine.Starts()[0].URL; !strings.HasPrefix(url, "http://127.0.0.1:") {
			t.Errorf("the firmware of %s would have to resolve the name in %s", b.name, url)
		}
		if b.Machine.Medium() != "" || b.Sessions() != 0 {
			t.Errorf("%s is left with the medium %q and %d sessions", b.name, b.Machine.Medium(), b.Sessions())
		}
	}
	must.NoError(t, os.Remove(filepath.Join(s.dir, "m2", node.CredentialKey))) // Installed machines need neither.
	must.NoError(t, os.Remove(filepath.Join(s.dir, "seed.key")))
	if got := s.actions(true); got != "nothing nothing" {
		t.Errorf("the second plan is %q", got)
	}
	s.machines[1].Machine.Stop()
	must.NoError(t, s.Up(t.Context(), Selection{Restart: true}))
	s.machines[0].wantBoots(bmc.HTTP)
	s.machines[1].wantBoots(bmc.CD, bmc.Disk)
}

func TestUpWithoutItsRecordsKeepsANodeThatIsOff(t *testing.T) {
	s := newSite(t, 1)
	must.NoError(t, s.up())
	b := s.machines[0]
	before := b.content()
	b.Machine.Stop()
	must.NoError(t, os.RemoveAll(filepath.Join(s.dir, "rack.state")))
	must.NoError(t, s.up())
	if !bytes.Equal(before, b.content()) || strings.Count(s.said.String(), "secrets were sent") != 1 {
		t.Error("the disk was changed, or the secrets were sent again")
	}
}

func TestFailingBMCsAreNamedAndTheOtherMachinesGoOn(t *testing.T) {
	s := newSite(t, 5, bmctest.Options{Without: []bmc.Feature{bmc.HTTPBoot}, Unlicensed: true})
	s.machines[1].Close()
	put(t, filepath.Join(s.dir, "m3", "password"), []byte("not the password"))
	s.machines[3].Config.Fingerprint = strings.Repeat("12", 32)
	s.load()
	err := s.up()
	wantError(t, err, "4 of 5 machines failed", "m1: BMC", "licence", "m2: BMC", "m3: BMC", "m4: BMC")
	if strings.Count(hints.Render(err), "hint: ") < 4 || strings.Contains(hints.Render(err), "not the password") {
		t.Errorf("a remedy is missing, or the password is shown: %v", err)
	}
	if s.machines[4].node() == nil {
		t.Error("the machine with a working BMC is no node")
	}
}

func TestNothingIsPoweredOnIfTheCredentialsOfOneMachineAreWrong(t *testing.T) {
	for want, spoil := range map[string]func(s *site){
		"needs the credentials strongroom.tls.key": func(s *site) { os.Remove(filepath.Join(s.dir, "m2", node.CredentialKey)) },
		"is not valid for m2.test": func(s *site) {
			certificate, key := s.ca.Issue(certtest.Today(), "m1.test")
			put(t, filepath.Join(s.dir, "m2", node.CredentialCert), certificate)
			put(t, filepath.Join(s.dir, "m2", node.CredentialKey), key)
		},
		"not among the image's seed_keys": func(s *site) {
			key, _ := nodekey.New()
			private, _ := nodekey.Encode(key)
			put(t, filepath.Join(s.dir, "seed.key"), private)
		},
		"of different bakes": func(s *site) { s.RootHash = strings.Repeat("cd", 32) },
		"only one run can use it at a time": func(s *site) {
			l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", s.httpPort))
			must.NoError(t, err)
			t.Cleanup(func() { l.Close() })
		},
	} {
		s := newSite(t, 2)
		spoil(s)
		wantError(t, s.up(), want)
		s.machines[0].wantBoots()
	}
}

func TestAMachineThatIsOnIsRestartedOnlyOnRequestAndNeverIfItIsAMember(t *testing.T) {
	s := newSite(t, 3)
	must.NoError(t, s.up("m1", "m2"))
	must.NoError(t, s.machines[2].Machine.Start(bmc.Start{Target: bmc.Disk}))
	wantError(t, s.up("m3"), "may be in use", "--restart")

	// m2 is a member that cannot be reached, and nothing is recorded about it.
	must.NoError(t, os.RemoveAll(filepath.Join(s.dir, "rack.state")))
	s.machines[1].status = nil
	s.machines[0].status.Members = &operator.Members{List: []operator.Member{{NodeID: "two", Host: "m2.test"}}}
	if got := s.actions(true); got != "nothing wait install" {
		t.Errorf("the plan is %q", got)
	}
	must.NoError(t, s.Up(t.Context(), Selection{Names: []string{"m3"}, Restart: true}))
	s.Limits.Wait = 100 * time.Millisecond
	wantError(t, s.Up(t.Context(), Selection{Restart: true}), "m2: it is not a verified member", "no route")
	s.machines[1].wantBoots(bmc.HTTP)
	s.machines[2].wantBoots(bmc.Disk, bmc.HTTP)
}

func TestAForeignDiskIsNeitherInstalledNorErased(t *testing.T) {
	s := newSite(t, 1)
	b := s.machines[0]
	partitioned(t, b.disk(), "precious")
	before := b.content()
	wantError(t, s.up(), `m1: the installer has stopped: /dev/sda is not modified: it has a foreign partition "precious"`)
	wantError(t, s.Erase(t.Context(), Erasure{Name: "m1", Replace: true, Abandon: true, Confirm: yes}), "precious")
	if !bytes.Equal(before, b.content()) || b.Machine.On() || strings.Contains(s.said.String(), "secrets were sent") {
		t.Error("the disk was changed, the machine is still on, or it has got secrets")
	}
}

func TestAnInterruptedRunIsContinuedWithoutARestart(t *testing.T) {
	for _, line := range []string{"asking imagebuild rack", "writing the image", "verifying the installation", "installed:"} {
		s := newSite(t, 1)
		reached, release := s.machines[0].holdAt(line)
		ctx, interrupt := context.WithCancel(t.Context())
		first := s.background(ctx)
		<-reached
		interrupt()
		wantError(t, first(), "run the command again")
		if got := s.actions(false); got != "resume" {
			t.Errorf("%s: the plan is %q", line, got)
		}
		release()
		must.NoError(t, s.up())
		s.machines[0].wantBoots(bmc.HTTP)
	}
}

func TestAMachineWhoseInstallerNeverStartedIsStartedAgain(t *testing.T) {
	s := newSite(t, 1)
	reached, _ := s.machines[0].holdAt("asking imagebuild rack")
	s.Inventory.Machines[0].BMC.Boot = "http" // Under load, the firmware could seem to ignore it.
	s.Limits.Wait = 200 * time.Millisecond
	wantError(t, s.up(), "its installer has not called", "read its console")
	<-reached
	s.Limits.Wait, s.Limits.Grace = time.Minute, 50*time.Millisecond
	must.NoError(t, s.up())
	s.machines[0].wantBoots(bmc.HTTP, bmc.HTTP)
}

func TestSecretsAreNotSentToASecondInstallation(t *testing.T) {
	s := newSite(t, 1)
	b := s.machines[0]
	reached, _ := b.holdAt("installed:")
	ctx, interrupt := context.WithCancel(t.Context())
	first := s.background(ctx)
	<-reached
	interrupt()
	wantError(t, first(), "run the command again")
	b.Machine.Stop()
	b.newDisk()
	wantError(t, s.up(), "its secrets were sent before", "imagebuild rack replace m1")
	if bytes.Contains(b.content(), []byte("PRIVATE KEY")) {
		t.Error("the second disk has the secrets")
	}
	must.NoError(t, s.Erase(t.Context(), Erasure{Name: "m1", Replace: true, Abandon: true, Confirm: yes}))
}

// twin returns a second machine that says the same about itself as b, except for these files.
func twin(b *box, files map[string]string) string {
	root := b.site.t.TempDir()
	must.NoError(b.site.t, os.CopyFS(root, os.DirFS(b.root)))
	for name, value := range files {
		put(b.site.t, filepath.Join(root, name), []byte(value))
	}
	return root
}

func TestAnInstallerOfAnotherMachineIsRefused(t *testing.T) {
	for want, c := range map[string]struct{ keys, file, value string }{
		"is not expected; its MAC addresses are 52:54:00:00:09:09": {"", "sys/class/net/eth0/address", "52:54:00:00:09:09"},
		`its UUID is "other"`:            {"", "sys/class/dmi/id/product_uuid", "other"},
		`and not "serial-m1"`:            {`serial = "serial-m1"`, "sys/class/dmi/id/product_serial", "other"},
		"address is not in install_from": {`install_from = "192.0.2.1"`, "unused", ""},
	} {
		s := newSite(t, 1)
		b := s.machines[0]
		b.keys = c.keys
		s.load()
		other := twin(b, map[string]string{c.file: c.value})
		reached, _ := b.holdAt("asking imagebuild rack")
		ctx, interrupt := context.WithCancel(t.Context())
		result := s.background(ctx)
		<-reached
		var group sync.WaitGroup
		group.Go(func() { _ = b.install(ctx, other) })
		s.awaitSaid(want)
		interrupt()
		group.Wait()
		if result(); strings.Contains(s.said.String(), "has called") {
			t.Errorf("%s: it was accepted", want)
		}
	}
}

func TestTwoInstallersThatClaimOneMachineStopItsInstallation(t *testing.T) {
	s := newSite(t, 1)
	b := s.machines[0]
	other := twin(b, nil)
	reached, _ := b.holdAt("writing the image")
	result := s.background(t.Context())
	<-reached
	ctx, stop := context.WithCancel(t.Context())
	var group sync.WaitGroup
	group.Go(func() { _ = b.install(ctx, other) })
	wantError(t, result(), "a second installer, at 127.0.0.1, claims to be this machine")
	stop()
	if group.Wait(); strings.Contains(s.said.String(), "secrets were sent") {
		t.Error("one of them has got the secrets")
	}
}

func TestAnInstallerTrustsOnlyTheSeedKeysOfItsImage(t *testing.T) {
	s := newSite(t, 1)
	s.key, _ = nodekey.New()
	reached, _ := s.machines[0].holdAt("untrusted server certificate")
	ctx, interrupt := context.WithCancel(t.Context())
	result := s.background(ctx)
	<-reached
	s.awaitSaid("does not trust the seed key")
	interrupt()
	if result(); !s.machines[0].empty() {
		t.Error("the installer has written to the disk")
	}
}

func TestTheCertificateIsEnrolledWhereTheBMCCan(t *testing.T) {
	s := newSite(t, 2, bmctest.Options{}, bmctest.Options{Without: []bmc.Feature{bmc.Enrolment}})
	block, _ := pem.Decode(s.ca.PEM)
	put(t, filepath.Join(s.dir, "image", "secure-boot", "db.cer"), block.Bytes)
	must.NoError(t, s.up())
	starts := s.machines[0].Machine.Starts()
	if len(starts) != 2 || starts[0].SecureBoot || len(starts[0].Certificates) > 0 {
		t.Fatalf("the firmware was changed before the installer had seen the disk: %+v", starts)
	}
	s.machines[1].wantBoots(bmc.HTTP)
	start := starts[1]
	if n := len(start.Certificates); !start.SecureBoot || n == 0 || !bytes.Equal(start.Certificates[n-1].Raw, block.Bytes) {
		t.Errorf("the boot of the installation was %+v", start)
	}
	s.awaitSaid("m2: notice: the Secure Boot certificate was not enrolled")
}

// A change of the firmware's keys would lock the member's encrypted data.
func TestTheFirmwareOfAMemberWithoutARecordIsNotChanged(t *testing.T) {
	s := newSite(t, 2)
	must.NoError(t, s.up())
	block, _ := pem.Decode(s.ca.PEM)
	put(t, filepath.Join(s.dir, "image", "secure-boot", "db.cer"), block.Bytes)
	must.NoError(t, os.RemoveAll(filepath.Join(s.dir, "rack.state")))
	s.machines[0].status.Members = &operator.Members{List: []operator.Member{{NodeID: "two", Host: "m2.test"}}}
	s.machines[1].Machine.Stop()
	must.NoError(t, s.up())
	if strings.Contains(s.said.String(), "enrolled") {
		t.Error("the certificate was enrolled")
	}
}

func TestMixedUpBMCsAreRefused(t *testing.T) {
	s := newSite(t, 2)
	a, b := s.machines[0], s.machines[1]
	a.mac, b.mac = b.mac, a.mac
	s.load()
	wantError(t, s.up(), "lists the MAC address of m2", "lists the MAC address of m1")
	a.wantBoots()
}

func TestProxyDHCPAnswersOnlyAMachineThatIsExpected(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	s := newSite(t, 2)
	b := s.machines[0]
	b.manual = true
	s.load()
	wantError(t, s.up("m1"), "only by PXE", "set interface")
	s.load(`interface = "lo"`)
	// Of several addresses, the proxy uses the one that installers call.
	must.NoError(t, exec.Command("ip", "address", "add", "127.0.0.9/8", "dev", "lo").Run())

	machines, done, err := s.observe(t.Context(), nil)
	must.NoError(t, err)
	defer done()
	assets, err := s.prepare(t.Context(), machines)
	must.NoError(t, err)
	defer assets.close()
	server, err := s.serve(assets, machines)
	must.NoError(t, err)
	defer server.close()
	if _, answered := server.offer(b.mac); answered {
		t.Error("a machine gets an answer before it is expected")
	}
	result := make(chan error)
	go func() { result <- server.boot(t.Context(), newWindow(machines[0], install.Assignment{Install: true})) }()
	s.awaitSaid("m1: start it from the network now")
	boot, answered := server.offer(b.mac)
	if _, other := server.offer(s.machines[1].mac); !answered || other {
		t.Errorf("the expected machine gets an answer: %t; the other one does: %t", answered, other)
	}
	file, err := tftpFiles{server}.Open(boot.UEFI)
	must.NoError(t, err)
	file.Close()
	must.NoError(t, b.Machine.Start(bmc.Start{Target: bmc.PXE}))
	must.NoError(t, <-result)
	if _, answered := server.offer(b.mac); answered {
		t.Error("the installed machine would boot the installer again")
	}
}

func TestManyMachinesAreInstalledAFewAtATime(t *testing.T) {
	count := 8
	if testsuite.Slow {
		count = 50
	}
	s := newSite(t, count)
	s.Limits.Parallel = 4
	var running, excess atomic.Int32
	for _, b := range s.machines {
		b.hook = func(_ context.Context, line string) {
			if strings.HasPrefix(line, "asking") && running.Add(1) > 4 {
				excess.Add(1)
			} else if strings.HasPrefix(line, "installed") {
				running.Add(-1)
			}
		}
	}
	must.NoError(t, s.up())
	if n := strings.Count(s.said.String(), "it is a verified member"); n != count || excess.Load() > 0 {
		t.Errorf("%d members, and %d installations above the limit", n, excess.Load())
	}
}

func TestStatusSaysWhatANodeLacks(t *testing.T) {
	s := newSite(t, 1)
	must.NoError(t, s.up())
	b := s.machines[0]
	good := *b.status
	failing := &operator.Verification{Verdict: "fail", Stage: "run", Failing: []string{"swap-off"}}
	for want, change := range map[string]func(*operator.NodeStatus){
		"":                                func(*operator.NodeStatus) {},
		"cannot apply its node.hcl: why":  func(n *operator.NodeStatus) { n.ConfigureError, n.ConfigureMessage = "why", "why" },
		`belongs to the cluster "other"`:  func(n *operator.NodeStatus) { n.Cluster = "other" },
		"the gate is closed: swap-off":    func(n *operator.NodeStatus) { n.GateOpen, n.Gate = false, failing },
		"key holders must unseal":         func(n *operator.NodeStatus) { n.Server.State = operator.ServerSealed },
		"its server is leaderless":        func(n *operator.NodeStatus) { n.Server.State = operator.ServerLeaderless },
		"its server is not responding":    func(n *operator.NodeStatus) { n.Server.State = operator.ServerUnknown },
		"its server is in recovery mode":  func(n *operator.NodeStatus) { n.Server.State = operator.ServerRecovery },
		"cannot join yet: clock":          func(n *operator.NodeStatus) { n.Join = &operator.JoinStatus{State: "refused", Reason: "clock"} },
		"has no vote yet":                 func(n *operator.NodeStatus) { n.Server.Role = "non-voter" },
		"has not verified":                func(n *operator.NodeStatus) { n.Verdict = nil },
		"not pass verification: swap-off": func(n *operator.NodeStatus) { n.Verdict = failing },
	} {
		status := good
		change(&status)
		b.status = &status
		all, err := s.Status(t.Context())
		must.NoError(t, err)
		if got := all[0]; got.Verified != (want == "") || !strings.Contains(strings.Join(got.Problems, ""), want) ||
			got.Power != "on" || got.Notices != nil {
			t.Errorf("want %q, got %+v", want, got)
		}
	}
	b.Machine.Stop()
	if all, _ := s.Status(t.Context()); all[0].Power != "off" || all[0].Problems != nil || all[0].Verified {
		t.Errorf("a machine that is off: %+v", all[0])
	}
}
