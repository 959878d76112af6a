package scalinggroup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

// publish does what the post-processor strongroom-launch-template does for an image alone.
func (p *driver) publish(ctx context.Context) error {
	rootHash := p.run.Image.RootHash
	n, err := p.storedRecord(ctx)
	if err != nil {
		return err
	}
	wasPublished := n.RootHash == rootHash
	if wasPublished && !p.imageIsGone {
		return nil
	}
	image, err := publish.OpenImage(ctx, []string{p.dir.Path(clusterdir.ImageDir + "/manifest.json")}, p.cloud.Image.Formats[0])
	if err != nil {
		return err
	}
	if image.RootHash != rootHash {
		return fmt.Errorf("%s no longer contains the image %s", p.dir.Path(clusterdir.ImageDir), p.run.Image.Version)
	}
	keys, err := p.bootKeys()
	if err != nil {
		return err
	}
	id, err := p.account.Publish(ctx, publish.Request{Image: image, Name: p.cluster.Name, Log: slog.New(sayer(p.run.Say))}, keys)
	if err != nil {
		return err
	}
	p.run.Say("The image is " + id + ".")
	return p.updateRecord(ctx, func(n *record) {
		if n.ImageID != "" && !slices.Contains(n.EarlierImages, n.ImageID) {
			n.EarlierImages = append(n.EarlierImages, n.ImageID)
		}
		n.RootHash = rootHash
		n.ImageID = id
		if wasPublished && n.hasApplied() { // The template still names the deleted image.
			n.Unfinished = true
		}
	})
}

func (s *Provider) lacksImage(ctx context.Context, seen accountState) bool {
	ctx, cancel := context.WithTimeout(ctx, otherPatience)
	defer cancel()
	return seen.offline == nil && seen.ImageID != "" && s.account.ImageIsGone(ctx, seen.ImageID)
}

func (s *Provider) bootKeys() (keys BootKeys, err error) {
	db := s.dir.Path(clusterdir.ImageDir + "/secure-boot/db")
	keys.Certificate, err = os.ReadFile(db + ".cer")
	if errors.Is(err, fs.ErrNotExist) {
		return BootKeys{}, nil
	}
	if err != nil {
		return keys, err
	}
	keys.SignatureList, err = os.ReadFile(db + ".esl")
	return keys, err
}

// sayer is a handler that shows only the messages.
type sayer func(string)

func (s sayer) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (s sayer) WithAttrs([]slog.Attr) slog.Handler               { return s }
func (s sayer) WithGroup(string) slog.Handler                    { return s }

func (s sayer) Handle(_ context.Context, r slog.Record) error {
	s(r.Message)
	return nil
}
