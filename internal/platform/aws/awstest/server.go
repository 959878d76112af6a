// Package awstest simulates EC2, the EBS direct APIs and Systems Manager for tests. It decodes requests into the types of the SDK and rejects unknown parameters, but
// validates only few values.
package awstest

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ebs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// BlockSize of the EBS direct APIs.
const BlockSize = 512 << 10

// Snapshot is a snapshot with its blocks.
type Snapshot struct {
	Input     *ebs.StartSnapshotInput
	Blocks    map[int32][]byte
	Complete  bool
	described bool // at least once
	early     int  // requests that came before it was known
}

// Template is a launch template.
type Template struct {
	Name     string
	Versions map[int64]*ec2.CreateLaunchTemplateVersionInput // a removed one is nil
	Default  int64
}

// Server simulates an account in a region.
type Server struct {
	URL string

	mu         sync.Mutex
	Snapshots  map[string]*Snapshot
	Images     map[string]*ec2.RegisterImageInput
	Templates  map[string]*Template
	Parameters map[string]*ssm.PutParameterInput
	Actions    []string // every request, in order
	// Fault can return an error response for a request; status 0 means none.
	Fault func(action string, nth int) (status int, code string)
	// Slow makes the account eventually consistent: new resources are unknown and pending at first, and lists begin with an empty page.
	Slow bool
	// Validating is the number of reads of a parameter that do not show a new value yet.
	Validating int

	written *ssm.PutParameterInput // the value that is being validated
	unread  int                    // reads that are left until it is shown
	t       testing.TB
	next    int
	count   map[string]int
	seen    map[string]bool
}

// New starts a server for the duration of a test.
func New(t testing.TB) *Server {
	s := &Server{
		t: t, Snapshots: map[string]*Snapshot{}, Images: map[string]*ec2.RegisterImageInput{}, Templates: map[string]*Template{},
		Parameters: map[string]*ssm.PutParameterInput{}, count: map[string]int{}, seen: map[string]bool{},
	}
	h := httptest.NewServer(s)
	t.Cleanup(h.Close)
	s.URL = h.URL
	return s
}

// Forget clears the list of requests and their numbers.
func (s *Server) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Actions, s.count = nil, map[string]int{}
}

// Wrote lists the requests that modify something, and repeated ones once.
func (s *Server) Wrote() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []string
	for _, a := range s.Actions {
		if !strings.HasPrefix(a, "Describe") && !strings.HasPrefix(a, "Get") {
			list = append(list, a)
		}
	}
	return slices.Compact(list)
}

// AddImage adds an AMI of another builder.
func (s *Server) AddImage(id string) {
	s.Images[id] = &ec2.RegisterImageInput{RootDeviceName: new("/dev/sda1"), BootMode: types.BootModeValuesUefi}
}

// unsettled reports whether a change is not visible yet, which is so for its first reader if the server is slow:
// https://docs.aws.amazon.com/ec2/latest/devguide/eventual-consistency.html
func (s *Server) unsettled(change string) bool {
	first := !s.seen[change]
	s.seen[change] = true
	return s.Slow && first
}

// refusal is an error response.
type refusal struct {
	status int
	code   string
	text   string
}

func (r refusal) Error() string { return r.code + ": " + r.text }

func wrong(format string, args ...any) error {
	return refusal{http.StatusBadRequest, "ValidationError", fmt.Sprintf(format, args...)}
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the test has cancelled the request in the middle of it
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	action, serve := s.route(r, body)
	s.Actions = append(s.Actions, action)
	nth := s.count[action]
	s.count[action]++
	ec2Protocol := r.Header.Get("Content-Type") == "application/x-www-form-urlencoded"
	var response string
	if s.Fault != nil {
		if status, code := s.Fault(action, nth); status != 0 {
			err = refusal{status, code, "as the test wants"}
		}
	}
	if !strings.HasPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 ") {
		err = refusal{http.StatusForbidden, "AuthFailure", "the request is not signed"}
	}
	if err == nil {
		response, err = serve()
	}
	if err != nil {
		refused, ok := err.(refusal)
		if !ok {
			refused = refusal{http.StatusBadRequest, "ValidationError", hints.Render(err)}
		}
		if refused.code == "ValidationError" {
			s.t.Errorf("%s: %s", action, refused.text)
		}
		if refused.status == http.StatusTooManyRequests || refused.status == http.StatusServiceUnavailable {
			w.Header().Set("Retry-After", "0")
		}
		w.Header().Set("X-Amzn-Errortype", refused.code)
		w.WriteHeader(refused.status)
		if ec2Protocol {
			fmt.Fprintf(w, "<Response><Errors><Error><Code>%s</Code><Message>%s</Message></Error></Errors><RequestID>r</RequestID></Response>", refused.code, refused.text)
		} else {
			fmt.Fprintf(w, `{"__type":%q,"message":%q}`, refused.code, refused.text)
		}
		return
	}
	if ec2Protocol {
		fmt.Fprintf(w, `<%sResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">%s</%[1]sResponse>`, action, response)
		return
	}
	_, _ = io.WriteString(w, response)
}

