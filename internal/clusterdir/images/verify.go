package images

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/statement"
)

// verifier accepts one image, if a key of the directory has signed it. Nodes can write to the stores, so nothing that comes
// from there is trusted.
type verifier struct {
	dir   clusterdir.Directory
	image clusterdir.Image
}

func signingKeys(dir clusterdir.Directory) ([]crypto.PublicKey, error) {
	content, err := text.ReadFile(dir.Path(clusterdir.SigningPublicKey))
	if err != nil {
		return nil, err
	}
	return signature.ParsePublicKeys(content)
}

// filesOf verifies a statement. It ignores the statement's end date, which must not prevent a restore.
func (v verifier) filesOf(ctx context.Context, signed []byte) ([]statement.Subject, error) {
	keys, err := signingKeys(v.dir)
	if err != nil {
		return nil, err
	}
	envelope, err := statement.Parse(signed)
	if err != nil {
		return nil, err
	}
	if _, err := envelope.Verify(ctx, keys...); err != nil {
		return nil, fmt.Errorf("verify the image with %s: %w", v.dir.Path(clusterdir.SigningPublicKey), err)
	}
	stated := envelope.Statement.Predicate
	if stated.Version != v.image.Version || stated.RootHash != v.image.RootHash {
		return nil, fmt.Errorf("the statement describes another image: %s with the root hash %.16s", stated.Version, stated.RootHash)
	}
	return envelope.Statement.Subjects, nil
}

func (v verifier) readStatement(ctx context.Context, folder string) (signed []byte, _ []statement.Subject, _ error) {
	signed, err := text.ReadFileUpTo(filepath.Join(folder, statement.FileName), statement.MaxSize)
	if err != nil {
		return nil, nil, hints.With(err, "keep the block signing in the template, because an unsigned copy could not be verified")
	}
	files, err := v.filesOf(ctx, signed)
	return signed, files, err
}

// ErrChanged means that a file of an image is missing, or is not the one that was baked.
var ErrChanged = errors.New("differs from the image's signed statement")

func errChanged(name string) error { return fmt.Errorf("%s %w", name, ErrChanged) }

// Verify reads all files of the image in [clusterdir.ImageDir], which takes seconds.
func Verify(ctx context.Context, dir clusterdir.Directory, i clusterdir.Image) error {
	folder := dir.Path(clusterdir.ImageDir)
	_, files, err := verifier{dir, i}.readStatement(ctx, folder)
	if err != nil {
		return err
	}
	for _, file := range files {
		f, err := os.Open(filepath.Join(folder, file.Name))
		if errors.Is(err, fs.ErrNotExist) {
			return errChanged(file.Name)
		}
		if err != nil {
			return err
		}
		err = checkContent(ctx, f, file)
		f.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

func checkContent(ctx context.Context, content io.Reader, file statement.Subject) error {
	sum, _, err := digest.Of(ctx, content)
	if err != nil {
		return fmt.Errorf("%s: %w", file.Name, err)
	}
	if sum != file.SHA256 {
		return errChanged(file.Name)
	}
	return nil
}
