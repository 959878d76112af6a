package bake

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

func TestFirstBakePinsEverythingAndLaterPlansNeedNothing(t *testing.T) {
	b := newBench(t)
	first := b.up()
	wantEqual(t, "the version", first.Version, "1-"+first.Inputs)
	wantEqual(t, "the record", must.Get(b.Dir.Record()).Image, first)
	wantText(t, b.read(TemplateFile), `= "2.0.4"`, "# up sets this variable.")
	wantText(t, b.read(LockFile), digest.Bytes(program(t, "2.0.4")), digest.Bytes(program(t, "1.1.0")), `"builder": "1.1.0"`)
	wantText(t, b.read(SBOMFile), first.Version)

	clear(b.vendor.Files)
	must.NoError(t, os.RemoveAll(b.bin))
	b.Access = nil
	b.wantNothingToDo(first)
	wantEqual(t, "the number of queries", b.queries, 1)
}

func TestEditsUpdateOnlyWhatTheyMustInTheLock(t *testing.T) {
	b := newBench(t)
	b.up()
	b.debian = "1.0-2"
	b.vendor.Publish(t, "", "vault", "2.1.0", program(t, "2.1.0"))
	b.edit(`"2.0.4"`, `"2.1.0"`)
	b.add(fmt.Sprintf("plugin {\nname = \"acme\"\ntype = \"secret\"\nversion = \"1.0.0\"\nsource = %q\nsha256 = %q\n}",
		b.install("acme", program(t, "acme")), digest.Bytes(program(t, "acme"))))
	b.up()
	wantText(t, b.read(LockFile), digest.Bytes(program(t, "2.1.0")), "/acme-v1.0.0")
	wantEqual(t, "the number of queries", b.queries, 1)

	b.edit("= []", `= ["tcpdump"]`)
	wantText(t, b.plan().Steps[0].Title, "Vault 2.1.0", "Debian's current packages")
	wantEqual(t, "the serial", Serial(b.up().Version), 3)
	wantText(t, b.read(LockFile), `"name":"tcpdump"`)
}

func TestVersionExceedsWhatAnyNodeRuns(t *testing.T) {
	b := newBench(t)
	first := b.up(clusterdir.Image{Version: "v9.4.0", RootHash: "a"}, clusterdir.Image{Version: "20261201", RootHash: "b"})
	wantEqual(t, "the serial", Serial(first.Version), 20261202)

	b.write("image/motd", "hello")
	second := b.up(first)
	b.remove("image/motd")
	wantEqual(t, "the image after undoing an edit that no node has", b.clone().up(first), first)
	wantEqual(t, "the version after undoing an edit that a node has", b.up(first, second).Version, "20261204-"+first.Inputs)
}

func TestAnotherComputerContinuesWithTheSameImage(t *testing.T) {
	b := newBench(t)
	first := b.up()
	b.vendor.Publish(t, "", "vault", "2.1.0", program(t, "2.1.0"))
	b.edit(`"2.0.4"`, `"2.1.0"`)
	withOldLock := b.clone()
	second := b.up(first)

	withoutRecord := b.clone()
	withoutRecord.remove(clusterdir.RecordFile)
	wantEqual(t, "Changed", withoutRecord.plan(first, second).Changed, false)
	wantEqual(t, "the image without a record", withoutRecord.up(first, second), second)
	wantEqual(t, "the image with the old lock and record", withOldLock.up(first, second), second)
	wantEqual(t, "the image before any node has it", b.clone().up(first), second)
}

func TestStaleCopyGoesBackOnlyIfOverruled(t *testing.T) {
	b := newBench(t)
	first := b.up()
	stale := b.clone()
	b.write("image/motd", "hello")
	second := b.up(first)
	wantText(t, stale.try(first, second), ErrBehind.Error(), "--allow-outdated")
	stale.Options.AllowOutdated = true
	wantEqual(t, "the version", stale.up(first, second).Version, "3-"+first.Inputs)
}

func TestDifferentReproductionIsUsedOnlyByAnUpdate(t *testing.T) {
	b := newBench(t)
	first := b.up()
	other := b.clone()
	t.Setenv("HOST_TOOLS", "newer")
	wantText(t, other.try(first), "has not reproduced", "--update")
	wantEqual(t, "the record", must.Get(other.Dir.Record()).Image, first)
	wantEqual(t, "what out/image contains", manifestAt(other.Dir.Path(clusterdir.ImageDir)), clusterdir.Image{})
	wantEqual(t, "Changed", other.plan(first).Changed, false)
	other.Options.Update = true
	wantEqual(t, "the version", other.up(first).Version, "2-"+first.Inputs)
}

