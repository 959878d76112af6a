package redfish

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// drive is a VirtualMedia resource.
type drive struct {
	Link         string `json:"@odata.id"`
	Image        string
	Inserted     bool
	ConnectedVia schemas.ConnectedVia
	MediaTypes   []schemas.VirtualMediaType
	Actions      struct {
		Insert schemas.ActionTarget `json:"#VirtualMedia.InsertMedia"`
		Eject  schemas.ActionTarget `json:"#VirtualMedia.EjectMedia"`
	}
}

// loaded does not trust Image, which a Supermicro BMC keeps after an ejection.
func (d drive) loaded() bool {
	return d.Inserted || d.Image != "" && d.ConnectedVia == schemas.URIConnectedVia
}

// drives returns the virtual optical drives of the system, or else those of its manager.
func (m *Machine) drives(ctx context.Context, s system) ([]drive, error) {
	optical := func(collection schemas.Link) ([]drive, error) {
		all, err := each[drive](ctx, m.session, collection)
		return slices.DeleteFunc(all, func(d drive) bool {
			_, ok := firstAllowed(d.MediaTypes, schemas.DVDVirtualMediaType, schemas.CDVirtualMediaType)
			return !ok
		}), err
	}
	drives, err := optical(s.VirtualMedia)
	if err != nil || len(drives) > 0 {
		return drives, err
	}
	managers := s.Links.ManagedBy
	if len(managers) == 0 {
		// Among several managers, nothing says which belongs to this machine.
		if managers, err = m.session.members(ctx, m.session.root.Managers); err != nil || len(managers) != 1 {
			return nil, err
		}
	}
	for _, link := range managers {
		manager, err := get[struct{ VirtualMedia schemas.Link }](ctx, m.session, link)
		if err != nil && !errors.Is(err, ErrUnsupported) {
			return nil, err
		}
		if drives, err = optical(manager.VirtualMedia); err != nil || len(drives) > 0 {
			return drives, err
		}
	}
	return nil, nil
}

// insert puts an image into the first drive, which is the one that the firmware boots from. It replaces what is there.
func (m *Machine) insert(ctx context.Context, s system, url string) error {
	drives, err := m.drives(ctx, s)
	if err != nil {
		return err
	}
	if len(drives) == 0 {
		return unsupported("the BMC has no virtual CD drive",
			"enable virtual media on the BMC, which may need a licence, or boot the machine by another method")
	}
	d := drives[0]
	if d.loaded() {
		// A loaded drive may not list the action for inserting.
		if d, err = m.empty(ctx, d); err != nil {
			return err
		}
	}
	if target := d.Actions.Insert.Target; target == "" {
		err = m.session.patch(ctx, schemas.Link(d.Link), map[string]any{"Image": url, "Inserted": true})
	} else if err = m.session.post(ctx, target, map[string]any{"Image": url}); mentions(err, "transferprotocoltype") {
		// Some BMCs reject the optional parameters, and others require them.
		scheme, _, _ := strings.Cut(url, ":")
		err = m.session.post(ctx, target, map[string]any{"Image": url, "TransferProtocolType": strings.ToUpper(scheme)})
	}
	if err == nil {
		_, err = m.awaitDrive(ctx, d, true)
	}
	if unexplained(err, 0, http.StatusBadRequest, http.StatusInternalServerError) || errors.Is(err, errDriveUnchanged) {
		return hints.With(fmt.Errorf("insert the medium: %w", err),
			"check that the BMC itself can reach this host; it downloads the image over the management network")
	}
	return err
}

// Eject removes the media whose URL starts with the prefix, and leaves other people's media alone.
func (m *Machine) Eject(ctx context.Context, prefix string) (err error) {
	defer m.wrap(&err, "eject the medium")
	s, err := m.system(ctx)
	if err != nil {
		return err
	}
	return m.eject(ctx, s, prefix)
}

func (m *Machine) eject(ctx context.Context, s system, prefix string) error {
	drives, err := m.drives(ctx, s)
	if err != nil && !errors.Is(err, ErrLicence) {
		return err
	}
	for _, d := range drives {
		if d.loaded() && strings.HasPrefix(d.Image, prefix) {
			if _, err := m.empty(ctx, d); err != nil {
				return err
			}
		}
	}
	return nil
}

// empty ejects a drive's medium, and returns the drive as it is then.
func (m *Machine) empty(ctx context.Context, d drive) (_ drive, err error) {
	if target := d.Actions.Eject.Target; target != "" {
		err = m.session.post(ctx, target, struct{}{})
	} else {
		err = m.session.patch(ctx, schemas.Link(d.Link), map[string]any{"Image": nil, "Inserted": false})
	}
	if err != nil {
		return d, err
	}
	return m.awaitDrive(ctx, d, false)
}

var errDriveUnchanged = errors.New("the BMC accepted the request")

func (m *Machine) awaitDrive(ctx context.Context, d drive, loaded bool) (now drive, err error) {
	late := await(ctx, m.session.config.Timeout, "the drive has not changed", func() (bool, error) {
		now, err = get[drive](ctx, m.session, schemas.Link(d.Link))
		return err != nil || now.loaded() == loaded, nil
	})
	if late != nil && ctx.Err() == nil {
		late = fmt.Errorf("%w, but %w", errDriveUnchanged, late)
	}
	return now, errors.Join(err, late)
}
