package awspublish

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/ebs"
	ebstypes "github.com/aws/aws-sdk-go-v2/service/ebs/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/disk/sparse"
)

const (
	blockSize = 512 << 10 // fixed by the EBS direct APIs
	uploads   = 32        // concurrent uploads, with 16 MiB of memory
	gibibyte  = 1 << 30
)

var zeroBlock [blockSize]byte

// snapshot returns the snapshot of this image, and creates it if necessary.
func (p *publication) snapshot(ctx context.Context) (string, error) {
	pages := ec2.NewDescribeSnapshotsPaginator(describer{snapshots: p.clients.EC2.DescribeSnapshots}, &ec2.DescribeSnapshotsInput{
		OwnerIds: []string{"self"},
		Filters:  []types.Filter{{Name: new("tag:" + tagRegistration), Values: []string{p.registration}}, {Name: new("status"), Values: []string{"completed"}}},
	})
	for pages.HasMorePages() { // a page may be empty
		found, err := pages.NextPage(ctx)
		if err != nil {
			return "", fmt.Errorf("cannot search for the snapshot: %w", err)
		}
		if len(found.Snapshots) > 0 {
			id := *found.Snapshots[0].SnapshotId
			p.log.Info("Using the existing snapshot " + id)
			return id, nil
		}
	}

	input := &ebs.StartSnapshotInput{
		VolumeSize:  new((p.image.Size + gibibyte - 1) / gibibyte),
		Description: new(p.image.Name + " " + p.image.Version),
		Timeout:     new(int32(60)), // minutes without uploads after which AWS cancels the snapshot
	}
	for _, t := range p.resourceTags() {
		input.Tags = append(input.Tags, ebstypes.Tag{Key: t.Key, Value: t.Value})
	}
	if p.config.KMSKey != "" {
		input.Encrypted, input.KmsKeyArn = new(true), &p.config.KMSKey
	}
	started, err := p.clients.EBS.StartSnapshot(ctx, input)
	if err != nil {
		return "", fmt.Errorf("cannot start the snapshot: %w", err)
	}
	id := *started.SnapshotId
	p.undo.Made("snapshot "+id, p.command("delete-snapshot --snapshot-id "+id), func(ctx context.Context) error {
		// It may still count as used by an AMI that was just removed.
		_, err := p.clients.EC2.DeleteSnapshot(ctx, &ec2.DeleteSnapshotInput{SnapshotId: &id}, settling("InvalidSnapshot.NotFound", "InvalidSnapshot.InUse"))
		return err
	})
	// moto reports the size in KiB. AWS itself checks the length of every block.
	if size := started.BlockSize; size == nil || *size != blockSize && *size != blockSize>>10 {
		return "", errors.New("cannot upload to the snapshot: unsupported block size, want 512 KiB")
	}
	p.log.Info("Uploading " + p.image.File + " to " + id + "...")
	sent, err := p.upload(ctx, id)
	if err != nil {
		return "", fmt.Errorf("cannot upload to the snapshot %s: %w", id, err)
	}
	_, err = p.clients.EBS.CompleteSnapshot(ctx, &ebs.CompleteSnapshotInput{
		SnapshotId: &id, ChangedBlocksCount: new(int32(sent.count)), Checksum: &sent.checksum,
		ChecksumAlgorithm: ebstypes.ChecksumAlgorithmChecksumAlgorithmSha256, ChecksumAggregationMethod: ebstypes.ChecksumAggregationMethodChecksumAggregationLinear,
	})
	if err != nil {
		return "", fmt.Errorf("cannot complete the snapshot %s: %w", id, err)
	}
	wait := ec2.NewSnapshotCompletedWaiter(describer{snapshots: p.clients.EC2.DescribeSnapshots}, func(o *ec2.SnapshotCompletedWaiterOptions) {
		o.ClientOptions = append(o.ClientOptions, settling("InvalidSnapshot.NotFound"))
		if p.clients.Poll > 0 {
			o.MinDelay, o.MaxDelay = p.clients.Poll, p.clients.Poll
		}
	})
	if err := wait.Wait(ctx, &ec2.DescribeSnapshotsInput{SnapshotIds: []string{id}}, waitLimit); err != nil {
		return "", fmt.Errorf("snapshot %s was not completed: %w", id, err)
	}
	return id, nil
}

// uploaded has the values for CompleteSnapshot: the number of blocks, and the SHA-256 over their checksums in the order of the disk.
type uploaded struct {
	count    int
	checksum string
}

// upload uploads all blocks up to the end of the last partition, and those with data after it. A missing block does not read as zeros, but as random bytes if the
// disk of the machine is encrypted: https://github.com/awslabs/coldsnap/issues/395
func (p *publication) upload(ctx context.Context, id string) (uploaded, error) {
	disk, err := os.Open(p.image.File)
	if err != nil {
		return uploaded{}, err
	}
	defer disk.Close()
	pool := sync.Pool{New: func() any { return new([blockSize]byte) }}
	whole := sha256.New()
	count := 0
	used := cmp.Or(p.image.Used, p.image.Size)
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(uploads)
	for at := int64(0); at < p.image.Size && groupCtx.Err() == nil; at += blockSize {
		if at >= used {
			data, _, err := sparse.Data(disk, at)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return uploaded{}, errors.Join(err, group.Wait())
			}
			at = data / blockSize * blockSize
		}
		block := pool.Get().(*[blockSize]byte)
		n := int(min(blockSize, p.image.Size-at))
		if _, err := disk.ReadAt(block[:n], at); err != nil {
			return uploaded{}, errors.Join(err, group.Wait())
		}
		clear(block[n:])
		if at >= used && *block == zeroBlock {
			pool.Put(block)
			continue
		}
		sum := sha256.Sum256(block[:])
		whole.Write(sum[:])
		count++
		index := int32(at / blockSize)
		group.Go(func() error {
			defer pool.Put(block)
			_, err := p.clients.EBS.PutSnapshotBlock(groupCtx, &ebs.PutSnapshotBlockInput{
				SnapshotId: &id, BlockIndex: &index, BlockData: bytes.NewReader(block[:]), DataLength: new(int32(blockSize)),
				Checksum: new(base64.StdEncoding.EncodeToString(sum[:])), ChecksumAlgorithm: ebstypes.ChecksumAlgorithmChecksumAlgorithmSha256,
			})
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return uploaded{}, err
	}
	if err := ctx.Err(); err != nil {
		return uploaded{}, err
	}
	return uploaded{count, base64.StdEncoding.EncodeToString(whole.Sum(nil))}, nil
}
