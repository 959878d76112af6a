package bake

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake/baketest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var signingKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// TestMain signs an image for the stand-in for Packer.
func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == "sign" {
		baketest.Sign(".", signingKey)
		return
	}
	m.Run()
}

// newSigningBench has a cluster, a local server, and signed images.
func newSigningBench(t *testing.T) *bench {
	b := newBench(t)
	b.write("out/vault", string(program(t, "local")))
	b.draft(map[string][]string{"server-binary": {b.Dir.Path("out/vault")}})
	b.write(clusterdir.SigningPublicKey, string(must.Get(signature.PublicPEM(signingKey.Public()))))
	must.NoError(t, b.Dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	t.Setenv("AFTER_BAKE", hints.Quote(must.Get(os.Executable()), "sign"))
	return b
}

// useBucket gives the cluster an S3 store, whose objects are the files in a folder.
func (b *bench) useBucket() (folder string) {
	folder = b.t.TempDir()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		file := filepath.Join(folder, filepath.Base(r.URL.Path))
		switch {
		case r.URL.Query().Has("list-type"):
			fmt.Fprint(w, "<ListBucketResult>")
			for _, o := range must.Get(snapshot.File{Directory: folder}.List(r.Context())) {
				fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", o.Name, o.Size)
			}
			fmt.Fprint(w, "</ListBucketResult>")
		case r.Method == http.MethodPut:
			must.Do(os.WriteFile(file, must.Get(io.ReadAll(r.Body)), 0o600))
		default:
			http.ServeFile(w, r, file)
		}
	}))
	b.t.Cleanup(server.Close)
	b.t.Setenv("AWS_ACCESS_KEY_ID", "id")
	b.t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	b.writePEM(clusterdir.ClusterCA, "CERTIFICATE", server.Certificate().Raw)
	b.Provider = noSite{sink: fmt.Sprintf("sink \"s3\" {\nendpoint = %q\nregion = \"us-east-1\"\nbucket = \"backups\"\n"+
		"access_key = \"credential:strongroom.snapshot.access\"\nsecret_key = \"credential:strongroom.snapshot.secret\"\n}", server.URL)}
	return folder
}

func archivesIn(folder string) []string { return must.Get(filepath.Glob(folder + "/*.image.tar.zst")) }

func (c *computer) tasks(running ...clusterdir.Image) []clusterdir.Task {
	return must.Get(KeptImage(c.t.Context(), &c.Run, viewOf(running...))).Tasks
}

func (c *computer) keeping(running ...clusterdir.Image) []clusterdir.Step {
	return must.Get(PlanKeeping(c.t.Context(), &c.Run, viewOf(running...), c.plan(running...)))
}

func (c *computer) wantKept(running ...clusterdir.Image) {
	c.t.Helper()
	if tasks, steps := c.tasks(running...), c.keeping(running...); len(tasks)+len(steps) > 0 {
		c.t.Fatalf("the tasks are %v and the steps %+v after:\n%s", tasks, steps, &c.said)
	}
}

// followAdvice requires a task, and that up clears it.
func (c *computer) followAdvice(running ...clusterdir.Image) {
	c.t.Helper()
	wantText(c.t, c.tasks(running...), "A restore needs", "imagebuild up")
	must.NoError(c.t, c.keeping(running...)[0].Do(c.t.Context()))
	c.wantKept(running...)
}

func TestFreshCloneGetsTheImageFromTheBucket(t *testing.T) {
	b := newSigningBench(t)
	bucket := b.useBucket()
	first := b.up()
	b.wantKept(first)
	wantEqual(t, "the number of local copies", len(archivesIn(b.Dir.Path("backups"))), 0)
	must.NoError(t, os.RemoveAll(b.bin))
	b.remove("out")

	other := b.clone()
	other.wantKept(first)
	wantEqual(t, "the image", other.up(first), first)
	wantEqual(t, "the disk", other.read("out/image/disk.raw"), "disk")
	wantEqual(t, "the record", other.read(clusterdir.RecordFile), b.read(clusterdir.RecordFile))

	must.NoError(t, os.Truncate(archivesIn(bucket)[0], 100))
	wantEqual(t, "OnlyCopiesHere", other.keeping(first)[0].OnlyCopiesHere, false)
	other.followAdvice(first)

	b.Access = noAccess{role: operator.Reader}
	wantEqual(t, "the number of a reader's tasks", len(b.tasks(first)), 0)
	b.remove(clusterdir.RecordFile)
	wantText(t, b.tasks(first), "nobody has seen")

	t.Setenv("AWS_ACCESS_KEY_ID", "")
	wantText(t, other.tasks(first), "cannot be asked")
	wantEqual(t, "the number of bakes while the store is away", len(other.clone().keeping(first)), 0)
}

func TestRestoreFindsTheImageBesideTheArchiveWithoutARecord(t *testing.T) {
	b := newSigningBench(t)
	first := b.up()
	t.Setenv("DURING_BAKE", "exit 1")
	other := b.clone()
	other.remove(clusterdir.RecordFile)
	other.Options.Restore = b.Dir.Path("backups/prod.snap.age")
	wantEqual(t, "the image", other.up(), first)
}

