package bmc

import (
	"crypto/x509"
	"net/http"
	"slices"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/certificates"
)

const (
	secureBootPath   = systemPath + "/SecureBoot"
	databasesPath    = secureBootPath + "/SecureBootDatabases"
	certificatesPath = databasesPath + "/db/Certificates"

	// mostCertificates is what safely fits into the firmware's variable.
	mostCertificates = 16
)

func (s *Server) addSecureBoot(all map[string]endpoint) {
	current := "Disabled"
	if s.enforcing {
		current = "Enabled"
	}
	state := resource(secureBootPath, "SecureBoot.v1_1_0", "UEFI Secure Boot",
		object{"SecureBootEnable": s.secureBoot, "SecureBootCurrentBoot": current, "SecureBootMode": "UserMode"})
	all[secureBootPath] = endpoint{state, map[string]change{http.MethodPatch: s.setSecureBoot}}
	if !s.has(Enrolment) {
		return
	}
	state["SecureBootDatabases"] = link(databasesPath)
	all[databasesPath] = endpoint{document: collection(databasesPath, "SecureBootDatabase", "db")}
	all[databasesPath+"/db"] = endpoint{document: resource(databasesPath+"/db", "SecureBootDatabase.v1_0_1",
		"Allowed signatures", object{"DatabaseId": "db", "Certificates": link(certificatesPath)})}
	var ids []string
	for i := range s.certificates {
		at, document := s.certificateDocument(i)
		all[at], ids = endpoint{document: document}, append(ids, strconv.Itoa(i+1))
	}
	all[certificatesPath] = endpoint{collection(certificatesPath, "Certificate", ids...),
		map[string]change{http.MethodPost: s.enrol}}
}

func (s *Server) certificateDocument(i int) (at string, document object) {
	at = certificatesPath + "/" + strconv.Itoa(i+1)
	return at, resource(at, "Certificate.v1_5_0", "Certificate",
		object{"CertificateType": "PEM", "CertificateString": string(certificates.Encode(s.certificates[i : i+1]))})
}

func (s *Server) setSecureBoot(_ http.ResponseWriter, r *http.Request) *problem {
	request := struct{ SecureBootEnable bool }{s.secureBoot}
	if p := decode(r, &request); p != nil {
		return p
	}
	s.secureBoot = request.SecureBootEnable
	return nil
}

func (s *Server) enrol(w http.ResponseWriter, r *http.Request) *problem {
	var request struct{ CertificateString, CertificateType, UefiSignatureOwner string }
	if p := decode(r, &request); p != nil {
		return p
	}
	parsed, err := certificates.Parse([]byte(request.CertificateString))
	switch {
	case err != nil || len(parsed) != 1 || request.CertificateType != "PEM":
		return invalid("PropertyValueFormatError", "CertificateString must be one certificate of the type PEM.")
	case slices.ContainsFunc(s.certificates, func(c *x509.Certificate) bool { return c.Equal(parsed[0]) }):
		return &problem{http.StatusConflict, "ResourceAlreadyExists", "The database contains this certificate."}
	case len(s.certificates) >= mostCertificates:
		return invalid("InsufficientStorage", "The database is full.")
	}
	s.certificates = append(s.certificates, parsed[0])
	at, document := s.certificateDocument(len(s.certificates) - 1)
	w.Header().Set("Location", at)
	write(w, http.StatusCreated, document)
	return nil
}
