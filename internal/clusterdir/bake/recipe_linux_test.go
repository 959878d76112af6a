package bake

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (c *computer) inputs() string { return must.Get(Described(c.Dir, clusterdir.View{})).Inputs }

func TestOnlyWhatChangesTheImageCounts(t *testing.T) {
	b := newBench(t)
	b.write("image/files/motd", "one\ntwo\n")
	b.write("image/more.pkr.hcl", "locals {\nwho = upper(var.who)\n}\nvariable \"who\" { default = \"a\" }\n")
	b.edit("build {", "build {\nprovisioner \"shell\" {\ninline = [\n\"echo ${local.who}\",\n]\n}")
	before := b.up().Inputs
	for name, change := range map[string]func(*computer){
		"a comment":    func(c *computer) { c.edit("inline = [", "# why\ninline   =   [ # how") },
		"a mirror":     func(c *computer) { c.add(`mirror = "http://mirror.example/debian"`) },
		"a scan":       func(c *computer) { c.add(`scan { feeds = ["out/feeds"] }`) },
		"a backup":     func(c *computer) { c.write(TemplateFile+"~", "old") },
		"a new admin":  func(c *computer) { c.write(clusterdir.SigningKey, "encrypted again") },
		"Emacs's lock": func(c *computer) { must.Do(os.Symlink("alice@host", c.Dir.Path("image/.#image.pkr.hcl"))) },
		"line endings": func(c *computer) {
			for _, name := range []string{TemplateFile, LockFile, "image/files/motd", clusterdir.SeedPublicKey} {
				c.write(name, strings.ReplaceAll(c.read(name), "\n", "\r\n"))
			}
		},
	} {
		c := b.clone()
		change(c)
		wantEqual(t, "the digest after "+name, c.inputs(), before)
	}
	for name, change := range map[string]func(*computer){
		"a parameter":   func(c *computer) { c.edit(`"tpm"`, `"none"`) },
		"a block":       func(c *computer) { c.edit("slots {}", "") },
		"a provisioner": func(c *computer) { c.edit("echo ", "echo  ") },
		"a variable":    func(c *computer) { c.write("image/x.auto.pkrvars.hcl", `who = "b"`) },
		"a file":        func(c *computer) { c.write("image/files/motd", "three") },
		"the seed key":  func(c *computer) { c.write(clusterdir.SeedPublicKey, "other") },
		"a certificate": func(c *computer) { c.write(clusterdir.SecureBootCertificate, "other") },
		"the lock": func(c *computer) {
			f := must.Get(lock.Read(c.Dir.Path(LockFile)))
			f.Packages[0].SHA256 = strings.Repeat("1", 64)
			c.write(LockFile, string(f.Bytes()))
		},
	} {
		c := b.clone()
		change(c)
		if c.inputs() == before {
			t.Errorf("a change of %s does not count", name)
		}
	}
}

const smallTemplate = `source "strongroom-image" "node" {
  image_version    = var.image_version
  lock_file        = "image/strongroom.lock"
  output_directory = "out/image"
  parameters       = { api_port = 443, audit_hmac_accessor = true }
  openbao {
    binary = "bao"
    sha256 = "00"
  }
}`

// If this digest changed, a new release of imagebuild would offer every cluster a new image.
func TestDigestOfInputsNeverChanges(t *testing.T) {
	c := emptyComputer(t, "")
	c.write(TemplateFile, smallTemplate)
	c.write(LockFile, string(must.Get(os.ReadFile("../../conventions/surface/testdata/data/strongroom.lock"))))
	c.write("image/motd", "hello\n")
	c.write(clusterdir.SigningPublicKey, "key\n")
	wantEqual(t, "the digest", c.inputs(), "d48012544b86afb8")
}

func TestExpectedImageHasEveryProtection(t *testing.T) {
	c := emptyComputer(t, "")
	c.draft(map[string][]string{"server-version": {"2.0.4+ent"}})
	expected := must.Get(Expected(c.Dir))
	for name, want := range map[string]string{"secure_boot": "on", "data_encryption": "tpm", "slots": "2", "api_port": "8200"} {
		wantEqual(t, name, expected.Parameters[name], want)
	}
	wantEqual(t, "whether seeds are unsigned", expected.Parameters["seed_keys"] == "", false)
	wantEqual(t, "the release", expected.Release.String(), "2.0.4")
	wantEqual(t, "the URL", must.Get(InstallURL(c.Dir)), "https://192.0.2.5:8443/")
}

func TestMistakesInTheTemplateAreNamed(t *testing.T) {
	for _, test := range []struct{ old, new, want string }{
		{"slots {}", "slots {", "Unclosed"},
		{"slots {}", `dynamic "plugin" {}`, "dynamic block plugin"},
		{"slots {}", "plugin {}", "not pinned"},
		{"slots {}", "openbao {}", "2 servers"},
		{"= []", `= "tcpdump"`, "write a list of string"},
		{"= []", `= split(",", "a")`, "without Packer"},
		{"= []", `= ["Not a name"]`, "not a package name"},
		{"= var.image_version", `= "1.0"`, "cannot set the image's version"},
		{"../out/image", "elsewhere", "would not find the image"},
		{"/strongroom.lock", "/other.lock", "would not find the lock"},
		{"seed.pub", "lost.pub", "lost.pub"},
		{"= []", "= " + strings.Repeat("[", 400_000), "nested more than"},
		{defaultVersion, "latest", `"latest" is not a version`},
	} {
		c := emptyComputer(t, "")
		c.draft(nil)
		c.edit(test.old, test.new)
		_, err := Described(c.Dir, clusterdir.View{})
		wantText(t, err, TemplateFile+":", test.want)
	}
}

func TestQuestionsCheckTheirAnswers(t *testing.T) {
	// The first answer is right.
	answers := map[string][]string{
		"server-binary":  {newBench(t).install("vault", program(t, "")), "doc.go", "absent"},
		"server-version": {defaultVersion, "2.0"},
		"release-mirror": {"https://mirror.example/vault", "http://mirror.example", "https://me:secret@mirror.example"},
		"debian-mirror":  {"http://mirror.example/debian", "mirror.example", "http://me:secret@mirror.example"},
	}
	for _, q := range Questions() {
		for i, answer := range answers[q.Flag] {
			wantEqual(t, "the acceptance of "+answer, q.Check(answer) == nil, i == 0)
		}
	}
}

func FuzzTemplate(f *testing.F) {
	f.Add(smallTemplate)
	f.Add(strings.Replace(smallTemplate, "api_port = 443, audit_hmac_accessor = true }", "}\nslots {}", 1))
	f.Add(smallTemplate + "\nlocals {\na = local.a\n}\nbuild { name = [local.a, null] }")
	f.Fuzz(func(t *testing.T, content string) {
		if strings.Contains(strings.ReplaceAll(content, "lock_file", ""), "file") {
			return // It could read any file of this computer.
		}
		c := emptyComputer(t, "")
		c.write(TemplateFile, content)
		if described, err := Described(c.Dir, clusterdir.View{}); err == nil {
			wantEqual(t, "the digest of a copy", c.clone().inputs(), described.Inputs)
		}
	})
}
