package redfish_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// counted counts the requests that a hook sees.
func counted(n *atomic.Int32, h hook) hook {
	return when(func(*http.Request, string) bool { n.Add(1); return true }, h)
}

func hangUp(http.ResponseWriter, *http.Request, string) bool { panic(http.ErrAbortHandler) }

func lacks(text string) func(*http.Request, string) bool {
	return func(_ *http.Request, body string) bool { return !strings.Contains(body, text) }
}

func TestEachRequestSurvivesEachPassingError(t *testing.T) {
	t.Parallel()
	for _, fault := range []hook{reply(409, ""), reply(500, ""), reply(502, "<html>"), reply(503, ""), hangUp,
		refuse(400, "iLO.2.15.InvalidOperationForSystemState", "")} {
		s := newScripted(t)
		for _, request := range []string{"GET /redfish/v1", "GET " + drive, "PATCH " + system, "POST " + insert,
			"POST " + eject, "POST " + reset, "POST " + db} {
			s.hooks[request] = times(1, fault)
		}
		m := connect(t, s.config)
		must.NoError(t, m.BootOnce(t.Context(), redfish.Medium, iso))
		must.NoError(t, m.PowerOn(t.Context()))
		must.NoError(t, m.Eject(t.Context(), iso))
		_, err := m.Enrol(t.Context(), newCertificate(t))
		must.NoError(t, err)
		s.wantChanges(t, insert, `"Once"`, reset, eject, db, "SecureBootEnable")
	}
}

func TestAnActionThatHasTakenEffectIsNotRepeated(t *testing.T) {
	for _, fault := range []hook{reply(500, ""), hangUp} {
		s := newScripted(t)
		var resets atomic.Int32
		takesEffect := func(*http.Request, string) bool { s.set(system, object{"PowerState": "On"}); return true }
		s.hooks["POST "+reset] = counted(&resets, when(takesEffect, fault))
		must.NoError(t, connect(t, s.config).PowerOn(t.Context()))
		if resets.Load() != 1 {
			t.Errorf("%d resets", resets.Load())
		}
	}
}

func TestAnErrorThatDoesNotPassEndsWithARemedy(t *testing.T) {
	s := newScripted(t)
	s.config.Patience = 100 * time.Millisecond
	s.hooks["POST "+reset] = reply(409, "")
	wantError(t, connect(t, s.config).PowerOn(t.Context()), nil, "409", "restart the BMC")
}

func TestLoginsAreRepeatedWithoutLockingTheAccount(t *testing.T) {
	s := newScripted(t)
	s.hooks["POST "+sessions] = times(3, reply(503, ""))
	connect(t, s.config)

	s = newScripted(t)
	s.config.Patience = time.Second
	var logins atomic.Int32
	s.hooks["POST "+sessions] = counted(&logins, reply(500, ""))
	for range 3 {
		_, err := redfish.Connect(t.Context(), s.config)
		wantError(t, err, nil, "could lock the account")
	}
	if logins.Load() != 2 {
		t.Errorf("%d logins", logins.Load())
	}
}

func TestADemandIsFoundAnywhereInARefusal(t *testing.T) {
	for wanted, refusal := range map[string]hook{
		`"TransferMethod":"Stream"`: reply(400, `{"error":{"@Message.ExtendedInfo":[{"RelatedProperties":["#/TransferMethod"]}]}}`),
		`"TransferMethod":"Upload"`: refuse(400, "Base.1.8.GeneralError", "TransferMethod must be Upload."),
		`"WriteProtected":true`:     reply(400, `{"WriteProtected@Message.ExtendedInfo":[{}]}`),
		`"Password":"none"`:         reply(500, "UserName is required"),
	} {
		s := newScripted(t)
		s.hooks["POST "+insert] = when(lacks(wanted), refusal)
		must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso))
		s.wantChanges(t, wanted, `"Cd"`)
	}
}

func TestFurtherDrivesAreTriedUnlessTheyAreInUse(t *testing.T) {
	s := newScripted(t)
	s.hooks["POST "+insert] = reply(400, "")
	for _, name := range []string{"used", "free"} {
		at := manager + "/VirtualMedia/" + name
		s.add(at, object{"Inserted": name == "used",
			"Actions": object{"#VirtualMedia.InsertMedia": object{"target": at + "/Actions/VirtualMedia.InsertMedia"}}})
	}
	must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso))
	s.wantChanges(t, "/free/", `"Cd"`)
}