// route returns the action of a request and its handler.
func (s *Server) route(r *http.Request, body []byte) (string, func() (string, error)) {
	if target := r.Header.Get("X-Amz-Target"); target != "" {
		action, ok := strings.CutPrefix(target, "AmazonSSM.")
		if !ok || r.Header.Get("Content-Type") != "application/x-amz-json-1.1" {
			return target, func() (string, error) { return "", wrong("no such service") }
		}
		return action, func() (string, error) { return s.ssm(action, body) }
	}
	if strings.HasPrefix(r.URL.Path, "/snapshots") {
		return s.ebs(r, body)
	}
	form, err := url.ParseQuery(string(body))
	action := form.Get("Action")
	return action, func() (string, error) {
		if err != nil || r.Method != http.MethodPost || r.URL.Path != "/" || form.Get("Version") != "2016-11-15" {
			return "", wrong("no request of EC2's query protocol: %v", err)
		}
		return s.ec2(action, form)
	}
}

func strict(body []byte, into any) error {
	d := json.NewDecoder(strings.NewReader(string(body)))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return wrong("%v", err)
	}
	return nil
}

func (s *Server) ssm(action string, body []byte) (string, error) {
	switch action {
	case "GetParameter":
		var in ssm.GetParameterInput
		if err := strict(body, &in); err != nil {
			return "", err
		}
		if s.unread--; s.unread < 0 && s.written != nil {
			s.Parameters[*s.written.Name], s.written = s.written, nil
		}
		p, ok := s.Parameters[*in.Name]
		if !ok {
			return "", refusal{http.StatusBadRequest, "ParameterNotFound", *in.Name}
		}
		text, err := json.Marshal(map[string]any{"Parameter": map[string]any{"Name": p.Name, "Value": p.Value, "Type": p.Type, "DataType": p.DataType}})
		return string(text), err
	case "PutParameter":
		in := new(ssm.PutParameterInput)
		if err := strict(body, in); err != nil {
			return "", err
		}
		if in.DataType == nil || *in.DataType != "aws:ec2:image" || !slices.Contains(in.Type.Values(), in.Type) {
			return "", wrong("a parameter of another type")
		}
		if _, ok := s.Images[*in.Value]; !ok {
			return "", wrong("a parameter for %s, which is no image", *in.Value)
		}
		s.written, s.unread = in, s.Validating
		return `{"Version":1,"Tier":"Standard"}`, nil
	}
	return "", wrong("SSM has no action %q", action)
}

