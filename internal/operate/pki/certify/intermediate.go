package certify

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
)

const (
	intermediateName = "Strongroom node CA"
	engine           = node.ClusterPKIMount + "/"
	// caMargin is how long before its end a CA is due.
	caMargin = 365 * 24 * time.Hour
	// truncate makes a CA shorten a certificate that would outlive it. By default it would refuse the renewal.
	truncate = "truncate"
	// otherRoot is the reason to replace an intermediate CA while a cluster changes its root CA.
	otherRoot = "the present one is from another root CA"
	// fewerNames is the reason to replace it with one at which some node may be unable to renew.
	fewerNames = "the present one permits names that are not in " + pki.ScopeFile
)

var errOtherRoot = errors.New("the intermediate CA is from another root CA")

// refusal returns an error for the reasons that count only after every member has been examined.
func refusal(reason string) error {
	switch reason {
	case otherRoot:
		return hints.With(errOtherRoot, "to change the root CA, run imagebuild certificate sign while all nodes answer and trust it")
	case fewerNames:
		return hints.With(errors.New("the intermediate CA permits names that are not in "+pki.ScopeFile),
			"correct the file; to remove names, run imagebuild certificate sign while all nodes answer and none needs them")
	}
	return nil
}

// examineIntermediate logs in, and returns why the cluster needs a new intermediate CA, or "". It changes nothing. Unless
// it fails, the caller logs out.
func (s Signer) examineIntermediate(ctx context.Context, nodes statuses) (client *vaultclient.Client, reason string, err error) {
	client, err = s.login(ctx, nodes)
	if err != nil {
		return nil, "", err
	}
	reason, err = s.whyIntermediateIsDue(ctx, client.Do)
	if err != nil {
		client.Logout(ctx)
		return nil, "", err
	}
	return client, reason, nil
}

func (s Signer) whyIntermediateIsDue(ctx context.Context, api roles.API) (string, error) {
	logins, err := roles.Read(ctx, api, s.Mount)
	if err != nil {
		return "", err
	}
	if err := logins.CheckApart(s.Root.Certificate, s.Root.Nodes.Domains); err != nil {
		return "", err
	}
	chain, err := readChain(ctx, api)
	if err != nil {
		return "", err
	}
	if len(chain) == 0 {
		return "the cluster has none", nil
	}
	present := chain[0]
	domains, err := roles.IssuingDomains(ctx, api)
	if err != nil {
		return "", err
	}
	switch {
	case present.CheckSignatureFrom(s.Root.Certificate) != nil:
		return otherRoot, nil
	case !s.Root.Nodes.Covers(present):
		return fewerNames, nil
	case !s.Root.Nodes.Constrains(present):
		return "the present one is for other names", nil
	case s.Root.Supersedes(present):
		return "the present one is from before the last change of keys", nil
	case !slices.Equal(domains, s.Root.Nodes.Domains):
		return "an earlier run has not finished", nil
	case s.endsWithin(present, caMargin):
		return "the present one is valid only until " + present.NotAfter.Format(time.DateOnly), nil
	case s.Root.Cross.Difference(chain) != "":
		return otherChain, nil
	}
	return "", nil
}

// ReadIntermediate returns the CA at which the nodes renew, or nil if there is none.
func ReadIntermediate(ctx context.Context, api roles.API) (*x509.Certificate, error) {
	chain, err := readChain(ctx, api)
	if len(chain) == 0 {
		return nil, err
	}
	return chain[0], nil
}

// readChain returns that CA, followed by the certificates that the server adds to it.
func readChain(ctx context.Context, api roles.API) ([]*x509.Certificate, error) {
	var config struct{ Data struct{ Default string } }
	if err := api(ctx, http.MethodGet, engine+"config/issuers", nil, &config); err != nil {
		return nil, err
	}
	if config.Data.Default == "" {
		return nil, nil
	}
	var issuer struct {
		Data struct {
			Chain []string `json:"ca_chain"`
		}
	}
	if err := api(ctx, http.MethodGet, engine+"issuer/default", nil, &issuer); err != nil {
		return nil, err
	}
	return certificates.Parse([]byte(strings.Join(issuer.Data.Chain, "\n")))
}

