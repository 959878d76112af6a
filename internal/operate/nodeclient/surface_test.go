package nodeclient_test

import (
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

func TestOldContexts(t *testing.T) {
	dir := surface.Directory(t, "14af6f49")
	f, err := nodeclient.Load(filepath.Join(dir, "contexts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	saved, err := yaml.Marshal(f)
	if err != nil {
		t.Fatal(err)
	}
	var then, now any
	if err := yaml.Unmarshal(surface.Data(t, "14af6f49/contexts.yaml"), &then); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(saved, &now); err != nil || !reflect.DeepEqual(then, now) {
		t.Errorf("the file is saved as (%v):\n%s", err, saved)
	}
	pair, _, err := f.Contexts[f.Current].Material(dir)
	if err != nil {
		t.Fatal(err)
	}
	if who := operator.ClientOf(pair.Leaf); who.Name != "alice" || who.Role != operator.Admin {
		t.Errorf("the certificate is for %+v", who)
	}
}

func TestOldOperatorsCAIsKept(t *testing.T) {
	ca, created, err := pki.Create(surface.Directory(t, "14af6f49/operators"), "Another", time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if created || ca.Subject.CommonName != "Strongroom operators" {
		t.Errorf("the CA is %s, and it is new: %v", ca.Subject, created)
	}
}