func TestOneSupermicroModelPrefersThePlainCD(t *testing.T) {
	s := newScripted(t)
	s.set(system, object{"Model": "ARS-111GL-NHR",
		"Boot": object{"BootSourceOverrideTarget@Redfish.AllowableValues": []any{"Cd", "UsbCd"}}})
	m := connect(t, s.config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.Medium, iso))
	must.NoError(t, m.BootOnce(t.Context(), redfish.OtherMedium, iso))
	s.wantChanges(t, insert, `"Cd"`, eject, insert, `"UsbCd"`)
}

func TestAnOverrideThatIsAlwaysContinuousIsPointedBackAtTheDisk(t *testing.T) {
	s := newScripted(t)
	s.hooks["GET "+system] = func(http.ResponseWriter, *http.Request, string) bool {
		s.set(system, object{"Boot": object{"BootSourceOverrideEnabled": "Continuous",
			"BootSourceOverrideTarget@Redfish.AllowableValues": []any{"Pxe", "Hdd"}}})
		return false
	}
	s.hooks["PATCH "+system] = when(lacks("Target"), reply(400, ""))
	m := connect(t, s.config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.PXE, ""))
	must.NoError(t, m.CancelBoot(t.Context()))
	s.wantChanges(t, `"Pxe"`, `"Hdd"`)
}

func TestOnlyADellsSKUIsASerialNumber(t *testing.T) {
	for manufacturer, want := range map[string]bool{"Dell Inc.": true, "HPE": false} {
		s := newScripted(t)
		s.set(system, object{"Manufacturer": manufacturer, "SKU": "7XK2M93", "SerialNumber": "CN123"})
		d, err := connect(t, s.config).Describe(t.Context())
		if d.HasSerial("7xk2m93") != want || !d.HasSerial("CN123") || d.HasSerial("") {
			t.Errorf("%+v, %v", d, err)
		}
	}
}

func TestDiscoverListsAVolumeInPlaceOfItsDrives(t *testing.T) {
	s := newScripted(t)
	const c = system + "/Storage/1"
	s.set(system, object{"Storage": link(system + "/Storage")})
	s.add(c, object{"Volumes": link(c + "/Volumes"), "Drives": []any{link(c + "/a"), link(c + "/b"), link(c + "/bay")}})
	s.add(c+"/Volumes/1", object{"Name": "raid", "RAIDType": "RAID0", "CapacityBytes": 9, "Links": object{"Drives": []any{link(c + "/a")}}})
	s.add(c+"/Volumes/2", object{"VolumeType": "RawDevice", "CapacityBytes": 20})
	s.set(c+"/a", object{"CapacityBytes": 10})
	s.set(c+"/b", object{"Model": "b", "CapacityBytes": 20, "Identifiers": []any{object{"DurableNameFormat": "NAA", "DurableName": "5A"}}})
	s.set(c+"/bay", object{})
	s.add("/redfish/v1/Systems/2", object{})
	all, err := redfish.Discover(t.Context(), s.config)
	must.NoError(t, err)
	want := []redfish.Disk{{Name: "raid", Bytes: 9}, {Name: "b", Bytes: 20, NAA: "5A"}}
	if len(all) != 2 || !all[1].Shared || all[1].System != "2" || !slices.Equal(all[0].Disks, want) {
		t.Errorf("%+v", all)
	}
	s.wantChanges(t, "DELETE")
}

func TestACustomRoleIsReadPastOtherUsersAccounts(t *testing.T) {
	s := newScripted(t)
	const at = "/redfish/v1/AccountService"
	s.set("/redfish/v1", object{"AccountService": link(at)})
	s.set(at, object{"Accounts": link(at + "/Accounts")})
	s.add(at+"/Accounts/1", object{})
	s.hooks["GET "+at+"/Accounts/1"] = reply(403, "")
	s.add(at+"/Accounts/2", object{"UserName": "admin", "RoleId": "Own", "Links": object{"Role": link(at + "/Own")}})
	s.set(at+"/Own", object{"AssignedPrivileges": []any{"ConfigureComponents"}})
	if role, err := connect(t, s.config).Role(t.Context()); role != (redfish.Role{Name: "Own", Systems: true}) {
		t.Error(role, err)
	}
}

func TestOnlyReadsLoginsAndLogoutsAreHarmless(t *testing.T) {
	for request, want := range map[string]bool{"GET " + system: true, "POST " + sessions + "/": true,
		"DELETE " + sessions + "/7": true, "POST " + reset: false, "PATCH " + system: false, "DELETE " + db + "/1": false} {
		method, at, _ := strings.Cut(request, " ")
		if redfish.Harmless(httptest.NewRequest(method, at, nil), nil) != want {
			t.Error(request)
		}
	}
}

