package clusterstatus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/worktree"
	"github.com/strongroom/strongroom/internal/image/sbom"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/image/scan/scantest"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type site struct {
	clusterdir.Provider
	unapplied string
	adopted   bool
	seal      string // empty: shamir

	launchFailure string
	sink          string // empty: a file
}

func (s site) LaunchFailure(context.Context, *clusterdir.Run) string { return s.launchFailure }

func (s site) Unapplied(context.Context, *clusterdir.Run) (string, error) { return s.unapplied, nil }

func (s site) Cluster() clusterdir.Cluster {
	return clusterdir.Cluster{Name: "prod", Hostname: "vault.example.net", Size: 3, Adopted: s.adopted, Seal: s.seal, NeedsHolders: s.seal == ""}
}

func (site) Locate(context.Context, *clusterdir.Run) (clusterdir.Location, error) {
	return clusterdir.Location{}, nil
}

func (s site) NodeConfig(context.Context, *clusterdir.Run, clusterdir.Node) ([]byte, error) {
	if s.sink != "" {
		return bytes.Replace(nodeConfig(), []byte(`sink "file" {}`), []byte(s.sink), 1), nil
	}
	return nodeConfig(), nil
}

// sitePlatform opens every directory as one site.
type sitePlatform struct {
	clusterdir.Platform
	site site
}

func (s site) platforms() []clusterdir.Platform { return []clusterdir.Platform{sitePlatform{site: s}} }

func (sitePlatform) Name() string                                             { return "site" }
func (sitePlatform) Recognizes(clusterdir.Directory) bool                     { return true }
func (p sitePlatform) Open(clusterdir.Directory) (clusterdir.Provider, error) { return p.site, nil }

// sameCopy stands for a remote that has the directory as it is.
func sameCopy(_ context.Context, dir clusterdir.Directory) *worktree.Clone {
	return &worktree.Clone{Dir: dir}
}

// reader panics at every use of a private key or a login.
type reader struct{ clusterdir.Access }

func (reader) Person() (string, operator.Role) { return "rita", operator.Reader }

var directoryFiles = sync.OnceValue(func() map[string][]byte {
	people := []keys.Person{{Name: "alice", Role: operator.Admin, Key: publicKey("alice")}}
	for name := range personalKeys {
		people = append(people, keys.Person{Name: name, Role: operator.Holder, Key: publicKey(name)})
	}
	set := must.Get(keys.Make("prod", people, nil))
	set.SetThreshold(len(personalKeys))
	files := set.Files
	files["keys/node-names.txt"] = []byte("vault.example.net\n")
	maps.Copy(files, must.Get(bake.Draft(clusterdir.Settings{Server: "vault"}, clusterdir.ImageDraft{Platform: "vm"})))
	return files
})

type cluster struct {
	clusterdir.View
	t     *testing.T
	dir   clusterdir.Directory
	image clusterdir.Image
	site  site
}

func healthyCluster(t *testing.T) *cluster {
	c := &cluster{t: t, dir: clusterdir.Directory(t.TempDir())}
	for name, content := range directoryFiles() {
		c.write(name, content)
	}
	shared := t.TempDir()
	must.Do(os.Chmod(shared, 0o700)) // The tests write there with the modes of a node.
	must.Do(os.Symlink(shared, c.dir.Path(backups.CopiesDir)))
	must.Do(c.dir.MarkBackups(t.Context()))
	c.describeImage()
	now := time.Now()
	event := operator.BackupEvent{At: now.Add(-3 * time.Hour), ClusterID: "id"}
	members := &operator.Members{Current: true}
	for i, name := range []string{"a", "b", "c"} {
		host := fmt.Sprintf("192.0.2.%d", i+1)
		members.List = append(members.List, operator.Member{NodeID: name, Host: host, Voter: true})
		c.Location.Nodes = append(c.Location.Nodes, host)
		c.Nodes = append(c.Nodes, clusterdir.Node{Name: name, Node: &nodeclient.Node{Address: host + ":9811"}, Status: &operator.NodeStatus{
			Node: operator.Node{NodeID: name}, Time: now, Cluster: "prod", APIAddr: "https://" + host + ":8200", GateOpen: true, Members: members,
			Image:        operator.Image{Version: c.image.Version, RootHash: c.image.RootHash, FeatureLevel: feature.Current},
			ConfigDigest: node.Digest(nodeConfig()),
			Verdict:      &operator.Verification{Verdict: "pass", Stage: "member"},
			Server:       operator.ServerStatus{State: operator.ServerStandby},
			Certificate:  &operator.Validity{NotAfter: now.Add(expiry.Day)},
			Backups:      &operator.BackupStatus{EverySeconds: 86400, Taken: event, Fetched: event, Rehearsed: event},
			Expiry: []expiry.Entry{
				expiry.Entry{Name: "tls.certificate", Renews: true}.Until(now, now.Add(expiry.Day)),
				expiry.Entry{Name: "license.key"}.Until(now, now.Add(100*expiry.Day+time.Hour)),
			},
		}})
	}
	c.Nodes[0].Status.Server.State = operator.ServerActive
	c.addEvidence()
	return c
}

