package redfish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// mostMembers limits both the members and the pages of a collection.
	mostMembers = 512
	// slowChange is the time for a task or a change of the power state, as a multiple of [Config.Timeout].
	slowChange = 5
	// mostETags limits how often one change reads the ETag.
	mostETags = 7

	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
)

// get reads a resource.
func get[T any](ctx context.Context, s *session, link schemas.Link) (resource T, err error) {
	r, err := s.request(ctx, http.MethodGet, link.String(), nil, "")
	if err != nil {
		return resource, err
	}
	return resource, r.decode(&resource)
}

// members returns the links in a collection. A collection that is not linked, or linked but absent, is empty.
func (s *session) members(ctx context.Context, link schemas.Link) (all []schemas.Link, err error) {
	for pages := 0; link != ""; pages++ {
		page, err := get[struct {
			Members []schemas.Link
			Next    string `json:"Members@odata.nextLink"`
		}](ctx, s, link)
		if errors.Is(err, ErrUnsupported) && pages == 0 {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		if all = append(all, page.Members...); len(all) > mostMembers || pages > mostMembers {
			return nil, fmt.Errorf("%w: a collection has more than %d members or pages", errMisbehaves, mostMembers)
		}
		link = schemas.Link(page.Next)
	}
	return all, nil
}

// each reads the members of a collection, and leaves out those that have vanished.
func each[T any](ctx context.Context, s *session, collection schemas.Link) (all []T, err error) {
	links, err := s.members(ctx, collection)
	if err != nil {
		return nil, err
	}
	return getAll[T](ctx, s, links)
}

func getAll[T any](ctx context.Context, s *session, links []schemas.Link) (all []T, err error) {
	for _, link := range links {
		member, err := get[T](ctx, s, link)
		if refused(err, http.StatusNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, member)
	}
	return all, nil
}

// post runs an action or creates a resource, and waits for the task that this may start.
func (s *session) post(ctx context.Context, target string, body any) error {
	r, err := s.request(ctx, http.MethodPost, target, body, "")
	if err != nil {
		return err
	}
	return s.finish(ctx, r)
}

// patch changes properties. It reads the ETag again if that is refused, because a machine that is starting or stopping
// changes its own resources.
func (s *session) patch(ctx context.Context, link schemas.Link, body any) (err error) {
	for range wait.Backoff(firstPause, longestPause, 2).Times(mostETags).Attempts(ctx) {
		err = s.patchOnce(ctx, link, body)
		if !refusesETag(err) {
			break
		}
	}
	return err
}

func refusesETag(err error) bool {
	return refused(err, http.StatusPreconditionFailed, http.StatusPreconditionRequired)
}

// patchOnce tries each form of the present ETag. Some BMCs require one, and some reject their own: the weak form, or
// any. We set absolute values, so a less strict condition loses nobody's update.
func (s *session) patchOnce(ctx context.Context, link schemas.Link, body any) error {
	current, err := s.request(ctx, http.MethodGet, link.String(), nil, "")
	if err != nil {
		return err
	}
	var resource struct {
		ETag string `json:"@odata.etag"`
	}
	if err := current.decode(&resource); err != nil {
		return err
	}
	etag := cmp.Or(current.header.Get("ETag"), resource.ETag)
	for _, condition := range slices.Compact([]string{etag, strings.TrimPrefix(etag, "W/"), "*", ""}) {
		var r response
		if r, err = s.request(ctx, http.MethodPatch, link.String(), body, condition); err == nil {
			return s.finish(ctx, r)
		}
		if !refusesETag(err) {
			break
		}
	}
	return err
}

// finish waits for the task of an accepted request. A task monitor may answer with the final response, or with the task
// itself and status 200 even while it runs.
func (s *session) finish(ctx context.Context, r response) error {
	if r.status != http.StatusAccepted {
		return nil
	}
	var self schemas.Link
	_ = r.decode(&self) // the body is optional
	monitor := cmp.Or(r.header.Get("Location"), self.String())
	if monitor == "" {
		return nil
	}
	return await(ctx, slowChange*s.config.Timeout, "the task has not ended", func() (bool, error) {
		r, err := s.request(ctx, http.MethodGet, monitor, nil, "")
		if refused(err, http.StatusNotFound, http.StatusGone) {
			return true, nil // the BMC has removed the finished task
		}
		if err != nil {
			return false, err
		}
		var task struct {
			TaskState  schemas.TaskState
			TaskStatus schemas.Health
			Messages   []schemas.Message
		}
		_ = r.decode(&task)
		switch state := task.TaskState; {
		case state == schemas.ExceptionTaskState, state == schemas.KilledTaskState, state == schemas.CancelledTaskState,
			state == schemas.CompletedTaskState && task.TaskStatus == schemas.CriticalHealth:
			return false, explainRefusal(0, task.Messages)
		case slices.ContainsFunc(task.Messages, func(m schemas.Message) bool { return m.Message == dellScheduled }):
			return true, nil
		}
		return task.TaskState == schemas.CompletedTaskState || task.TaskState == "" && r.status != http.StatusAccepted, nil
	})
}

// dellScheduled is the message of an iDRAC's task that runs only at the machine's next start.
const dellScheduled = "Task successfully scheduled."

// await calls done until it returns true. It tolerates an unreachable BMC, since many pause while they switch power.
func await(ctx context.Context, limit time.Duration, failure string, done func() (bool, error)) error {
	var err error
	for range backoff(limit).Attempts(ctx) {
		var ok bool
		ok, err = done()
		refused := err != nil && !errors.Is(err, ErrUnreachable)
		if ok || refused {
			return err
		}
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%s: %w", failure, context.Cause(ctx))
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%s after %s", failure, limit)
}

// backoff is the pace at which a BMC is asked again.
func backoff(limit time.Duration) wait.Schedule {
	return wait.Backoff(firstPause, longestPause, 2).For(limit)
}
