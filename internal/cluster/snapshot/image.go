package snapshot

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"time"
)

// This file has what the nodes know about the images that up keeps beside the backups.

// ImageSuffix ends the name of an image's archive, after its [ImageSum].
const ImageSuffix = ".image.tar.zst"

// ImageSum notices accidents, and is fast enough for every status. The image's signed statement protects against forgery.
type ImageSum struct {
	Size int64
	CRC  uint32
}

func (s *ImageSum) Write(content []byte) (int, error) {
	s.Size += int64(len(content))
	s.CRC = crc32.Update(s.CRC, crc32.IEEETable, content)
	return len(content), nil
}

func (s ImageSum) String() string { return fmt.Sprintf("%d-%08x", s.Size, s.CRC) }

// ReadImage reads all of an image's archive, and compares it with the sum in its name.
func ReadImage(ctx context.Context, s Sink, name string, size int64) error {
	archive, err := s.Open(ctx, name)
	if err != nil {
		return err
	}
	defer archive.Close()
	var sum ImageSum
	if _, err := io.Copy(&sum, io.LimitReader(archive, size+1)); err != nil {
		return err
	}
	if !strings.HasSuffix(name, "."+sum.String()+ImageSuffix) {
		return ErrDamaged
	}
	return nil
}

// RereadImages reads each image of a cluster that nobody has read for a day, or since it has changed.
func RereadImages(ctx context.Context, s Sink, cluster string, now func() time.Time) error {
	ctx, s, stop := guardStalls(ctx, s)
	defer stop()
	objects, err := s.List(ctx)
	if err != nil {
		return fmt.Errorf("cannot list: %w", err)
	}
	contents := ContentsOf(objects)
	var errs []error
	for _, o := range objects {
		isImage := strings.HasPrefix(o.Name, cluster+".") && strings.HasSuffix(o.Name, ImageSuffix)
		if !isImage || !contents.Reading(o.Name).isDue(now()) {
			continue
		}
		outcome := ReadImage(ctx, s, o.Name, o.Size)
		if err := errors.Join(outcome, contents.Note(ctx, s, o.Name, now(), outcome)); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", o.Name, err))
		}
	}
	return errors.Join(errs...)
}