// replaceIntermediate has the cluster make a key, and certifies it. The present CA issues until the new one is complete,
// and its certificates stay valid. The role is written last, so that the next run notices an interruption.
func (s Signer) replaceIntermediate(ctx context.Context, api roles.API) error {
	post := func(path string, in map[string]string, out any) error {
		return api(ctx, http.MethodPost, engine+path, in, out)
	}
	inUse, err := readChain(ctx, api)
	if err != nil {
		return err
	}
	s = s.withCross(s.Root.Cross.OrInUse(inUse, s.Root.Certificate))
	var generated struct{ Data struct{ CSR string } }
	err = post("intermediate/generate/internal", map[string]string{"common_name": intermediateName, "key_type": "ec"}, &generated)
	if err != nil {
		return err
	}
	key, err := pki.ParseRequest([]byte(generated.Data.CSR))
	if err != nil {
		return err
	}
	cert, err := s.Root.SignIntermediate(key, intermediateName)
	if err != nil {
		return err
	}
	id, err := importCertificate(ctx, api, cert)
	if err != nil {
		return err
	}
	if err := s.configureIssuer(ctx, api, id); err != nil {
		return err
	}
	if err := post("config/issuers", map[string]string{"default": id}, nil); err != nil {
		return err
	}
	if err := roles.SetIssuingDomains(ctx, api, s.Root.Nodes.Domains); err != nil {
		return err
	}
	s.Say(fmt.Sprintf("The cluster has an intermediate CA for %s until %s.", s.Root.Nodes, cert.NotAfter.Format(time.DateOnly)))
	return nil
}

// KeepIntermediate signs the intermediate CA of the nodes' cluster if one is due. It waits for a cluster that is still
// starting. It neither moves a cluster to another root CA, nor takes names away, nor changes only the CA's chain.
func (s Signer) KeepIntermediate(ctx context.Context, nodes []*nodeclient.Node, patience time.Duration) error {
	return s.keepIntermediate(ctx, nodes, terms{patience: patience, awaitsStart: true})
}

// terms say how far keepIntermediate goes.
type terms struct {
	patience    time.Duration
	awaitsStart bool   // also wait for servers that are sealed or not initialised
	planned     string // the reason that a plan has checked against the members
	// awaitsOnlyAnswer ends the wait at any error other than a missing answer.
	awaitsOnlyAnswer bool
}

func (s Signer) keepIntermediate(ctx context.Context, nodes []*nodeclient.Node, t terms) error {
	client, reason, err := s.awaitCluster(ctx, nodes, t)
	if err != nil {
		return fmt.Errorf("cannot check the intermediate CA: %w", err)
	}
	defer client.Logout(ctx)
	switch {
	case reason == "", reason == otherChain && reason != t.planned:
		return nil
	case reason == otherChain:
		if err := s.configureIssuer(ctx, client.Do, "default"); err != nil {
			return fmt.Errorf("cannot change the chain of the intermediate CA: %w", err)
		}
		s.Say("The intermediate CA has its new chain.")
		return nil
	case reason != t.planned && refusal(reason) != nil:
		return refusal(reason)
	}
	if err := s.replaceIntermediate(ctx, client.Do); err != nil {
		return fmt.Errorf("cannot sign the intermediate CA: %w", err)
	}
	return nil
}

// awaitCluster repeats examineIntermediate.
func (s Signer) awaitCluster(ctx context.Context, nodes []*nodeclient.Node, t terms) (client *vaultclient.Client, reason string, err error) {
	said := ""
	for attempt := range wait.Every(pace).For(t.patience).Attempts(ctx) {
		client, reason, err = s.examineIntermediate(ctx, askStatuses(ctx, nodes))
		needsPeople := errors.Is(err, errDormant) && !t.awaitsStart
		isFinal := errors.Is(err, roles.ErrNodeAsPerson) || t.awaitsOnlyAnswer && !errors.Is(err, errNoServer)
		if err == nil || needsPeople || isFinal || attempt.Last() {
			break
		}
		if obstacle := hints.Line(err); obstacle != said {
			said = obstacle
			s.Say("Waiting for the cluster, to check its intermediate CA: " + page.Printable(obstacle))
		}
	}
	return client, reason, err
}
