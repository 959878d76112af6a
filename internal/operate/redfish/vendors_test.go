package redfish_test

import (
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestHTTPBootIsNotOfferedWithoutAPropertyForTheURL(t *testing.T) {
	s := newScripted(t)
	m := connect(t, s.config)
	if d, err := m.Describe(t.Context()); fmt.Sprint(d.Methods) != "[medium pxe]" {
		t.Errorf("methods %v, error %v", d.Methods, err)
	}
	wantError(t, m.BootOnce(t.Context(), redfish.HTTP, program), redfish.ErrUnsupported, "cannot set the URL")
	s.wantChanges(t)
}

func TestSupermicroBootsItsVirtualDriveInUEFIMode(t *testing.T) {
	s := newScripted(t)
	s.set(system, object{"Boot": object{"BootSourceOverrideTarget@Redfish.AllowableValues": []any{"Cd", "UsbCd"}}})
	s.hooks["PATCH "+system] = func(http.ResponseWriter, *http.Request, string) bool {
		s.set(system, object{"Boot": object{"BootSourceOverrideMode": "Legacy"}}) // unless the request says otherwise
		return false
	}
	// A loaded drive lists no action for inserting.
	actions := s.documents[drive]["Actions"].(object)
	s.set(drive, object{"Inserted": true, "Image": "http://127.0.0.2/old.iso"})
	delete(actions, "#VirtualMedia.InsertMedia")
	s.hooks["POST "+eject] = func(http.ResponseWriter, *http.Request, string) bool {
		actions["#VirtualMedia.InsertMedia"] = object{"target": insert}
		return false
	}
	must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso))
	s.wantChanges(t, eject, insert+` {"Image":"`+iso+`"}`, `"UsbCd"}`, `"UsbCd","BootSourceOverrideMode":"UEFI"`)
}

func TestOldIDRACBootsItsVirtualDriveByAnAttribute(t *testing.T) {
	s := newScripted(t)
	s.set(system, object{"Manufacturer": "Dell Inc."})
	s.set(manager+"/Attributes", object{})
	m := connect(t, s.config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.Medium, iso))
	must.NoError(t, m.CancelBoot(t.Context()))
	s.wantChanges(t, insert, `FirstBootDevice":"VCD-DVD"`, `FirstBootDevice":"Normal"`)
}

func TestNewIDRACTakesTheBootSourceInItsPendingSettings(t *testing.T) {
	s := newScripted(t)
	s.set(system, object{"@Redfish.Settings": object{"SettingsObject": link(system + "/Settings")}})
	s.set(system+"/Settings", object{})
	s.hooks["PATCH "+system] = refuse(400, "Base.1.12.PropertyNotWritable", "")
	m := connect(t, s.config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.PXE, ""))
	must.NoError(t, m.CancelBoot(t.Context()))
	s.wantChanges(t, `/Settings {"Boot":{"BootSourceOverrideEnabled":"Once"`, `/Settings {"Boot":{"BootSourceOverrideEnabled":"Disabled"`)
}

func TestIDRACDescribesCertificatesWithoutReturningThem(t *testing.T) {
	s, c := newScripted(t), newCertificate(t)
	s.set(system, object{"Manufacturer": "Dell Inc."})
	s.add(db+"/1", object{"CertificateString": nil, "SerialNumber": fmt.Sprintf("%X", c.SerialNumber),
		"Subject": object{"CommonName": c.Subject.CommonName}})
	s.hooks["POST "+db] = refuse(400, "Base.1.12.ActionNotSupported", "")
	m := connect(t, s.config)
	_, err := m.Enrol(t.Context(), newCertificate(t))
	wantError(t, err, redfish.ErrUnsupported, "SecureBootPolicy")
	s.wantChanges(t)
	_, err = m.Enrol(t.Context(), c)
	must.NoError(t, err)
	s.wantChanges(t, `{"SecureBootEnable":true}`)
}

func TestSetupModeIsNotMistakenForEnforcement(t *testing.T) {
	s := newScripted(t)
	s.set(secureBoot, object{"SecureBootMode": "SetupMode"})
	_, err := connect(t, s.config).Enrol(t.Context(), newCertificate(t))
	wantError(t, err, redfish.ErrUnsupported, "no platform key")
}

