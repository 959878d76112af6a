package reconcile

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// withStore is a site whose inventory names the store's keys otherwise than init does.
type withStore struct {
	threeNodes
	sink string
}

func (s withStore) ForNewMachines(r *clusterdir.Run) (*inventory.Inventory, error) {
	return &inventory.Inventory{
		Credentials: []string{"strongroom.snapshot.access=" + r.Dir.Path("keys/id.age"), "strongroom.snapshot.secret=" + r.Dir.Path("keys/key.age")},
		Machines: []inventory.Machine{{NodeHCL: fmt.Appendf(nil, `snapshot {
			recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
			sink "s3" {
				bucket     = "backup"
				access_key = "credential:strongroom.snapshot.access"
				secret_key = "credential:strongroom.snapshot.secret"
				%s
			}
		}`, s.sink)}},
	}, nil
}

type keyOwner struct{ clusterdir.Access }

func (keyOwner) ReadSecret(string) ([]byte, error) { return []byte("key\n"), nil }

// refusingStore answers the requests of one method with an error.
func refusingStore(t *testing.T, method string, status int, code string) *httptest.Server {
	store := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != method {
			fmt.Fprint(w, "<Result><UploadId>1</UploadId></Result>")
			return
		}
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-2")
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	}))
	t.Cleanup(store.Close)
	return store
}

func trustedSink(store *httptest.Server) string {
	return fmt.Sprintf("endpoint = %q\nca_pem = %q", store.URL, certtest.PEM(store.Certificate()))
}

// approveWithStore returns the refusal of a situation's plan, or else the warnings that the admin is shown.
func approveWithStore(t *testing.T, situation, sink string, change func(*up)) string {
	u := newUp(t, "alice")
	u.Access = keyOwner{u.Access}
	u.Provider = withStore{sink: sink}
	u.write(t, clusterdir.ClusterCA, string(certtest.NewCA(t, certtest.Today()).PEM))
	u.write(t, "keys/id.age", "")
	u.write(t, "keys/key.age", "")
	f := u.plannerFor(viewOf("active", "standby", "standby"))
	for event := range strings.FieldsSeq(situation) {
		events[event](u, f)
	}
	var result string
	u.Confirm = func(p commandline.Plan) error {
		result = "asked: " + strings.Join(p.Warnings, " ")
		return nil
	}
	change(u)
	if err := u.approve(t.Context(), u.plan(f)); err != nil {
		return "refused: " + hints.Render(err)
	}
	return result
}

func TestFirstStartIsRefusedWithTheReasonOfTheStore(t *testing.T) {
	working := refusingStore(t, "", 0, "")
	for want, sink := range map[string]string{
		"hint: set ca_pem":         fmt.Sprintf("endpoint = %q", working.URL),
		"create the bucket":        trustedSink(refusingStore(t, "GET", 404, "NoSuchBucket")),
		"not know the access key":  trustedSink(refusingStore(t, "GET", 403, "InvalidAccessKeyId")),
		"check the secret key":     trustedSink(refusingStore(t, "GET", 403, "SignatureDoesNotMatch")),
		"in the region eu-west-2":  trustedSink(refusingStore(t, "GET", 301, "PermanentRedirect")),
		"write: HTTP status 403: ": trustedSink(refusingStore(t, "POST", 403, "AccessDenied")),
	} {
		got := approveWithStore(t, "new grow", sink, func(*up) {})
		if !strings.HasPrefix(got, "refused: ") || !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := approveWithStore(t, "new grow", trustedSink(working), func(*up) {}); got != "asked: " {
		t.Errorf("with a store that works: %s", got)
	}
}

func TestStoreThatOnlyTheNodesMayReachDoesNotStopAFirstStart(t *testing.T) {
	store := refusingStore(t, "", 0, "")
	store.Close()
	if got := approveWithStore(t, "new grow", trustedSink(store), func(*up) {}); !strings.HasPrefix(got, "asked: Backups may fail") {
		t.Error(got)
	}
}

func TestStoreThatOnlyThisComputerTrustsGetsAWarning(t *testing.T) {
	store := refusingStore(t, "", 0, "")
	trust := func(u *up) { u.StoreCAs = certtest.PEM(store.Certificate()) }
	if got := approveWithStore(t, "new grow", fmt.Sprintf("endpoint = %q", store.URL), trust); !strings.Contains(got, "the nodes trust only") {
		t.Error(got)
	}
}

func TestUploadThatTheTrialLeavesBehindGetsAWarning(t *testing.T) {
	got := approveWithStore(t, "new grow", trustedSink(refusingStore(t, "DELETE", 403, "AccessDenied")), func(*up) {})
	if !strings.HasPrefix(got, "asked: ") || !strings.Contains(got, "s3:AbortMultipartUpload") {
		t.Error(got)
	}
}

func TestDryRunDoesNotWriteToTheStore(t *testing.T) {
	sink := trustedSink(refusingStore(t, "POST", 403, "AccessDenied"))
	if got := approveWithStore(t, "new grow", sink, func(u *up) { u.DryRun = true }); got != "asked: " {
		t.Error(got)
	}
}

func TestDryRunShowsThePlanThatCannotBeCarriedOut(t *testing.T) {
	sink := trustedSink(refusingStore(t, "GET", 404, "NoSuchBucket"))
	for _, dryRun := range []bool{false, true} {
		shown := false
		got := approveWithStore(t, "new grow", sink, func(u *up) {
			u.DryRun = dryRun
			u.Confirm = func(commandline.Plan) error {
				shown = true
				return commandline.ErrPreviewed
			}
		})
		if !strings.Contains(got, "NoSuchBucket") || shown != dryRun {
			t.Errorf("dry run %v: plan shown %v, and %s", dryRun, shown, got)
		}
	}
}

func TestStoreThatFailsHoldsUpNoOtherPlan(t *testing.T) {
	sink := trustedSink(refusingStore(t, "GET", 404, "NoSuchBucket"))
	for _, c := range []struct {
		situation string
		change    func(*up)
		want      string
	}{
		{"new grow", func(u *up) { u.Options.NoBackup = true }, "NoSuchBucket"},
		{"new grow", func(u *up) { must.NoError(t, os.Remove(u.Dir.Path("keys/id.age"))) }, "was not tried"},
		{"new", func(*up) {}, "NoSuchBucket"},
		{"grow", func(*up) {}, "NoSuchBucket"},
		{"config", func(*up) {}, "NoSuchBucket"},
		{"unrecorded silent grow restore", func(*up) {}, "NoSuchBucket"},
	} {
		if got := approveWithStore(t, c.situation, sink, c.change); !strings.HasPrefix(got, "asked: ") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want the warning %q", c.situation, got, c.want)
		}
	}
}