// describeImage records the image of the present template.
func (c *cluster) describeImage() {
	c.image = must.Get(bake.Described(c.dir, clusterdir.View{}))
	c.image.RootHash = strings.Repeat("a", 64)
	must.Do(c.dir.UpdateRecord(func(r *clusterdir.Record) { *r = clusterdir.Record{ClusterID: "id", Image: c.image} }))
}

func (c *cluster) write(name string, content []byte) {
	must.Do(os.MkdirAll(filepath.Dir(c.dir.Path(name)), 0o755))
	must.Do(os.WriteFile(c.dir.Path(name), content, 0o644))
}

func (c *cluster) silence(nodes ...int) {
	for _, i := range nodes {
		c.Nodes[i].Status = nil
		c.Nodes[i].Err = errors.New("no route to host")
	}
}

func (c *cluster) destroy() {
	c.Nodes = nil
	must.Do(c.dir.UpdateRecord(func(r *clusterdir.Record) {
		r.Teardown = clusterdir.Teardown{Author: "alice", Time: time.Now(), Finished: true}
	}))
}

func (c *cluster) addOldServers() {
	c.site.adopted = true
	for _, n := range c.Nodes {
		n.Status.Server.State = operator.ServerStandby
		n.Status.Backups = &operator.BackupStatus{EverySeconds: 86400}
	}
	for _, host := range []string{"192.0.2.7", "192.0.2.8", "192.0.2.9"} {
		c.Nodes[0].Status.Members.List = append(c.Members(), operator.Member{NodeID: host, Host: host, Voter: true})
		c.Nodes = append(c.Nodes, clusterdir.Node{Name: host, Node: &nodeclient.Node{Address: host + ":9811"}, Err: errors.New("refused")})
	}
}

func (c *cluster) addFeed(image, installed string) {
	inventory := sbom.Inventory{Name: "node", Version: image, Distribution: "debian/trixie", Created: time.Now(), Packages: []sbom.Package{
		{Name: "libssl3t64", Version: installed, Architecture: "amd64", Source: "openssl", SourceVersion: installed},
	}}
	c.write(bake.SBOMFile, must.Get(inventory.Documents())[sbom.CycloneDXName])
	feed := scantest.Feed(c.t, scantest.Advisory{ID: "CVE-2099-0001", Ecosystem: "Debian:13", Package: "openssl", Fixed: "3.5.2-1"})
	c.write(FeedsDir+"/debian.zip", must.Get(os.ReadFile(feed)))
}

