package bmc

import (
	"crypto/tls"
	"net/http"
	"strings"
)

const mediaPath = systemPath + "/VirtualMedia"

// MediaClient downloads media as a BMC with factory settings does, which verifies no certificate.
func MediaClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
}

func (s *Server) addMedia(all map[string]endpoint) {
	at := managerPath + "/VirtualMedia"
	if !s.is.mediaAtManager {
		at = mediaPath
		all[systemPath].document["VirtualMedia"] = link(at)
	}
	all[managerPath].document["VirtualMedia"] = link(at) // Older clients look only here.
	all[at] = endpoint{document: collection(at, "VirtualMedia", "CD")}
	if s.is.consoleDrive {
		all[at] = endpoint{document: collection(at, "VirtualMedia", "Console", "CD")}
		all[at+"/Console"] = endpoint{document: driveDocument(at+"/Console", "")}
	}
	s.addDrive(all, at+"/CD")
}

func driveDocument(at, image string) object {
	drive := resource(at, "VirtualMedia.v1_5_0", "Virtual CD", object{
		"MediaTypes": []string{"CD", "DVD"}, "WriteProtected": true,
		"Inserted": image != "", "Image": nil, "ConnectedVia": "NotConnected"})
	if image != "" {
		drive["Image"], drive["ConnectedVia"] = image, "URI"
	}
	return drive
}

func (s *Server) addDrive(all map[string]endpoint, at string) {
	drive := driveDocument(at, s.image)
	if s.is.patchedMedia {
		all[at] = endpoint{drive, map[string]change{http.MethodPatch: s.insert}}
		return
	}
	actions := object{}
	offer := func(name string, handle change) {
		actions["#"+name] = object{"target": at + "/Actions/" + name}
		all[at+"/Actions/"+name] = endpoint{methods: map[string]change{http.MethodPost: handle}}
	}
	offer("VirtualMedia.EjectMedia", func(_ http.ResponseWriter, r *http.Request) *problem { return s.load(r, "") })
	if s.image == "" || !s.is.hidesInsert {
		offer("VirtualMedia.InsertMedia", s.insert)
	}
	drive["Actions"] = actions
	all[at] = endpoint{document: drive}
}

func (s *Server) insert(_ http.ResponseWriter, r *http.Request) *problem {
	if p := require(r, "ActionParameterMissing", s.is.demands...); p != nil {
		return p
	}
	for _, parameter := range s.is.rejects {
		if contains(r, parameter) {
			return invalid("PropertyNotWritable", "%s is read-only.", parameter)
		}
	}
	var request struct {
		Image, TransferProtocolType, TransferMethod, UserName, Password string
		Inserted, WriteProtected                                        bool
	}
	switch p := decode(r, &request); {
	case p != nil:
		return p
	case s.is.patchedMedia && !request.Inserted:
		return s.load(r, "")
	case s.is.httpsMedia && !strings.HasPrefix(request.Image, "https://"):
		return invalid("ResourceAtUriInUnknownFormat", "The resource at %s has an unknown format.", request.Image)
	case s.config.Unlicensed:
		return &problem{http.StatusForbidden, "GeneralError", "Virtual media require a license."}
	case !strings.HasPrefix(request.Image, "http://") && !strings.HasPrefix(request.Image, "https://"):
		return invalid("ActionParameterValueFormatError", "Image must be an HTTP or HTTPS URL.")
	case s.image != "":
		return &problem{http.StatusConflict, "ResourceInUse", "The drive already contains a medium."}
	}
	return s.load(r, request.Image)
}

func (s *Server) load(r *http.Request, url string) *problem {
	if err := s.config.Machine.Insert(r.Context(), url); err != nil {
		return invalid("CouldNotEstablishConnection", "%v", err)
	}
	s.image = url
	return nil
}
