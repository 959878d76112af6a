package image

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
)

const verityBlock = 4096

// Verity creates the dm-verity hash tree of the root. Salt and UUID are derived from the content, so that the same root has the same root hash.
// The UUID also says whether the programs were packed unchanged: see package packed.
func (a *Assembly) Verity(ctx context.Context) error {
	return a.step(ctx, stepVerity, stepRootFilesystem, func(ctx context.Context) error {
		var programs background
		programs.start(ctx, a.checkPackedPrograms)
		defer programs.stop()
		f, err := a.box.files.Open("root.squashfs")
		if err != nil {
			return err
		}
		defer f.Close()
		content := sha256.New()
		if _, err := io.Copy(content, f); err != nil {
			return err
		}
		digest := content.Sum(nil)
		out, err := a.box.output(a.box.command(ctx, "veritysetup", "format",
			"--hash=sha256", fmt.Sprintf("--data-block-size=%d", verityBlock), fmt.Sprintf("--hash-block-size=%d", verityBlock),
			"--salt="+derive("verity salt", digest), "--uuid="+gpt.FormatUUID(derive("verity uuid", digest)),
			a.box.path("root.squashfs"), a.box.path("root.verity")))
		if err != nil {
			return fmt.Errorf("cannot create the dm-verity hash tree: %w", err)
		}
		m := rootHashLine.FindSubmatch(out)
		if m == nil {
			return fmt.Errorf("cannot create the dm-verity hash tree: no root hash in the output of veritysetup: %s", out)
		}
		a.result.RootHash = string(m[1])
		if err := programs.wait(ctx); err != nil {
			if ctx.Err() == nil {
				a.log.WarnContext(ctx, "the nodes will compute the digests of their programs at each boot", "reason", err)
			}
			return ctx.Err()
		}
		return a.markHashTree()
	})
}

var rootHashLine = regexp.MustCompile(`(?m)^Root hash:\s*([0-9a-f]{64})$`)

// derive returns a digest in hex that depends only on purpose and content.
func derive(purpose string, content []byte) string {
	sum := sha256.Sum256(append([]byte("strongroom "+purpose+"\x00"), content...))
	return hex.EncodeToString(sum[:])
}