func TestAnotherImagebuildChangesNothingByItself(t *testing.T) {
	b := newBench(t)
	first := b.up()
	b.installRelease("1.2.0")
	b.wantNothingToDo(first)
	wantText(t, b.clone().try(first), "another hostcheck", "use imagebuild 1.1.0")
	edited := b.clone()
	edited.write("image/motd", "hello")
	wantText(t, edited.plan(first).Steps[0].Title, ownHostcheck)

	b.Options.Update = true
	wantEqual(t, "the serial", Serial(b.up(first).Version), 2)
	b.installRelease("1.1.0")
	wantText(t, b.try(first), "baked by the newer 1.2.0")
}

func TestUpdateTakesTheFixesThatItHasShown(t *testing.T) {
	b := newBench(t)
	b.edit(`"~> 2.0"`, "var.release")
	b.write("image/release.pkr.hcl", `variable "release" { default = "2.0.4" }`)
	first := b.up()
	b.Options.Update = true
	b.wantNothingToDo(first)

	b.debian = "1.0-2"
	b.vendor.Publish(t, "", "vault", "2.0.10", program(t, "2.0.10"))
	b.vendor.Files["/index.json"] = `{"versions": {"2.0.9": {}, "2.0.10": {}, "2.0.11+ent": {}, "2.0.12-rc1": {}, "2.1.0": {}}}`
	step := b.plan(first).Steps[0]
	wantText(t, b.said.String(), "vault 2.0.4 -> 2.0.10", "1.0-1 -> 1.0-2", "gets no fixes")
	wantEqual(t, "the image after the plan", must.Get(Described(b.Dir, clusterdir.View{})), first)

	b.debian = "1.0-3"
	must.NoError(t, step.Do(t.Context()))
	wantEqual(t, "the locked version", must.Get(lock.Read(b.Dir.Path(LockFile))).Packages[0].Version, "1.0-2")
	wantEqual(t, "the variable", b.read("image/release.pkr.hcl"), `variable "release" { default = "2.0.10" }`)

	b.write("image/release.auto.pkrvars.hcl", `release = "2.0.4+ent"`)
	wantText(t, b.plan().Steps[0].Title, "2.0.11+ent")
}

func TestUpdateRefusesWhatItCannotVouchFor(t *testing.T) {
	b := newBench(t)
	b.up()
	b.Options.Update = true
	b.debian = "0.9-1"
	_, err := Plan(t.Context(), &b.Run, clusterdir.View{}, false)
	wantText(t, err, "older than the locked 1.0-1")
	clear(b.vendor.Files)
	_, err = Plan(t.Context(), &b.Run, clusterdir.View{}, false)
	wantText(t, err, "look for fixes of the server", "404")
}

func TestReplacedLocalServerIsTakenOnlyByAnUpdate(t *testing.T) {
	b := newBench(t)
	path := b.install("vault", program(t, "old"))
	b.draft(map[string][]string{"server-binary": {path}})
	first := b.up()
	b.install("vault", program(t, "newer"))
	b.wantNothingToDo(first)
	wantText(t, b.said.String(), "is not the server that the template pins")
	_, err := Server(t.Context(), &b.Run)
	wantText(t, err, "SHA-256 is")
	b.write("image/motd", "hello")
	wantText(t, b.try(first), "SHA-256 is")

	b.Options.Update = true
	b.up(first)
	wantText(t, b.read(TemplateFile), digest.Bytes(program(t, "newer")))
	wantEqual(t, "the server", must.Get(Server(t.Context(), &b.Run)), path)
}

func TestUnfinishedBakeIsNotRecorded(t *testing.T) {
	for event, want := range map[string]string{
		"kill -9 $$":        "killed",
		"echo >>image/motd": "has changed while up was running",
		"exit 0":            "has not left the image",
	} {
		b := newBench(t)
		first := b.up()
		b.write("image/motd", "hello")
		t.Setenv("DURING_BAKE", event)
		wantText(t, b.try(first), want)
		wantEqual(t, "the record", must.Get(b.Dir.Record()).Image, first)
		t.Setenv("DURING_BAKE", "")
		wantEqual(t, "the serial", Serial(b.up(first).Version), 2)
	}
}

