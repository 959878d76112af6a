package cloudtest

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

// EC2 is an instance of AWS.
type EC2 struct {
	ID, State       string // state "": running
	Tags            map[string]string
	Private, Public string
	IPv6            []string
}

// AWS is a fake region: the metadata service and the EC2 API.
type AWS struct {
	Region    string // eu-central-1
	Domain    string // of its endpoints: amazonaws.com
	Own       string // id of this instance
	Role      string // in its profile; empty: none
	Instances []EC2
	PageSize  int // reservations; 0: as requested
	// IgnoreFilters returns all instances.
	IgnoreFilters bool
	Denied        bool // the role lacks the permission

	mu       sync.Mutex
	requests int
}

// The credentials of the role.
const (
	awsID     = "ASIAIOSFODNN7EXAMPLE"
	AWSSecret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY" // of AWS's own documentation
	AWSToken  = "PLANTED//////////wEXAMPLETOKEN=="
)

// Requests returns the number of requests to the API.
func (a *AWS) Requests() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.requests
}

// Metadata is the instance's metadata service, version 2.
func (a *AWS) Metadata() http.Handler {
	const token = "AQAEXAMPLE=="
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/latest/api/token" {
			if ttl, err := strconv.Atoi(r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds")); r.Method != http.MethodPut || err != nil || ttl < 1 || ttl > 21600 {
				w.WriteHeader(http.StatusBadRequest)
				return
			}
			fmt.Fprint(w, token)
			return
		}
		if r.Method != http.MethodGet || r.Header.Get("X-aws-ec2-metadata-token") != token {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		const roles = "/latest/meta-data/iam/security-credentials/"
		switch {
		case r.URL.Path == "/latest/dynamic/instance-identity/document":
			_ = json.NewEncoder(w).Encode(map[string]any{"accountId": "123456789012", "instanceId": a.Own, "region": a.Region, "pendingTime": "2026-11-19T16:32:11Z", "kernelId": nil})
		case r.URL.Path == roles && a.Role != "":
			fmt.Fprint(w, a.Role)
		case r.URL.Path == roles+a.Role && a.Role != "":
			_ = json.NewEncoder(w).Encode(map[string]string{
				"Code": "Success", "LastUpdated": "2026-11-22T12:00:00Z", "Type": "AWS-HMAC", "AccessKeyId": awsID, "SecretAccessKey": AWSSecret,
				"Token": AWSToken, "Expiration": time.Now().Add(6 * time.Hour).UTC().Format(time.RFC3339),
			})
		default:
			http.NotFound(w, r)
		}
	})
}

// API is EC2 in the region.
func (a *AWS) API() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.mu.Lock()
		a.requests++
		a.mu.Unlock()
		body, _ := io.ReadAll(r.Body)
		if code := a.Authenticate(r, "ec2"); code != "" {
			EC2Refusal(w, http.StatusUnauthorized, code)
			return
		}
		q, err := url.ParseQuery(string(body))
		max, _ := strconv.Atoi(q.Get("MaxResults"))
		switch {
		case err != nil, r.Method != http.MethodPost, r.URL.Path != "/", r.URL.RawQuery != "", !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded"):
			EC2Refusal(w, http.StatusBadRequest, "MalformedQueryString")
		case q.Get("Action") != "DescribeInstances", q.Get("Version") != "2016-11-15":
			EC2Refusal(w, http.StatusBadRequest, "InvalidAction")
		case a.Denied:
			EC2Refusal(w, http.StatusForbidden, "UnauthorizedOperation")
		case q.Has("InstanceId.1") && q.Has("MaxResults"):
			EC2Refusal(w, http.StatusBadRequest, "InvalidParameterCombination")
		case q.Has("InstanceId.1"):
			a.list(w, q, len(a.Instances))
		case max < 5, max > 1000:
			EC2Refusal(w, http.StatusBadRequest, "InvalidParameterValue")
		default:
			if a.PageSize > 0 {
				max = a.PageSize
			}
			a.list(w, q, max)
		}
	})
}

