package keyfile

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// newFolder returns a folder with the file secret.age, and the key of its only admin.
func newFolder(t *testing.T) (folder string, key Key, admin *age.X25519Identity) {
	folder = t.TempDir()
	key = must.Get(Key{}.Next())
	admin = must.Get(agekey.Generate())
	must.NoError(t, os.Mkdir(filepath.Join(folder, AdminsDir), 0o700))
	put(t, folder, RecipientFile, []byte(key.Recipient()))
	put(t, folder, "admins/aaron.age", []byte("<<<<<<< a conflict"))
	put(t, folder, "admins/alice.age", must.Get(Encrypt(key.Reveal(), admin.Recipient().String())))
	put(t, folder, "secret.age", must.Get(Encrypt([]byte("hunter2"), key.Recipient())))
	return folder, key, admin
}

func put(t *testing.T, folder, name string, content []byte) string {
	must.NoError(t, os.WriteFile(filepath.Join(folder, name), content, 0o600))
	return filepath.Join(folder, name)
}

func TestReadAsksThePersonOnceForAllFormsOfAFile(t *testing.T) {
	folder, _, admin := newFolder(t)
	asked := 0
	must.NoError(t, Start(func() ([]age.Identity, error) {
		asked++
		return []age.Identity{admin}, nil
	}))
	armored := must.Get(os.ReadFile(filepath.Join(folder, "secret.age")))
	link := filepath.Join(t.TempDir(), "link")
	must.NoError(t, os.Symlink(filepath.Join(folder, "secret.age"), link))
	for _, path := range []string{
		Find(filepath.Join(folder, "secret")), link,
		put(t, folder, "plain", []byte("hunter2")),
		put(t, folder, "windows.age", bytes.ReplaceAll(armored, []byte("\n"), []byte("\r\n"))),
		put(t, folder, "binary.age", must.Get(io.ReadAll(armor.NewReader(bytes.NewReader(armored))))),
	} {
		if got, err := Read(path); string(got) != "hunter2" {
			t.Errorf("%s: %q, %v", path, got, err)
		}
	}
	if asked != 1 {
		t.Errorf("the person was asked %d times", asked)
	}
}

func TestInheritedKeyIsNotPassedOn(t *testing.T) {
	folder, key, _ := newFolder(t)
	t.Setenv(Variable, string(key.Reveal()))
	must.NoError(t, Start(nil))
	if _, err := Read(filepath.Join(folder, "secret.age")); err != nil {
		t.Error(err)
	}
	if bytes.Contains(must.Get(exec.Command("env").Output()), []byte(Variable)) {
		t.Error("a child inherits the key")
	}
	t.Setenv(Variable, string(key.Reveal()[:60]))
	if err := Start(nil); err == nil || strings.Contains(hints.Render(err), "AGE-SECRET") {
		t.Errorf("half a key: %v", err)
	}
}

func TestUnpublishedGenerationIsNotUsed(t *testing.T) {
	folder, key, _ := newFolder(t)
	Remember(must.Get(key.Next()))
	if must.Get(Open(folder)).Recipient() != key.Recipient() {
		t.Error("new files would be encrypted to a key that other admins may lack")
	}
}

func TestReadSaysWhyAFileStaysClosed(t *testing.T) {
	folder, _, admin := newFolder(t)
	other, _, _ := newFolder(t)
	must.NoError(t, os.Remove(filepath.Join(other, "admins/aaron.age")))
	must.NoError(t, Start(func() ([]age.Identity, error) { return []age.Identity{admin}, nil }))
	foreign := must.Get(os.ReadFile(filepath.Join(other, "secret.age")))
	for want, path := range map[string]string{
		"opens no file in":         filepath.Join(other, "secret.age"),
		"encrypted to another key": put(t, folder, "foreign.age", foreign),
		"is damaged":               put(t, folder, "half.age", foreign[:100]),
		"no directory.pub":         put(t, t.TempDir(), "moved.age", foreign),
	} {
		if _, err := Read(path); err == nil || !strings.Contains(hints.Render(err), want) || !strings.Contains(hints.Render(err), path) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzParseKey(f *testing.F) {
	f.Add(must.Get(Key{}.Next()).Reveal())
	f.Fuzz(func(t *testing.T, content []byte) {
		key, err := ParseKey(content)
		if err == nil && must.Get(ParseKey(key.Reveal())).Recipient() != key.Recipient() {
			t.Error("the key changes when it is passed on")
		}
	})
}
