package twoyears

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// transit is the key of the model's key service, which accepts any token.
var transit = gcm(randomKey())

func (*model) host() string { return "127.0.0.1" }

func (m *model) startKeyService() *keyService {
	return &keyService{address: "https://keys.example.net:8200", ca: certtest.NewCA(m.t, always).PEM, issueToken: rand.Text, decrypt: decryptInTransit}
}

func decryptInTransit(ciphertext []byte) ([]byte, error) {
	return transit.Open(nil, nil, ciphertext, nil)
}

func (m *model) another(dir string) site { return newModel(m.t, dir, m.programs) }

func (p *process) takeBackup(ctx context.Context) error {
	active := p.model.find(func(n *machine) bool { return n.condition() == cluster.Active })
	if active == nil {
		return errors.New("no node is active")
	}
	_, err := active.backUp(ctx, nil)
	return err
}

// fetchBackup always acts as with --from-store and --newest.
func (p *process) fetchBackup(ctx context.Context) error {
	r, err := p.openPlatform()
	if err != nil {
		return err
	}
	offers, err := backups.InStores(ctx, r)
	if err != nil {
		return err
	}
	record, err := r.Dir.Record()
	if err != nil {
		return err
	}
	_, err = offers.ChosenBy(record.Family()).Newest().Fetch(ctx, copies)
	return err
}

// sendCredentials is node reload with --all and --credential.
func (p *process) sendCredentials(context.Context) error {
	values, _, err := seed.ReadCredentials(p.credentials)
	defer p.model.lock()()
	for _, n := range where(p.model.machines, (*machine).isOn) {
		maps.Copy(n.files, values)
	}
	return err
}