// Authenticate checks that a request is signed for this region and a service with the credentials of the role, and sent
// to the region's partition. The signature itself is the SDK's.
func (a *AWS) Authenticate(r *http.Request, service string) (code string) {
	signature := r.Header.Get("Authorization")
	if r.Header.Get("X-Amz-Security-Token") != AWSToken || !strings.Contains(signature, "Credential="+awsID+"/") ||
		!strings.Contains(signature, "/"+a.Region+"/"+service+"/aws4_request") || !strings.HasSuffix(r.Host, "."+a.Domain) {
		return "AuthFailure"
	}
	return ""
}

// list responds like the example in the API reference.
func (a *AWS) list(w http.ResponseWriter, q url.Values, max int) {
	var matching []EC2
	for _, i := range a.Instances {
		if i.State == "" {
			i.State = "running"
		}
		if a.IgnoreFilters || i.matches(q) {
			matching = append(matching, i)
		}
	}
	from, _ := strconv.Atoi(strings.TrimPrefix(q.Get("NextToken"), "page+/="))
	end := min(from+max, len(matching))
	var b strings.Builder
	fmt.Fprint(&b, `<?xml version="1.0" encoding="UTF-8"?>`+"\n"+`<DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><requestId>8f7724cf-496f-496e-8fe3-example</requestId><reservationSet>`)
	for _, i := range matching[from:end] {
		fmt.Fprintf(&b, `<item><reservationId>r-1234567890abcdef0</reservationId><ownerId>123456789012</ownerId><groupSet/><instancesSet><item><instanceId>%s</instanceId>`+
			`<imageId>ami-bff32ccc</imageId><instanceState><code>16</code><name>%s</name></instanceState><placement><availabilityZone>%sa</availabilityZone></placement>`, i.ID, i.State, a.Region)
		if i.Private != "" {
			fmt.Fprintf(&b, `<privateIpAddress>%s</privateIpAddress>`, i.Private)
		}
		if i.Public != "" {
			fmt.Fprintf(&b, `<ipAddress>%s</ipAddress>`, i.Public)
		}
		fmt.Fprint(&b, `<tagSet>`)
		for key, value := range i.Tags {
			fmt.Fprintf(&b, `<item><key>%s</key><value>%s</value></item>`, html.EscapeString(key), html.EscapeString(value))
		}
		fmt.Fprint(&b, `</tagSet><networkInterfaceSet><item><networkInterfaceId>eni-551ba033</networkInterfaceId><privateIpAddress>192.0.2.99</privateIpAddress>`)
		fmt.Fprint(&b, `<ipv6AddressesSet>`)
		for _, v6 := range i.IPv6 {
			fmt.Fprintf(&b, `<item><ipv6Address>%s</ipv6Address></item>`, v6)
		}
		fmt.Fprint(&b, `</ipv6AddressesSet></item></networkInterfaceSet></item></instancesSet></item>`)
	}
	fmt.Fprint(&b, `</reservationSet>`)
	if end < len(matching) {
		fmt.Fprintf(&b, `<nextToken>page+/=%d</nextToken>`, end)
	}
	fmt.Fprint(&b, `</DescribeInstancesResponse>`)
	w.Header().Set("Content-Type", "text/xml;charset=UTF-8")
	fmt.Fprint(w, b.String())
}

// matches applies the filters of a request, with their wildcards.
func (i EC2) matches(q url.Values) bool {
	if q.Has("InstanceId.1") && q.Get("InstanceId.1") != i.ID {
		return false
	}
	for n := 1; q.Has(fmt.Sprintf("Filter.%d.Name", n)); n++ {
		value := i.State
		if tag, ok := strings.CutPrefix(q.Get(fmt.Sprintf("Filter.%d.Name", n)), "tag:"); ok {
			value = i.Tags[tag]
		}
		if ok, _ := path.Match(q.Get(fmt.Sprintf("Filter.%d.Value.1", n)), value); !ok {
			return false
		}
	}
	return true
}

// EC2Refusal writes an error response of EC2.
func EC2Refusal(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	type e struct{ Code, Message string }
	_ = xml.NewEncoder(w).Encode(struct {
		XMLName   xml.Name `xml:"Response"`
		Error     e        `xml:"Errors>Error"`
		RequestID string
	}{Error: e{code, "You are not authorized to perform this operation. Encoded authorization failure message: PLANTED-CIPHER"}, RequestID: "ea966190-f9aa-478e-9ede-example"})
}
