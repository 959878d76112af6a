package keyshares

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func example() (Envelope, *age.X25519Identity) {
	key := must.Get(agekey.Generate())
	e := Envelope{Cluster: "prod", What: "share alice", Kind: UnsealKey, Threshold: 1, Recipient: key.Recipient().String()}
	e.Holders = []Holder{{"alice", e.Recipient}}
	return must.Get(e.Encrypt([]byte("secret"))), key
}

func TestAgeAloneStillDecryptsAShare(t *testing.T) {
	e, key := example()
	got := must.Get(io.ReadAll(must.Get(age.Decrypt(armor.NewReader(strings.NewReader(e.Ciphertext)), key))))
	if string(got) != "secret" {
		t.Errorf("got %q", got)
	}
}

func TestAShareCannotBePassedOffAsAnother(t *testing.T) {
	for name, change := range map[string]func(*Envelope){
		"cluster":    func(e *Envelope) { e.Cluster = "staging" },
		"ceremony":   func(e *Envelope) { e.Ceremony = "other" },
		"kind":       func(e *Envelope) { e.Kind = RootToken },
		"holders":    func(e *Envelope) { e.Holders[0].Key = "other" },
		"check":      func(e *Envelope) { e.Check = "" },
		"ciphertext": func(e *Envelope) { e.Ciphertext = e.Ciphertext[:len(e.Ciphertext)-50] },
	} {
		e, key := example()
		change(&e)
		if got, err := e.Decrypt([]age.Identity{key}); got != nil || err == nil || !strings.Contains(err.Error(), "is damaged") {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestAShareOfAnEarlierReleaseFitsUntilTheFirstRekey(t *testing.T) {
	_, key := example()
	var ciphertext strings.Builder
	armored := armor.NewWriter(&ciphertext)
	w := must.Get(age.Encrypt(armored, key.Recipient()))
	must.Get(io.WriteString(w, "secret"))
	must.Do(w.Close())
	must.Do(armored.Close())
	e := Envelope{Cluster: "prod", What: "share alice", Kind: UnsealKey, Encryption: "age", Ciphertext: ciphertext.String()}
	if got, err := e.Decrypt([]age.Identity{key}); string(got) != "secret" {
		t.Errorf("got %q, %v", got, err)
	}
	must.NoError(t, e.Fits("prod", raftdata.Keys{Shamir: true, Digest: "a"}))
	if e.Fits("prod", raftdata.Keys{Shamir: true, Digest: "b", Rekey: "first"}) == nil {
		t.Error("it fits after a rekey")
	}
}

func FuzzParseEnvelope(f *testing.F) {
	e, _ := example()
	f.Add(must.Get(e.Bytes()))
	e.What = "share ../../alice"
	f.Add(must.Get(e.Bytes()))
	f.Fuzz(func(t *testing.T, content []byte) {
		if e, err := ParseEnvelope(content); err == nil && filepath.Dir(Folder("shares").Path(e)) != "shares" {
			t.Errorf("the file %s is outside its folder", e.FileName())
		}
	})
}