func TestHalfCopiedImageIsBakedAgain(t *testing.T) {
	b := newBench(t)
	first := b.up()
	b.write("out/image/disk.raw", "d")
	wantEqual(t, "the image", b.up(first), first)
	wantEqual(t, "the disk", b.read("out/image/disk.raw"), "disk")
}

func TestCheckReportsAllMistakesBeforeAnythingIsMade(t *testing.T) {
	b := newBench(t)
	b.edit("parameters = {", "parameters = {\nno_such = 1")
	b.add(`hostcheck = "absent"`)
	b.install("packer", []byte("#!/bin/sh\necho Packer v1.6.6"))
	t.Setenv("HASHICORP_RELEASES", b.vendor.URL())
	wantText(t, b.try(), "no_such", "absent", "PATH contains no packer 1.12.0 or later")
	wantEqual(t, "the number of files in image", len(must.Get(os.ReadDir(b.Dir.Path(clusterdir.TemplateDir)))), 1)
}

func TestPackerChecksTheTemplateBeforeTheLockChanges(t *testing.T) {
	b := newBench(t)
	first := b.up()
	locked := b.read(LockFile)
	b.write(packerDir+"/"+pluginAddress+"/in-use", "by another run")
	b.debian = "1.0-2"
	b.add(`pakages = ["curl"]`)
	t.Setenv("DURING_VALIDATION", "echo Error: Unsupported argument; grep pakages image/image.pkr.hcl; exit 1")
	wantText(t, b.try(first), "Packer refuses", `pakages = ["curl"]`)
	wantEqual(t, "the lock", b.read(LockFile), locked)
	wantEqual(t, "the plugin of the bakes", b.read(packerDir+"/"+pluginAddress+"/in-use"), "by another run")
}

func TestValidationRemovesOnlyWhatAKilledOneHasLeft(t *testing.T) {
	b := newBench(t)
	yesterday := time.Now().Add(-24 * time.Hour)
	folders := []struct {
		name  string
		made  time.Time
		stays bool
	}{
		{validationPrefix + "killed", yesterday, false},
		{validationPrefix + "running", time.Now(), true},
		{"other", yesterday, true},
	}
	cache := cacheDir(b.Dir, "")
	for _, f := range folders {
		must.NoError(t, os.MkdirAll(filepath.Join(cache, f.name, "plugin"), 0o755))
		must.NoError(t, os.Chtimes(filepath.Join(cache, f.name), f.made, f.made))
	}
	b.up()
	for _, f := range folders {
		_, err := os.Stat(filepath.Join(cache, f.name))
		wantEqual(t, "whether "+f.name+" stays", err == nil, f.stays)
	}
}

func TestObjectionThatTheBakeMayResolveOnlyWarns(t *testing.T) {
	b := newBench(t)
	t.Setenv("DURING_VALIDATION", `echo "Error: Bad source '<unknown>' in $PKR_VAR_image_version"; exit 1`)
	b.up()
	wantText(t, b.said.String(), "The bake may fail", "Bad source '<unknown>' in 1-")
}

func TestMissingLocalServerIsExplainedToAColleague(t *testing.T) {
	b := newBench(t)
	path := b.install("vault", program(t, "own"))
	b.draft(map[string][]string{"server-binary": {path}})
	must.NoError(t, os.Remove(path))
	wantText(t, b.try(), path, "hint: copy the program to that path")
}

func TestUnreachableMirrorIsNotBlamedOnTheVersion(t *testing.T) {
	b := newBench(t)
	b.edit(b.vendor.URL(), fmt.Sprint("https://127.0.0.1:", porttest.Reserve(t)))
	_, err := Server(t.Context(), &b.Run)
	wantText(t, err, "connection refused", "hint: check this computer's network")
}

func TestToolComesFromPathOrIsDownloadedAndVerified(t *testing.T) {
	b := newBench(t)
	t.Setenv("PATH", b.bin)
	b.edit(b.vendor.URL(), b.vendor.URL()+"/vault")
	version := tools["terraform"].download
	b.vendor.Publish(t, "/terraform", "terraform", version, []byte("genuine"))
	b.vendor.Files["/terraform/"+version+"/terraform_"+version+"_linux_amd64.zip"] += "damage"
	_, err := Tool(t.Context(), &b.Run, "terraform")
	wantText(t, err, "as in the signed checksums", "install terraform or tofu")

	b.vendor.Publish(t, "/terraform", "terraform", version, []byte("genuine"))
	path := must.Get(Tool(t.Context(), &b.Run, "terraform"))
	wantEqual(t, "the download", string(must.Get(os.ReadFile(path))), "genuine")

	tofu := b.install("tofu", []byte("#!/bin/sh\necho OpenTofu v1.11.5"))
	wantEqual(t, "the tool", must.Get(Tool(t.Context(), &b.Run, "terraform")), tofu)
}

