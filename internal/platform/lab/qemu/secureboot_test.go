package qemu

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
)

func trusting(t testing.TB) *SecureBoot {
	t.Helper()
	key := secureboottest.Key(t, 2048)
	id, err := secureboot.New(key, secureboottest.Certificate(t, key))
	if err != nil {
		t.Fatal(err)
	}
	list := id.SignatureList()
	return &SecureBoot{PK: list, KEK: list, DB: list}
}

func TestVariableStore(t *testing.T) {
	empty, err := os.ReadFile(platforms[AMD64].variables)
	if err != nil {
		t.Fatal(err)
	}
	s := trusting(t)
	flash, err := Config{SecureBoot: s}.enrol(empty)
	if err != nil {
		t.Fatal(err)
	}
	if len(flash) != len(empty) {
		t.Errorf("%d bytes, the flash has %d", len(flash), len(empty))
	}
	if n := bytes.Count(flash, s.DB); n != 3 {
		t.Errorf("the list is there %d times, want 3", n)
	}
	for name, content := range map[string][]byte{"empty file": nil, "no volume": make([]byte, 4096), "used": flash} {
		if _, err := (Config{SecureBoot: s}).enrol(content); err == nil {
			t.Errorf("%s: accepted as an empty store", name)
		}
	}
	s.DBX = make([]byte, len(empty))
	if _, err := (Config{SecureBoot: s}).enrol(empty); err == nil || !strings.Contains(err.Error(), "more bytes") {
		t.Errorf("a list that is larger than the store: %v", err)
	}
}

func FuzzVariableStore(f *testing.F) {
	empty, err := os.ReadFile(platforms[AMD64].variables)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(empty[:1024])
	f.Add(empty[:100])
	c := Config{SecureBoot: &SecureBoot{PK: []byte("pk"), DB: []byte("db")}}
	f.Fuzz(func(t *testing.T, flash []byte) {
		if out, err := c.enrol(flash); err == nil && len(out) != len(flash) {
			t.Error("the flash has changed its size")
		}
	})
}
