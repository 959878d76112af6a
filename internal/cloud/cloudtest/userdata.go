package cloudtest

import (
	"fmt"
	"net/http"
	"sync"
)

// AWSUserData is the Instance Metadata Service, version 2.
type AWSUserData struct {
	mu       sync.Mutex
	UserData string // "": none
	TTL      int    // requests that a token is good for; 0: any number
	Tokens   int    // how many were issued
	used     int
}

func (a *AWSUserData) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if r.URL.Path == "/latest/api/token" {
		if r.Method != http.MethodPut || r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds") == "" || r.Header.Get("X-Forwarded-For") != "" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		a.Tokens++
		a.used = 0
		w.Header().Set("X-aws-ec2-metadata-token-ttl-seconds", r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds"))
		fmt.Fprintf(w, "token-%d", a.Tokens)
		return
	}
	a.used++
	if r.Header.Get("X-aws-ec2-metadata-token") != fmt.Sprintf("token-%d", a.Tokens) || a.TTL > 0 && a.used > a.TTL {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	switch {
	case r.URL.Path == "/latest/user-data" && a.UserData != "":
		fmt.Fprint(w, a.UserData)
	case r.URL.Path == "/latest/meta-data/instance-id":
		fmt.Fprint(w, "i-0123456789abcdef0")
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// GCPUserData is the metadata service of an instance with node.hcl in its attribute, or without it for "".
func GCPUserData(attribute string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Metadata-Flavor", "Google")
		switch {
		case r.Header.Get("Metadata-Flavor") != "Google", r.Host != "metadata.google.internal" && r.Host != "169.254.169.254":
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Path == "/computeMetadata/v1/instance/attributes/strongroom-node-hcl" && attribute != "":
			fmt.Fprint(w, attribute)
		case r.URL.Path == "/computeMetadata/v1/instance/id":
			fmt.Fprint(w, "4520031799277581759")
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}
}

// AzureUserData is the metadata service of a virtual machine with this user data.
func AzureUserData(userData string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		switch {
		case r.Header.Get("Metadata") != "true", q.Get("api-version") < "2021-01-01", q.Get("format") != "text":
			w.WriteHeader(http.StatusBadRequest)
		case r.URL.Path == "/metadata/instance/compute/userData":
			fmt.Fprint(w, userData)
		case r.URL.Path == "/metadata/instance/compute/vmId":
			fmt.Fprint(w, "02aab8a4-74ef-476e-8182-f6d2ba4166a6")
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}
}