func TestDefaultServerIsTheNewestEvenIfThisProgramIsOld(t *testing.T) {
	b := newBench(t)
	b.edit(`"~> 2.0"`, fmt.Sprintf("%q", defaultVersion))
	b.vendor.Publish(t, "", "vault", "2.98.1", program(t, "2.98.1"))
	b.vendor.Files["/index.json"] = `{"versions": {"2.0.4": {}, "2.98.1": {}, "99.0.0": {}}}`
	b.up()
	wantText(t, b.read(TemplateFile), `"2.98.1"`)
}

func TestUpdateNamesALineThatIsNewerThanThisProgram(t *testing.T) {
	b := newBench(t)
	b.edit(`"~> 2.0"`, `"2.98.1"`)
	b.Options.Update = true
	b.vendor.Files["/index.json"] = `{"versions": {"2.98.1": {}, "2.99.0-rc1": {}}}`
	b.plan()
	wantEqual(t, "what was said", b.said.String(), "")
	b.vendor.Files["/index.json"] = `{"versions": {"2.98.1": {}, "2.99.0": {}}}`
	wantText(t, b.plan().Steps[0].Title, "2.98.1")
	wantText(t, b.said.String(), "gets no fixes", "2.99.0")
}

func TestBakeWarnsAboutAServerWithoutFixes(t *testing.T) {
	b := newBench(t)
	b.up()
	wantText(t, b.said.String(), "2.0.4 gets no fixes")
}

func TestUntestedServerIsNamedOnce(t *testing.T) {
	b := newBench(t)
	b.up()
	wantText(t, b.said.String(), "Vault 2.0.4 has not been tested")

	const warning = "has not been tested"
	for version, warnings := range map[string]int{"2.98.1": 1, "2.0.1": 0} {
		b := newBench(t)
		b.vendor.Publish(t, "", "vault", version, program(t, version))
		b.edit(`"~> 2.0"`, fmt.Sprintf("%q", version))
		step := b.plan().Steps[0]
		must.NoError(t, step.Check(t.Context()))
		wantEqual(t, "the number of warnings before the question", strings.Count(b.said.String(), warning), warnings)
		must.NoError(t, step.Do(t.Context()))
		wantEqual(t, "the number of warnings", strings.Count(b.said.String(), warning), warnings)
	}
}

func TestCloudImageMustContainTheSeal(t *testing.T) {
	b := newBench(t)
	b.write(TemplateFile, string(must.Get(Draft(clusterdir.Settings{Server: "vault"}, clusterdir.ImageDraft{Platform: "cloud"}))[TemplateFile]))
	b.useMirror(b.vendor)
	b.edit(`"vault"`, `"openbao"`)
	b.edit("vault/cloud", "openbao/cloud")
	b.edit("vault {", "openbao {")
	check := func() error { return b.plan().Steps[0].Check(t.Context()) }
	b.vendor.Files["/index.json"] = `[{"tag_name": "v2.6.2"}]`
	must.NoError(t, check())
	b.vendor.Files["/index.json"] = `[{"tag_name": "v2.7.1"}]`
	wantText(t, check(), "OpenBao 2.7.1", "help seal-plugins")
	b.edit("openbao {", fmt.Sprintf("plugin {\nname = \"awskms\"\ntype = \"kms\"\nsource = %q\nsha256 = %q\n}\nopenbao {",
		b.install("kms", program(t, "kms")), digest.Bytes(program(t, "kms"))))
	must.NoError(t, check())
}

func TestErrorsHideThePasswordOfAMirror(t *testing.T) {
	b := newBench(t)
	b.edit(b.vendor.URL(), strings.Replace(b.vendor.URL(), "//", "//me:PLANTED@", 1))
	clear(b.vendor.Files)
	_, err := Server(t.Context(), &b.Run)
	wantText(t, err, "404")
	if strings.Contains(hints.Render(err), "PLANTED") {
		t.Error(err)
	}
}