// ebs handles the EBS direct APIs, which have parameters in path, headers and a JSON body.
func (s *Server) ebs(r *http.Request, body []byte) (string, func() (string, error)) {
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	headers := func(known ...string) error {
		for name := range r.Header {
			lower := strings.ToLower(name)
			usual := slices.Contains([]string{"x-amz-date", "x-amz-content-sha256", "x-amz-security-token"}, lower)
			if strings.HasPrefix(lower, "x-amz-") && !usual && !slices.Contains(known, lower) {
				return wrong("there is no header %s", name)
			}
		}
		return nil
	}
	switch {
	case r.Method == http.MethodPost && len(parts) == 1:
		return "StartSnapshot", func() (string, error) {
			in := new(ebs.StartSnapshotInput)
			if err := headers(); err != nil {
				return "", err
			}
			if err := strict(body, in); err != nil {
				return "", err
			}
			if in.ClientToken == nil || in.VolumeSize == nil || *in.VolumeSize < 1 || in.KmsKeyArn != nil && (in.Encrypted == nil || !*in.Encrypted) {
				return "", wrong("StartSnapshot without what it needs")
			}
			id := s.id("snap")
			s.Snapshots[id] = &Snapshot{Input: in, Blocks: map[int32][]byte{}}
			return fmt.Sprintf(`{"SnapshotId":%q,"BlockSize":%d,"Status":"pending","VolumeSize":%d}`, id, BlockSize, *in.VolumeSize), nil
		}
	case r.Method == http.MethodPut && len(parts) == 4 && parts[2] == "blocks":
		return "PutSnapshotBlock", func() (string, error) {
			if err := headers("x-amz-data-length", "x-amz-checksum", "x-amz-checksum-algorithm", "x-amz-progress"); err != nil {
				return "", err
			}
			snapshot, index, err := s.pending(parts[1], parts[3])
			if err != nil {
				return "", err
			}
			// For up to minutes a new snapshot does not exist, for some blocks longer than for others: https://github.com/awslabs/coldsnap/issues/43
			if snapshot.early++; s.Slow && snapshot.early <= 10 {
				return "", refusal{http.StatusNotFound, "ResourceNotFoundException", "The snapshot '" + parts[1] + "' does not exist."}
			}
			// https://docs.aws.amazon.com/ebs/latest/userguide/error-retries.html
			if s.unsettled("read a block") {
				return "", refusal{http.StatusBadRequest, "ValidationException", "Failed to read block data"}
			}
			if s.unsettled("accept many requests") {
				return "", refusal{http.StatusBadRequest, "RequestThrottleException", "too many requests for this snapshot"}
			}
			sum := sha256.Sum256(body)
			if len(body) != BlockSize || r.Header.Get("x-amz-Data-Length") != strconv.Itoa(BlockSize) || r.Header.Get("x-amz-Checksum-Algorithm") != "SHA256" ||
				r.Header.Get("x-amz-Checksum") != base64.StdEncoding.EncodeToString(sum[:]) {
				return "", wrong("block %d does not have the length or the checksum that it says", index)
			}
			snapshot.Blocks[int32(index)] = body
			return "{}", nil
		}
	case r.Method == http.MethodPost && len(parts) == 3 && parts[1] == "completion":
		return "CompleteSnapshot", func() (string, error) {
			if err := headers("x-amz-changedblockscount", "x-amz-checksum", "x-amz-checksum-algorithm", "x-amz-checksum-aggregation-method"); err != nil {
				return "", err
			}
			snapshot, _, err := s.pending(parts[2], "0")
			if err != nil {
				return "", err
			}
			if r.Header.Get("x-amz-ChangedBlocksCount") != strconv.Itoa(len(snapshot.Blocks)) {
				return "", wrong("%s blocks were announced, and %d sent", r.Header.Get("x-amz-ChangedBlocksCount"), len(snapshot.Blocks))
			}
			indexes := make([]int32, 0, len(snapshot.Blocks))
			for i := range snapshot.Blocks {
				indexes = append(indexes, i)
			}
			slices.Sort(indexes)
			whole := sha256.New()
			for _, i := range indexes {
				sum := sha256.Sum256(snapshot.Blocks[i])
				whole.Write(sum[:])
			}
			if r.Header.Get("x-amz-Checksum") != base64.StdEncoding.EncodeToString(whole.Sum(nil)) ||
				r.Header.Get("x-amz-Checksum-Algorithm") != "SHA256" || r.Header.Get("x-amz-Checksum-Aggregation-Method") != "LINEAR" {
				return "", wrong("the checksum of the whole is another")
			}
			snapshot.Complete = true
			return `{"Status":"pending"}`, nil
		}
	}
	return r.Method + " " + r.URL.Path, func() (string, error) { return "", wrong("the EBS direct APIs have no such action") }
}

// pending returns an incomplete snapshot and a valid block index.
func (s *Server) pending(id, index string) (*Snapshot, int64, error) {
	snapshot, ok := s.Snapshots[id]
	if !ok { // a block may come late, after its snapshot has been removed
		return nil, 0, refusal{http.StatusNotFound, "ResourceNotFoundException", id}
	}
	n, err := strconv.ParseInt(index, 10, 32)
	if snapshot.Complete || err != nil || n < 0 || n*BlockSize >= *snapshot.Input.VolumeSize<<30 {
		return nil, 0, wrong("no snapshot %s that waits for block %s", id, index)
	}
	return snapshot, n, nil
}

func (s *Server) id(kind string) string {
	s.next++
	return fmt.Sprintf("%s-%017x", kind, s.next)
}
