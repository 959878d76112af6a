package bmc

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const (
	systemPath  = root + "/Systems/1"
	managerPath = root + "/Managers/1"
	resetPath   = systemPath + "/Actions/ComputerSystem.Reset"
)

// override is the boot source override.
type override struct {
	Enabled string  `json:"BootSourceOverrideEnabled"`
	Target  Target  `json:"BootSourceOverrideTarget"`
	Mode    string  `json:"BootSourceOverrideMode"`
	URI     *string `json:"HttpBootUri"`
}

var resetTypes = []string{"On", "ForceOff", "GracefulShutdown", "ForceRestart"}

// endpoints returns the whole service in its present state, by path.
func (s *Server) endpoints() map[string]endpoint {
	service := resource(root, "ServiceRoot.v1_11_0", "Strongroom lab BMC", object{
		"RedfishVersion": "1.15.0", "Vendor": "Strongroom", "UUID": s.config.UUID,
		"Systems": link(root + "/Systems"), "Managers": link(root + "/Managers"),
		"SessionService": link(root + "/SessionService"), "Links": object{"Sessions": link(sessionsPath)}})
	service["@odata.id"], service["Id"] = root+"/", "RootService"
	power := "Off"
	if s.config.Machine.On() {
		power = "On"
	}
	boot := object{"BootSourceOverrideEnabled": s.boot.Enabled, "BootSourceOverrideTarget": s.boot.Target,
		"BootSourceOverrideMode": s.boot.Mode, "BootSourceOverrideTarget@Redfish.AllowableValues": s.targets()}
	if s.has(HTTPBoot) {
		boot["HttpBootUri"] = s.boot.URI
	}
	const ports = systemPath + "/EthernetInterfaces"
	system := resource(systemPath, "ComputerSystem.v1_16_0", s.config.Name, object{
		"SystemType": "Virtual", "Manufacturer": cmp.Or(s.is.manufacturer, "Strongroom"), "Model": "Lab machine",
		"SKU": "LAB-1", "SerialNumber": s.config.Name,
		"UUID": s.config.UUID, "PowerState": power, "Boot": boot, "EthernetInterfaces": link(ports),
		"SecureBoot": link(secureBootPath), "Links": object{"ManagedBy": []object{link(managerPath)}},
		"Actions": object{"#ComputerSystem.Reset": object{
			"target": resetPath, "ResetType@Redfish.AllowableValues": resetTypes}}})
	manager := resource(managerPath, "Manager.v1_14_0", "BMC",
		object{"ManagerType": "BMC", "Links": object{"ManagerForServers": []object{link(systemPath)}}})
	all := map[string]endpoint{
		"/redfish":         {document: object{"v1": root + "/"}},
		root:               {document: service},
		root + "/Systems":  {document: collection(root+"/Systems", "ComputerSystem", "1")},
		root + "/Managers": {document: collection(root+"/Managers", "Manager", "1")},
		managerPath:        {document: manager},
		systemPath:         {system, map[string]change{http.MethodPatch: s.setBoot}},
		resetPath:          {methods: map[string]change{http.MethodPost: s.reset}},
		ports:              {document: collection(ports, "EthernetInterface", "1")},
		ports + "/1": {document: resource(ports+"/1", "EthernetInterface.v1_8_0", "Network port",
			object{"MACAddress": s.config.MAC.String(), "PermanentMACAddress": s.config.MAC.String(),
				"Status": object{"State": "Enabled", "Health": "OK"}})},
	}
	if s.has(VirtualMedia) {
		s.addMedia(all)
	}
	if s.is.serviceTag {
		system["SKU"] = s.config.Name
		system["SerialNumber"] = "board-of-" + s.config.Name
	}
	if s.is.pendingBoot {
		const pending = systemPath + "/Settings"
		system["@Redfish.Settings"] = object{"SettingsObject": link(pending)}
		all[pending] = endpoint{resource(pending, "ComputerSystem.v1_16_0", "Pending settings", object{"Boot": boot}),
			map[string]change{http.MethodPatch: s.setBoot}}
		all[systemPath].methods[http.MethodPatch] = func(http.ResponseWriter, *http.Request) *problem {
			return invalid("PropertyNotWritable", "Boot is read-only.")
		}
	}
	s.addStorage(all)
	addAccounts(all)
	s.addSessions(all)
	s.addSecureBoot(all)
	return all
}