func TestABMCThatListsNoSessionsIsNotAskedForOne(t *testing.T) {
	s := newScripted(t)
	delete(s.documents["/redfish/v1"], "Links")
	s.hooks["POST "+sessions] = reply(401, "")
	must.NoError(t, connect(t, s.config).PowerOn(t.Context()))
}

func TestAPassingErrorIsRecognisedInOtherWords(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]hook{
		"408": reply(408, ""), "423": reply(423, ""),
		"busy":     refuse(400, "Base.1.8.GeneralError", "The controller is busy."),
		"progress": refuse(400, "Base.1.8.GeneralError", "Another operation is in progress."),
		"later":    refuse(400, "Base.1.8.GeneralError", "Try again later."),
	} {
		s := newScripted(t)
		s.hooks["POST "+reset] = times(1, fault)
		if err := connect(t, s.config).PowerOn(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestALogoutSurvivesAPassingError(t *testing.T) {
	s := newScripted(t)
	s.hooks["DELETE "+sessions+"/7"] = times(1, reply(500, ""))
	must.NoError(t, connect(t, s.config).Close())
	s.wantChanges(t, "DELETE")
}

func TestAnETagThatChangesDuringAPassingErrorIsReadAgain(t *testing.T) {
	s := newScripted(t)
	s.set(system, object{"@odata.etag": `"1"`})
	settling := times(1, reply(500, ""))
	s.hooks["PATCH "+system] = func(w http.ResponseWriter, r *http.Request, body string) bool {
		s.set(system, object{"@odata.etag": `"2"`})
		return settling(w, r, body) || r.Header.Get("If-Match") != `"2"` && reply(412, "")(w, r, body)
	}
	must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.PXE, ""))
	s.wantChanges(t, `"Pxe"`)
}

func TestADemandIsRecognisedInOtherWords(t *testing.T) {
	for _, c := range []struct {
		request, wanted string
		refusal         hook
	}{
		{"POST " + insert, "TransferProtocolType", refuse(400, "Base.1.8.GeneralError", "A transfer protocol is required.")},
		{"POST " + insert, "UserName", refuse(400, "Base.1.8.GeneralError", "username must not be empty")},
		{"POST " + insert, "TransferMethod", refuse(400, "Base.1.8.ActionParameterMissing", "")},
		{"PATCH " + system, "BootSourceOverrideMode", refuse(500, "Base.1.8.PropertyMissing", "")},
	} {
		s := newScripted(t)
		s.config.Patience = time.Millisecond
		s.hooks[c.request] = when(lacks(c.wanted), c.refusal)
		if err := connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso); err != nil {
			t.Errorf("%s: %v", c.wanted, err)
		}
	}
}

func TestAParameterThatWasNamedByChanceIsTakenBack(t *testing.T) {
	s := newScripted(t)
	settling := times(1, refuse(500, "Base.1.8.GeneralError", "The drive is still in the state Inserted."))
	readOnly := refuse(400, "Base.1.8.PropertyNotWritable", "Inserted is read-only.")
	s.hooks["POST "+insert] = func(w http.ResponseWriter, r *http.Request, body string) bool {
		return settling(w, r, body) || strings.Contains(body, "Inserted") && readOnly(w, r, body)
	}
	must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso))
	s.wantChanges(t, `{"Image":"`+iso+`"}`, `"Cd"`)
}

func TestAPendingOverrideIsCancelledWhereItIs(t *testing.T) {
	s := newScripted(t)
	s.set(system, object{"@Redfish.Settings": object{"SettingsObject": link(system + "/Settings")}})
	s.set(system+"/Settings", object{"Boot": object{"BootSourceOverrideEnabled": "Once", "BootSourceOverrideTarget": "Cd"}})
	must.NoError(t, connect(t, s.config).CancelBoot(t.Context()))
	s.wantChanges(t, `/Settings {"Boot":{"BootSourceOverrideEnabled":"Disabled"`)
}

func TestAPowerCutIsNotRepeatedAfterItsPermitHasEnded(t *testing.T) {
	for _, status := range []int{500, 503} {
		s := newScripted(t)
		s.set(system, object{"PowerState": "On"})
		s.config.Patience = time.Hour
		permit, end := context.WithCancel(t.Context())
		endsPermit := func(*http.Request, string) bool { end(); return true }
		s.hooks["POST "+reset] = times(1, when(endsPermit, reply(status, "")))
		wantError(t, connect(t, s.config).PowerOff(redfish.ChangeWhile(t.Context(), permit)), redfish.ErrLate, "in time")
		s.wantChanges(t)
	}
}