func TestDriveWithoutActionsIsPatched(t *testing.T) {
	s := newScripted(t)
	delete(s.documents[drive], "Actions")
	m := connect(t, s.config)
	must.NoError(t, m.BootOnce(t.Context(), redfish.Medium, iso))
	must.NoError(t, m.Eject(t.Context(), iso))
	s.wantChanges(t, `"Inserted":true`, `"Cd"`, `{"Image":null,"Inserted":false}`)
}

func TestTransferProtocolIsSentWhenItIsRequired(t *testing.T) {
	s := newScripted(t)
	s.hooks["POST "+insert] = times(1, refuse(400, "Base.1.8.ActionParameterMissing", "TransferProtocolType is missing."))
	must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso))
	s.wantChanges(t, `"TransferProtocolType":"HTTP"`, `"Cd"`)
}

func TestLicenceErrorsAreRecognised(t *testing.T) {
	for _, refusal := range []hook{
		refuse(400, "iLO.2.15.LicenseKeyRequired", ""),
		refuse(403, "SMC.1.0.OemLicenseNotPassed", ""),
		refuse(400, "IDRAC.2.8.LIC501", "The feature needs a license."),
	} {
		s := newScripted(t)
		s.hooks["POST "+insert] = refusal
		wantError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso), redfish.ErrLicence)
	}
	s := newScripted(t)
	s.hooks["GET "+manager+"/VirtualMedia"] = refuse(403, "SMC.1.0.OemLicenseNotPassed", "")
	if d, err := connect(t, s.config).Describe(t.Context()); fmt.Sprint(d.Methods) != "[pxe]" {
		t.Errorf("methods %v, error %v", d.Methods, err)
	}
}

func TestEveryKindOfETagIsSatisfied(t *testing.T) {
	for _, accepted := range []string{`W/"1"`, `"1"`, "*", ""} {
		s := newScripted(t)
		s.set(system, object{"@odata.etag": `W/"1"`})
		s.hooks["PATCH "+system] = when(func(r *http.Request, _ string) bool { return r.Header.Get("If-Match") != accepted },
			reply(412, ""))
		must.NoError(t, connect(t, s.config).BootOnce(t.Context(), redfish.PXE, ""))
	}
}

func TestIgnoredBootSourceIsAnErrorAndEjectsTheMedium(t *testing.T) {
	s := newScripted(t)
	s.config.Timeout = 6 * time.Second
	s.hooks["PATCH "+system] = reply(200, "{}")
	wantError(t, connect(t, s.config).BootOnce(t.Context(), redfish.Medium, iso), redfish.ErrUnsupported, "not applied")
	s.wantChanges(t, insert, eject)
}

func TestChangeDuringTheSelfTestHasARemedy(t *testing.T) {
	s := newScripted(t)
	s.config.Patience = time.Millisecond
	s.hooks["PATCH "+system] = refuse(400, "iLO.2.15.UnableToModifyDuringSystemPOST", "")
	wantError(t, connect(t, s.config).BootOnce(t.Context(), redfish.PXE, ""), nil, "hint: wait until")
}

func TestOneOfSeveralSystemsIsNeverGuessed(t *testing.T) {
	s := newScripted(t)
	const second = "/redfish/v1/Systems/2"
	s.set("/redfish/v1/Systems", object{"Members@odata.nextLink": "/redfish/v1/Systems/page2"})
	s.set("/redfish/v1/Systems/page2", object{"Members": []any{link(second + "/")}})
	s.set(second, object{"PowerState": "On", "EthernetInterfaces": link(second + "/Ports")})
	s.add(second+"/Ports/1", object{"MACAddress": "", "PermanentMACAddress": "52-54-00-AB-00-02"})
	byID, byMAC, unknown := s.config, s.config, s.config
	byID.System, byMAC.MAC, unknown.MAC = "2", net.HardwareAddr{0x52, 0x54, 0, 0xab, 0, 2}, make(net.HardwareAddr, 6)
	for _, config := range []redfish.Config{byID, byMAC} {
		if power, err := connect(t, config).Power(t.Context()); power != redfish.On {
			t.Errorf("power %q, error %v", power, err)
		}
	}
	for _, config := range []redfish.Config{s.config, unknown} {
		_, err := redfish.Connect(t.Context(), config)
		wantError(t, err, nil, "2 systems", "system: 1, 2")
	}
}
