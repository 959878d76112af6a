package redfish

import (
	"cmp"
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
	Link              string `json:"@odata.id"`
	Image             string
	Inserted          bool
	VerifyCertificate bool
	ConnectedVia      schemas.ConnectedVia
	MediaTypes        []schemas.VirtualMediaType
	Actions           struct {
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
	managers := slices.Concat(s.Links.ManagedBy, s.Links.Managers)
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

// insert puts an image into the first drive that takes it. It replaces the medium of the first drive that works at all,
// because the firmware would boot that medium, and leaves the media of further drives alone.
func (m *Machine) insert(ctx context.Context, s system, url string) error {
	drives, err := m.drives(ctx, s)
	if err != nil {
		return err
	}
	slices.SortStableFunc(drives, func(a, b drive) int { return a.rank() - b.rank() })
	var failure error // of the first drive that works at all
	for _, d := range drives {
		if failure != nil && d.loaded() && d.Image != url {
			continue
		}
		err = m.load(ctx, d, url)
		switch {
		case errors.Is(err, ErrUnsupported):
		case unexplained(err, 0, http.StatusBadRequest, http.StatusConflict, http.StatusInternalServerError),
			errors.Is(err, errDriveUnchanged):
			failure = cmp.Or(failure, hints.With(fmt.Errorf("insert the medium: %w", err), d.remedy(err, url)))
		default:
			return err
		}
	}
	return cmp.Or(failure, err, unsupported("the BMC has no virtual CD drive",
		"enable virtual media on the BMC, which may need a licence, or boot the machine by another method"))
}

// rank puts the drives without an action for inserting last. Beside other drives, they serve only the BMC's console.
func (d drive) rank() int {
	hidesAction := d.loaded() && d.Actions.Eject.Target != "" && d.ConnectedVia != schemas.AppletConnectedVia
	if d.Actions.Insert.Target != "" || hidesAction {
		return 0
	}
	return 1
}

func (d drive) remedy(err error, url string) string {
	switch {
	case incomplete(err):
		return otherMethod
	case mentions(err, "unknownformat", "protocol", "valueformaterror"):
		return "if the BMC takes media by neither HTTP nor HTTPS, boot the machine by PXE"
	case strings.HasPrefix(url, "https:") && (d.VerifyCertificate || mentions(err, "certificate")):
		return "set media_certificate in the block boot_server to a certificate that the BMC trusts, or boot by PXE"
	}
	return "check that the BMC itself can reach this host; it downloads the image over the management network"
}

func (m *Machine) load(ctx context.Context, d drive, url string) (err error) {
	if d.loaded() {
		// A loaded drive may not list the action for inserting.
		if d, err = m.empty(ctx, d); err != nil {
			return err
		}
	}
	body := map[string]any{"Image": url}
	if d.Actions.Insert.Target == "" {
		body["Inserted"] = true
	}
	_, err = m.changeDrive(ctx, d, d.Actions.Insert.Target, body, true)
	return err
}

// changeDrive loads or empties a drive by an action, or by its properties if it has none. It returns the changed drive.
func (m *Machine) changeDrive(ctx context.Context, d drive, action string, body map[string]any, loaded bool) (drive, error) {
	terms := negotiation{body: body}
	send := func() (err error) {
		for {
			if action == "" {
				err = m.session.patch(ctx, schemas.Link(d.Link), body)
			} else {
				err = m.session.post(ctx, action, body)
			}
			if !terms.adapt(err) {
				return err
			}
		}
	}
	// An unreachable medium also gives status 500, and there are further drives and methods to try.
	err := act(ctx, m.session.config.Patience/2, send, func() (bool, error) {
		now, err := get[drive](ctx, m.session, schemas.Link(d.Link))
		otherMedium := loaded && now.Image != body["Image"]
		return err == nil && now.loaded() == loaded && !otherMedium, err
	})
	if err != nil {
		return d, err
	}
	return m.awaitDrive(ctx, d, loaded)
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
	if err != nil && !errors.Is(err, ErrLicence) && !refused(err, http.StatusForbidden) {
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
func (m *Machine) empty(ctx context.Context, d drive) (drive, error) {
	body := map[string]any{}
	if d.Actions.Eject.Target == "" {
		body = map[string]any{"Image": nil, "Inserted": false}
	}
	return m.changeDrive(ctx, d, d.Actions.Eject.Target, body, false)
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
