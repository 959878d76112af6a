package snapshot

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Recoveries are the copies of the record of recoveries that lie beside a cluster's backups. They tell a returning member
// that it was left out, even if it reaches no other member.
//
// Each version of the record is an object of its own, named after its content. So concurrent writers lose nothing, and a
// store may forbid overwriting.
type Recoveries struct {
	Cluster string     // its name
	Lineage lineage.ID // A copy may have the same addresses in another network, so each lineage has its own record.
	Sinks   []Sink     // Only those that the nodes share are used.
}

func (r Recoveries) prefix() string {
	if r.Lineage == lineage.Unnamed {
		return r.Cluster + ".recoveries."
	}
	return r.Cluster + ".recoveries." + string(r.Lineage) + "."
}

// Publish stores a record in each bucket that lacks it.
func (r Recoveries) Publish(ctx context.Context, record leftout.Record) error {
	if len(record) == 0 {
		return nil
	}
	content, err := record.Encode()
	if err != nil {
		return err
	}
	digest := sha256.Sum256(content)
	name := fmt.Sprintf("%s%x.json", r.prefix(), digest[:8])
	return r.eachBucket(ctx, func(bucket Sink, names []string) error {
		if slices.Contains(names, name) {
			return nil
		}
		return objectstore.Put(ctx, bucket, name, content)
	})
}

// Read merges all copies. With an error, it still returns those that it could read.
func (r Recoveries) Read(ctx context.Context) (leftout.Record, error) {
	var merged leftout.Record
	err := r.eachBucket(ctx, func(bucket Sink, names []string) error {
		var errs []error
		for _, name := range names {
			record, err := readRecord(ctx, bucket, name)
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", name, err))
				continue
			}
			merged = merged.Merge(record)
		}
		return errors.Join(errs...)
	})
	return merged, err
}

func readRecord(ctx context.Context, bucket Sink, name string) (leftout.Record, error) {
	object, err := bucket.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer object.Close()
	content, err := io.ReadAll(io.LimitReader(object, leftout.MaxSize))
	if err != nil {
		return nil, err
	}
	return leftout.Decode(content)
}

// eachBucket calls visit with the names of the copies in each bucket that can be listed.
func (r Recoveries) eachBucket(ctx context.Context, visit func(bucket Sink, names []string) error) error {
	var errs []error
	for _, sink := range r.Sinks {
		if _, isShared := sink.(objectstore.Bucket); !isShared {
			continue
		}
		names, err := r.copiesIn(ctx, sink)
		if err == nil {
			err = visit(sink, names)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("the record of recoveries in %s: %w", sink.Name(), err))
		}
	}
	return errors.Join(errs...)
}

func (r Recoveries) copiesIn(ctx context.Context, bucket Sink) ([]string, error) {
	objects, err := bucket.List(ctx)
	if err != nil {
		return nil, err
	}
	form := regexp.MustCompile(`^` + regexp.QuoteMeta(r.prefix()) + `[0-9a-f]{16}\.json$`)
	var names []string
	for _, object := range objects {
		if form.MatchString(object.Name) {
			names = append(names, object.Name)
		}
	}
	return names, nil
}
