package bmc

import (
	"fmt"
	"net/http"
	"strings"
)

// Personality is the behaviour of one vendor's BMCs. It gathers faults that are reported for different models and
// releases, so it is harder to work with than any one of them. The zero value follows the standard.
type Personality struct {
	Name string

	manufacturer string
	without      []Feature
	hiccups      []hiccup

	serviceTag     bool // the number on the label is SKU, and SerialNumber is that of the board
	rootNeedsLogin bool
	weakETags      bool // it sends weak ETags, and accepts only their strong form

	pendingBoot  bool // the override is writable only in the pending settings
	completeBoot bool // each override must contain all three properties
	forgetsMode  bool // an override without the mode selects Legacy
	usbCD        bool // the virtual drive is UsbCd, and Cd is an empty physical drive
	httpsBoot    bool // the firmware skips HTTP boot without TLS, which the BMC does not know

	mediaAtManager   bool
	consoleDrive     bool // the first drive serves only the BMC's console
	patchedMedia     bool // the drive has no actions
	hidesInsert      bool // a loaded drive lists no action for inserting
	httpsMedia       bool
	demands, rejects []string // parameters of an insertion
}

// Personalities are the vendors that the lab can imitate.
var Personalities = []Personality{
	{Name: "idrac", manufacturer: "Dell Inc.", without: []Feature{HTTPBoot}, serviceTag: true, pendingBoot: true,
		hiccups: []hiccup{
			{`"ForceOff"`, `"On"`, http.StatusConflict, "ActionParameterValueConflict"},
			{`"ForceOff"`, "GET " + mediaPath, http.StatusInternalServerError, "IDRAC.2.8.SYS518"},
			{"EjectMedia", "InsertMedia", http.StatusInternalServerError, "GeneralError"},
		}},
	{Name: "ilo", manufacturer: "HPE", without: []Feature{HTTPBoot, Enrolment}, mediaAtManager: true,
		hiccups: []hiccup{
			{"ResetType", "PATCH", http.StatusBadRequest, "iLO.2.15.InvalidOperationForSystemState"},
			{"ResetType", "ResetType", http.StatusBadRequest, "iLO.2.15.InvalidOperationForSystemState"},
		}},
	{Name: "supermicro", manufacturer: "Supermicro", without: []Feature{HTTPBoot}, mediaAtManager: true, usbCD: true,
		forgetsMode: true, hidesInsert: true, rejects: []string{"Inserted", "WriteProtected"}},
	{Name: "lenovo", manufacturer: "Lenovo", without: []Feature{HTTPBoot}, mediaAtManager: true, patchedMedia: true,
		weakETags: true, demands: []string{"Inserted"}},
	{Name: "ami", manufacturer: "ASRockRack", mediaAtManager: true, completeBoot: true, httpsBoot: true,
		rootNeedsLogin: true, demands: []string{"TransferProtocolType", "TransferMethod", "UserName", "Password"}},
	{Name: "openbmc", manufacturer: "OpenBMC", without: []Feature{HTTPBoot}, mediaAtManager: true, consoleDrive: true,
		httpsMedia: true,
		hiccups:    []hiccup{{"DELETE", "POST " + sessionsPath, http.StatusServiceUnavailable, "ServiceTemporarilyUnavailable"}}},
}

// PersonalityNames lists the names for a message.
func PersonalityNames() string {
	var names []string
	for _, p := range Personalities {
		names = append(names, p.Name)
	}
	return strings.Join(names, ", ")
}

// PersonalityOf returns the personality with a name.
func PersonalityOf(name string) (Personality, error) {
	for _, p := range Personalities {
		if p.Name == name {
			return p, nil
		}
	}
	return Personality{}, fmt.Errorf("unknown BMC %q: want one of %s", name, PersonalityNames())
}

// hiccup is a passing error: after one kind of request, the BMC refuses another kind a few times. Both kinds are parts
// of "METHOD PATH BODY".
type hiccup struct {
	after, refuses string
	status         int
	id             string
}

const hiccupLength = 2

// stumble returns the passing error that a request meets, or else begins those that it causes.
func (s *Server) stumble(request string) *problem {
	for _, h := range s.is.hiccups {
		if s.unsettled[h] > 0 && strings.Contains(request, h.refuses) {
			s.unsettled[h]--
			return &problem{h.status, h.id, "The system cannot do this in its present state."}
		}
	}
	for _, h := range s.is.hiccups {
		if strings.Contains(request, h.after) {
			s.unsettled[h] = hiccupLength
		}
	}
	return nil
}