func (s *Server) addStorage(all map[string]endpoint) {
	const storage = systemPath + "/Storage"
	const disk = storage + "/1/Drives/1"
	all[systemPath].document["Storage"] = link(storage)
	all[storage] = endpoint{document: collection(storage, "Storage", "1")}
	all[storage+"/1"] = endpoint{document: resource(storage+"/1", "Storage.v1_10_0", "Controller",
		object{"Drives": []object{link(disk)}})}
	all[disk] = endpoint{document: resource(disk, "Drive.v1_12_0", "Disk",
		object{"Model": "Lab disk", "CapacityBytes": s.config.DiskBytes})}
}

// virtualCD is the boot source of the virtual drive.
func (s *Server) virtualCD() Target {
	if s.is.usbCD {
		return usbCD
	}
	return CD
}

func (s *Server) targets() []Target {
	targets := []Target{"None", Disk, PXE}
	if s.has(VirtualMedia) {
		targets = slices.Compact(append(targets, CD, s.virtualCD()))
	}
	if s.has(HTTPBoot) {
		targets = append(targets, HTTP)
	}
	return targets
}

func (s *Server) setBoot(_ http.ResponseWriter, r *http.Request) *problem {
	incomplete := require(r, "PropertyMissing", "BootSourceOverrideEnabled", "BootSourceOverrideTarget", "BootSourceOverrideMode")
	if s.is.completeBoot && incomplete != nil {
		return incomplete
	}
	fallsToLegacy := s.is.forgetsMode && !contains(r, "BootSourceOverrideMode")
	request := struct{ Boot override }{s.boot}
	request.Boot.Mode = "UEFI"
	if s.boot.URI != nil {
		request.Boot.URI = new(*s.boot.URI) // decoding writes through the pointer
	}
	if p := decode(r, &request); p != nil {
		return p
	}
	switch b := request.Boot; {
	case !slices.Contains([]string{"Disabled", "Once", "Continuous"}, b.Enabled):
		return invalid("PropertyValueNotInList", "BootSourceOverrideEnabled cannot be %q.", b.Enabled)
	case !slices.Contains(s.targets(), b.Target):
		return invalid("PropertyValueNotInList", "BootSourceOverrideTarget cannot be %q.", b.Target)
	case b.Mode != "UEFI":
		return invalid("PropertyValueNotInList", "BootSourceOverrideMode cannot be %q.", b.Mode)
	case b.URI != nil && !s.has(HTTPBoot):
		return invalid("PropertyUnknown", "The system has no HttpBootUri.")
	}
	s.boot = request.Boot
	if fallsToLegacy {
		s.boot.Mode = "Legacy"
	}
	return nil
}

func (s *Server) reset(_ http.ResponseWriter, r *http.Request) *problem {
	var request struct{ ResetType string }
	if p := decode(r, &request); p != nil {
		return p
	}
	machine := s.config.Machine
	switch request.ResetType {
	case "On":
		if !machine.On() {
			return s.start()
		}
	case "ForceOff":
		machine.Stop()
	case "GracefulShutdown":
		machine.PressButton()
	case "ForceRestart":
		machine.Stop()
		return s.start()
	default:
		return invalid("ActionParameterValueNotInList", "ResetType cannot be %q.", request.ResetType)
	}
	return nil
}

// start powers the machine on, which uses up a one-time boot. An empty drive is skipped, as firmware does.
func (s *Server) start() *problem {
	start := Start{Target: Disk, SecureBoot: s.secureBoot, Certificates: slices.Clone(s.certificates)}
	switch b := s.boot; {
	case b.Enabled == "Disabled", b.Mode == "Legacy":
	case b.Target == HTTP && b.URI != nil && s.is.httpsBoot && !strings.HasPrefix(*b.URI, "https://"):
	case b.Target == HTTP && b.URI != nil:
		start.Target, start.URL = HTTP, *b.URI
	case b.Target == s.virtualCD() && s.image != "":
		start.Target, start.URL = CD, s.image
	case b.Target == HTTP || b.Target == PXE:
		start.Target = b.Target
	}
	if err := s.config.Machine.Start(start); err != nil {
		return &problem{http.StatusInternalServerError, "InternalError", hints.Render(err)}
	}
	if s.enforcing = s.secureBoot; s.boot.Enabled == "Once" {
		s.boot.Enabled, s.boot.Target = "Disabled", "None"
	}
	return nil
}