var situations = []struct {
	name   string
	change func(*cluster)
	state  State
	tasks  int
	want   []string
}{
	{"healthy", func(*cluster) {}, Serving, 0,
		[]string{"https://vault.example.net:8200", "so 1 can fail", "backup 3 hours ago", "license.key in 100 days", "matches the nodes"}},
	{"a token that waits on a node", func(c *cluster) {
		c.Nodes[1].Status.Shares.Outstanding = []operator.OutstandingShare{{ID: "1", Owner: "bob", Description: "the root token for bob"}}
	}, Serving, 1, []string{"On b, the root token for bob has not been fetched", "imagebuild shares fetch /"}},
	{"not started", func(c *cluster) {
		c.silence(0, 1, 2)
		must.Do(os.Remove(c.dir.Path(clusterdir.RecordFile)))
	}, Absent, 2, []string{"--restore", "must start the cluster", "has not been baked"}},
	{"first up", func(c *cluster) {
		c.silence(0, 1, 2)
		must.Do(os.Remove(c.dir.Path(clusterdir.RecordFile)))
		c.t.Cleanup(must.Get(c.dir.Lock()))
	}, Absent, 1, []string{"is being started", "up is running"}},
	{"scripts not run", func(c *cluster) {
		c.silence(0, 1, 2)
		must.Do(os.Remove(c.dir.Path(clusterdir.RecordFile)))
		unlock := must.Get(c.dir.Lock())
		unlock()
		c.Location.Tickets = map[string]string{"192.0.2.1": "ticket"}
	}, Absent, 1, []string{"is being started", "has written scripts"}},
	{"unfinished restore", func(c *cluster) {
		c.silence(0, 1, 2)
		must.Do(os.WriteFile(c.dir.Path(backups.ProgressFile), nil, 0o644))
	}, Silent, 1, []string{"A restore has not finished", "--restore"}},
	{"destroyed", func(c *cluster) { c.destroy() }, Destroyed, 2, []string{"--restore", "Expires next keys/"}},
	{"destroyed without an image", func(c *cluster) {
		c.destroy()
		c.remove("backups/*.zst")
	}, Destroyed, 3, []string{"a restore has to bake one", "--restore"}},
	{"destroyed long ago", func(c *cluster) {
		c.destroy()
		c.write(clusterdir.ClusterCA, certtest.NewCA(c.t, certtest.Validity{From: time.Now().AddDate(-11, 0, 0), Until: time.Now().AddDate(-1, 0, 0)}).PEM)
	}, Destroyed, 2, []string{"keys/ca.pem has expired"}},
	{"credential that the directory lacks", func(c *cluster) {
		c.Nodes[1].Status.Notices = []string{credential.ChangedNotice + ": strongroom.seal.token"}
	}, Serving, 1, []string{"--restore-credential strongroom.seal.token"}},
	{"credential outside the folder of keys", func(c *cluster) {
		c.write("rack.hcl", []byte(`credentials = ["strongroom.seal.ca=certificates/seal.pem"]`))
		c.Nodes[1].Status.Notices = []string{credential.ChangedNotice + ": strongroom.seal.ca", credential.RemovedNotice + ": strongroom.seal.token"}
	}, Serving, 0, nil},
	{"failed backup", func(c *cluster) { c.Nodes[0].Status.Backups.Failing = true }, Serving, 1, []string{"node logs", "snapshot take"}},
	{"all silent", func(c *cluster) { c.silence(0, 1, 2) }, Silent, 1, []string{"a, b, c", "no route to host", "Quorum unknown"}},
	{"all kept", func(c *cluster) {
		c.silence(0, 1, 2)
		c.Location.Dismissed = c.Location.Nodes
	}, Silent, 1, []string{"has given up a, b, c", "Terminate none"}},
	{"one kept", func(c *cluster) { c.Location.Dismissed = c.Location.Nodes[2:] }, Serving, 1, []string{"has given up c", "costs money"}},
	{"crowded zone", func(c *cluster) { c.Location.Crowded = c.Location.Nodes[:2] }, Serving, 1, []string{"a, b are in one zone", "--replace-machine b"}},
	{"failed launch", func(c *cluster) { c.site.launchFailure = "no capacity" }, Serving, 1, []string{"no capacity"}},
	{"no machines", func(c *cluster) { c.Nodes = nil }, Silent, 1, []string{"none of its machines"}},
	{"one silent", func(c *cluster) { c.silence(2) }, Serving, 1, []string{"2 of 3", "so 0 can fail", "could not be compared"}},
	{"no quorum", func(c *cluster) {
		c.silence(1, 2)
		c.Nodes[0].Status.Server.State = operator.ServerLeaderless
		c.Nodes[0].Status.Members.Current = false
	}, Down, 3, []string{"imagebuild help lost-quorum", "no leader has confirmed"}},
	{"sealed", func(c *cluster) {
		for _, n := range c.Nodes {
			n.Status.Server = operator.ServerStatus{State: operator.ServerSealed, Unseal: &operator.UnsealStatus{Progress: 1, Required: 3}}
		}
	}, Sealed, 1, []string{"imagebuild unseal", "backup 3 hours ago"}},
	{"locked", func(c *cluster) {
		for _, n := range c.Nodes[1:] {
			n.Status.Server.State = operator.ServerDown
			n.Status.Binding = &binding.Status{Locked: true}
		}
		c.Nodes[2].Status.Binding.Obstacle = "Secure Boot is off"
	}, Serving, 2, []string{"On b, the data is locked", "imagebuild node firmware unlock", "because Secure Boot is off"}},
	{"the same drift twice", func(c *cluster) {
		for _, n := range c.Nodes[1:] {
			n.Status.Verdict = &operator.Verification{Verdict: "fail", Failing: []string{"swap-off"}}
		}
	}, Serving, 1, []string{"On b, c,", "swap-off", "--node b --lines 100"}},
	{"old backup", func(c *cluster) {
		c.replaceBackup(snapshottest.Backup{Age: 3 * expiry.Day})
		for _, n := range c.Nodes {
			n.Status.Backups.EverySeconds *= 2
			n.Status.Backups.Taken.At = time.Now().Add(-3 * expiry.Day)
			n.Status.Backups.Rehearsed.Sealed = true
		}
	}, Serving, 1, []string{"backup 3 days ago", "restored, but not decrypted"}},
	{"expiring CA", func(c *cluster) {
		c.write(clusterdir.ClusterCA, certtest.NewCA(c.t, certtest.Validity{From: time.Now().AddDate(-5, 0, 0), Until: time.Now().Add(100 * time.Hour)}).PEM)
	}, Serving, 1, []string{"keys/ca.pem in 4 days", "an admin renews it with"}},
	{"expiring operators' CA", func(c *cluster) {
		c.write(clusterdir.OperatorCA, certtest.NewCA(c.t, certtest.Validity{From: time.Now().AddDate(-5, 0, 0), Until: time.Now().Add(100 * time.Hour)}).PEM)
	}, Serving, 2, []string{clusterdir.OperatorCA + " in 4 days", "an admin renews it with", "Give Prometheus"}},
	{"half applied", func(c *cluster) {
		c.Nodes[1].Status.Image = operator.Image{Version: "0.1", RootHash: "old", FeatureLevel: feature.Current}
		c.Nodes[2].Status.ConfigDigest = "old"
		c.Nodes[0].Status.Members.List = append(c.Members(), operator.Member{NodeID: "d"})
	}, Serving, 1, []string{"does not run on b", "in effect on c", "4 instead of 3", "3 of 3 voters"}},
	{"reloaded by up", func(c *cluster) { c.Nodes[1].Status.Notices = []string{node.KeptNotice} }, Serving, 0, []string{"matches the nodes"}},
	{"reloaded by hand", func(c *cluster) {
		c.Nodes[1].Status.Notices = []string{node.KeptNotice}
		c.Nodes[1].Status.ConfigDigest = "other"
	}, Serving, 1, []string{"in effect on b"}},
	{"unfinished reload", func(c *cluster) { c.Nodes[1].Status.Notices = []string{node.ReloadNotice} }, Serving, 1,
		[]string{"Directory A reload has not finished on b.", "should apply the directory"}},
	{"old image on a kept machine", func(c *cluster) {
		c.Location.Dismissed = c.Location.Nodes[2:]
		c.Nodes[2].Status.Image = operator.Image{Version: "0.1", RootHash: "old", FeatureLevel: feature.Current}
		c.Nodes[2].Status.ConfigDigest = "old"
	}, Serving, 1, []string{"has given up c", "matches the nodes"}},
	{"before a move", func(c *cluster) {
		c.site.adopted = true
		c.silence(0, 1, 2)
		must.Do(os.Remove(c.dir.Path(clusterdir.RecordFile)))
	}, Absent, 1, []string{"join the old servers"}},
	{"sealed in a move", func(c *cluster) {
		c.site.adopted = true
		c.Nodes[1].Status.Server = operator.ServerStatus{State: operator.ServerSealed, Unseal: &operator.UnsealStatus{Required: 3}}
	}, Serving, 2, []string{"--share -"}},
	{"in a move", (*cluster).addOldServers, Serving, 1, []string{"192.0.2.9", "--adopt", "old servers cast 3"}},
	{"silent in a move", func(c *cluster) {
		c.addOldServers()
		c.silence(2)
	}, Serving, 2, []string{"power of c, and"}},
	{"exchanged machine", func(c *cluster) { c.Location.Nodes = c.Location.Nodes[1:] }, Serving, 1, []string{"does not describe a"}},
	{"another cluster", func(c *cluster) { c.Nodes[1].Status.Cluster = "test" }, Serving, 1, []string{`On b, the cluster's name is "test"`}},
	{"edited root", func(c *cluster) { c.site.unapplied = "Not applied." }, Serving, 1, []string{"Directory Not applied."}},
	{"stale copy", func(c *cluster) { c.Nodes[1].Status.Image.Version = "2-0123456789abcdef" }, Serving, 1, []string{"older than the cluster"}},
	{"broken template", func(c *cluster) { c.write(bake.TemplateFile, []byte("{")) }, Serving, 1, []string{"image.pkr.hcl:1", "3 of 3"}},
	{"vulnerable", func(c *cluster) { c.addFeed(c.image.Version, "3.5.1-1") }, Serving, 1, []string{"1 known", "1 with a fix", "--update"}},
	{"fixed", func(c *cluster) { c.addFeed(c.image.Version, "3.5.2-1") }, Serving, 0, []string{"0 known"}},
	{"fixed in another image", func(c *cluster) { c.addFeed("9", "3.5.2-1") }, Serving, 1, []string{"the scan is incomplete"}},
	{"no feeds", func(*cluster) {}, Serving, 0, []string{"run: imagebuild scan --download-feeds /", "/out/feeds]"}},
	{"damaged feed", func(c *cluster) {
		c.addFeed(c.image.Version, "3.5.2-1")
		c.write(FeedsDir+"/debian.zip", nil)
	}, Serving, 1, []string{"cannot be scanned", "[imagebuild scan --download-feeds /"}},
	{"missing feed", func(c *cluster) {
		c.addFeed(c.image.Version, "3.5.2-1")
		other := scantest.Feed(c.t, scantest.Advisory{ID: "CVE-2099-0002", Ecosystem: "Go", Package: "x"})
		c.write(FeedsDir+"/debian.zip", must.Get(os.ReadFile(other)))
	}, Serving, 1, []string{"no feed covers Debian", "[imagebuild scan --download-feeds /"}},
	{"feed without an SBOM", func(c *cluster) { c.write(FeedsDir+"/x.zip", nil) }, Serving, 1, []string{"Vulnerabilities unknown"}},
}

func TestEachSituationGetsItsStateAndTasks(t *testing.T) {
	for _, test := range situations {
		t.Run(test.name, func(t *testing.T) {
			c := healthyCluster(t)
			test.change(c)
			run := &clusterdir.Run{Dir: c.dir, Provider: c.site, Platforms: c.site.platforms(), Access: reader{}}
			r := summarize(t.Context(), run, c.View, scan.Options{Now: time.Now(), MaxAge: scan.DefaultMaxAge}, sameCopy)
			shown := fmt.Sprint(r.Headline(), r.Summary(), r.Tasks)
			if r.State != test.state || len(r.Tasks) != test.tasks {
				t.Errorf("got %s with %d tasks, want %s with %d: %s", r.State, len(r.Tasks), test.state, test.tasks, shown)
			}
			for _, want := range test.want {
				if !strings.Contains(shown, want) {
					t.Errorf("no %q in %s", want, shown)
				}
			}
		})
	}
}
