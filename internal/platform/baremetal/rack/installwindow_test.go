package rack

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const testMAC, testUUID = "52:54:00:00:00:01", "4c4c4544-0042-3510-8052-b4c04f4e3332"

// expecting returns a server without listeners that waits for one installer.
func expecting(t testing.TB, a install.Assignment) (*server, *installWindow) {
	r := &Rack{RootHash: rootHash, Say: func(string, string) {}}
	s := &server{rack: r, installAssets: &installAssets{url: &url.URL{Path: "/disk.img"},
		seeds: map[string]reference.Secret{"m": reference.NewSecret([]byte("secret"))}}}
	v := newWindow(&machine{Machine: &inventory.Machine{Name: "m", MAC: testMAC}, rack: r,
		hardware: redfish.Description{UUID: testUUID}, recordPath: filepath.Join(t.TempDir(), "m.json")}, a)
	s.expect(v)
	return s, v
}

func message(step install.Step) []byte {
	identity := install.Identity{MACs: []string{testMAC}, UUID: testUUID}
	body, _ := json.Marshal(install.Message{Identity: identity, RootHash: rootHash, Step: step})
	return body
}

func (s *server) post(key string, body []byte) (reply install.Reply) {
	request, response := httptest.NewRequest(http.MethodPost, "/installer", bytes.NewReader(body)), httptest.NewRecorder()
	request.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{RawSubjectPublicKeyInfo: []byte(key)}}}
	s.serveInstaller(response, request)
	_ = json.Unmarshal(response.Body.Bytes(), &reply) // An error status leaves the reply empty.
	return reply
}

func TestOnlyTheSameKeyCanAskForTheSeedAgainAndOnlyUntilItIsInstalled(t *testing.T) {
	s, v := expecting(t, install.Assignment{Install: true})
	for i, c := range []struct {
		key  string
		step install.Step
		gets bool
	}{
		{"a", install.StepHello, false}, {"a", install.StepSeed, true}, {"a", install.StepSeed, true},
		{"b", install.StepSeed, false}, {"b", install.StepErased, false}, {"b", install.StepSeed, false},
		{"a", install.StepSeed, true}, {"a", install.StepInstalled, false}, {"a", install.StepSeed, false},
	} {
		s.expect(newWindow(v.machine, v.Assignment)) // as a new run does
		if reply := s.post(c.key, message(c.step)); (reply.Seed != nil) != c.gets {
			t.Errorf("message %d: %+v", i+1, reply)
		}
	}
}

func TestTheSeedIsNotSentIfThatCannotBeRecorded(t *testing.T) {
	s, v := expecting(t, install.Assignment{Install: true})
	put(t, v.recordPath, []byte("{"))
	if reply := s.post("a", message(install.StepSeed)); reply.Seed != nil || reply.Refusal == "" {
		t.Errorf("%+v", reply)
	}
}

func TestAnInstallerThatHasNotErasedTheDiskDoesNotFinishAnErasure(t *testing.T) {
	s, v := expecting(t, install.Assignment{Erase: true})
	s.post("a", message(install.StepPresent))
	wantError(t, <-v.ended, "has not erased the disk")
}

func TestAnInstallerThatRepeatsItselfMakesNoProgress(t *testing.T) {
	s, v := expecting(t, install.Assignment{Install: true})
	s.post("a", message(install.StepProgress))
	<-v.news
	heard := s.heard
	s.post("a", message(install.StepProgress)) // as at each attempt to download the image
	if len(v.news) > 0 || s.heard != heard {
		t.Error("the run would wait for ever")
	}
}

func TestARunThatWatchesANodeDoesNotForgetThatAnotherRunErasesIt(t *testing.T) {
	_, v := expecting(t, install.Assignment{})
	must.NoError(t, v.set(record{Stage: erasing, MAC: testMAC}))
	must.NoError(t, v.noteInstalled("old"))
	if r, err := readRecord(v.recordPath); r.Stage != erasing {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestUUIDsMatchInBothByteOrders(t *testing.T) {
	if !sameUUID(strings.ToUpper(testUUID), testUUID) || !sameUUID(testUUID, "44454c4c-4200-1035-8052-b4c04f4e3332") ||
		sameUUID(testUUID, "") {
		t.Error("a comparison is wrong")
	}
}

func FuzzInstallerMessage(f *testing.F) {
	f.Add(message(install.StepHello))
	f.Add(message(install.StepSeed))
	f.Fuzz(func(t *testing.T, body []byte) {
		s, v := expecting(t, install.Assignment{Install: true})
		if s.post("a", body).Seed == nil {
			return
		}
		var m install.Message
		r, _ := readRecord(v.recordPath)
		if json.Unmarshal(body, &m) != nil || !sameUUID(testUUID, m.UUID) || r.Stage != delivered {
			t.Error("the seed was sent to another machine, or was not recorded")
		}
	})
}

func BenchmarkInstallerMessageWithFiftyPorts(b *testing.B) {
	s, _ := expecting(b, install.Assignment{Install: true})
	body := bytes.Replace(message(install.StepHello), []byte("["), []byte("["+strings.Repeat(`"52:54:00:00:09:09",`, 49)), 1)
	for b.Loop() {
		if !s.post("a", body).Examine {
			b.Fatal("the message was refused")
		}
	}
}