func TestDamagedCopiesAreReplaced(t *testing.T) {
	b := newSigningBench(t)
	first := b.up()
	archive := archivesIn(b.Dir.Path("backups"))[0]
	content := must.Get(os.ReadFile(archive))
	content[len(content)/2]++
	must.NoError(t, os.WriteFile(archive, content, 0o600))
	b.write("out/image/disk.raw", "DISK")
	wantEqual(t, "OnlyCopiesHere", b.keeping(first)[0].OnlyCopiesHere, true)
	b.followAdvice(first)
	wantEqual(t, "the disk", b.read("out/image/disk.raw"), "disk")
}

func TestLostImageGetsASubstituteThatUpgradesNobody(t *testing.T) {
	b := newSigningBench(t)
	first := b.up()
	b.remove("out")
	b.install("vault", program(t, "local"))
	b.debian = "1.0-2"
	t.Setenv("DURING_BAKE", `grep -q 1.0-2 $6/strongroom.lock; grep -q `+b.bin+`/vault $6/image.pkr.hcl`)

	other := b.clone()
	wantText(t, other.try(first, clusterdir.Image{Version: "0-earlier", RootHash: "a"}), "exit status 1")
	substitute := other.up(first)
	wantEqual(t, "the version", substitute.Version, first.Version+"-repair")
	for _, name := range []string{LockFile, TemplateFile, SBOMFile, clusterdir.RecordFile} {
		wantEqual(t, name, other.read(name), b.read(name))
	}
	for _, c := range []*computer{b.computer, other} {
		c.wantKept(substitute, first)
		for _, n := range viewOf(substitute, first).Nodes {
			wantEqual(t, "RunsOn", c.Image.RunsOn(n), true)
		}
	}
	wantEqual(t, "the described image", must.Get(Described(b.Dir, viewOf(substitute))), first)

	b.installRelease("1.2.0")
	b.clone().followAdvice(first)

	other.Options.Update = true
	second := other.up(first, substitute)
	wantEqual(t, "Accepts", second.Accepts(substitute) || second.Accepts(first), false)
}

func TestOnlyImagesThatNothingNeedsAreDeleted(t *testing.T) {
	b := newSigningBench(t)
	first := b.up()
	foreign := "backups/prod.1-ab." + first.RootHash + ".00000000.1-00000000.image.tar.zst"
	b.write(foreign, "x")
	bakeAnother := func(archives int, running ...clusterdir.Image) clusterdir.Image {
		b.write("image/motd", b.Image.Version)
		baked := b.up(running...)
		wantEqual(t, "the number of archives", len(archivesIn(b.Dir.Path("backups"))), archives)
		return baked
	}
	second := bakeAnother(3, first)
	bakeAnother(4, first, second)
	bakeAnother(3, bakeAnother(5))
	b.read(foreign)
}

func TestServerIsTakenOutOfTheKeptImage(t *testing.T) {
	b := newSigningBench(t)
	b.write("out/tree/usr/bin/vault", b.read("out/vault"))
	t.Setenv("AFTER_BAKE", `mksquashfs out/tree out/image/disk.raw -noappend -quiet -no-progress -comp zstd -offset 4096
truncate -s 1M out/image/disk.raw
sed -i 's/"size": 4}]/"size": 1048576, "format": "raw"}], "partitions": [{"type": "`+gpt.TypeRoot+`", "start": 4096, "size": 65536}]/' out/image/manifest.json
`+os.Getenv("AFTER_BAKE"))
	b.up()
	b.remove("out")
	path := must.Get(Server(t.Context(), &b.Run))
	wantEqual(t, "the server", digest.Bytes(must.Get(os.ReadFile(path))), digest.Bytes(program(t, "local")))
}

func TestRehearsalGetsOnlyThePinnedPluginOfTheSeal(t *testing.T) {
	b := newBench(t)
	b.edit(`"vault"`, `"openbao"`)
	b.edit("vault/metal", "openbao/metal")
	b.edit("vault {", "openbao {")
	plugin := program(t, "kms")
	b.add(fmt.Sprintf("plugin {\nname = \"awskms\"\ntype = \"kms\"\nsource = %q\nsha256 = %q\n}", b.install("kms", plugin), digest.Bytes(plugin)))
	var got bytes.Buffer
	must.NoError(t, SealPlugins(&b.Run)(t.Context(), "awskms", &got))
	wantEqual(t, "the plugin", digest.Bytes(got.Bytes()), digest.Bytes(plugin))

	b.install("kms", program(t, "replaced"))
	wantText(t, SealPlugins(&b.Run)(t.Context(), "awskms", &got), "nor a copy of the image has the program")
	wantText(t, SealPlugins(&b.Run)(t.Context(), "gcpckms", &got), "read the image")
}

func TestLostImageOfACloudLeadsToAnUpdate(t *testing.T) {
	b := newSigningBench(t)
	b.edit("vault/metal", "vault/cloud")
	first := b.up()
	b.installRelease("1.2.0")
	other := b.clone()
	wantEqual(t, "the number of steps", len(other.keeping(first)), 0)
	wantText(t, other.tasks(first)[0].Commands, "--update")
	other.Options.Update = true
	other.wantKept(other.up(first))
}
