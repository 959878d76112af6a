package machines

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/s3url"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// The flags of init that describe the bucket for the backups.
const (
	storeFlag     = "backup-store"
	regionFlag    = "backup-region"
	storeCAFlag   = "backup-store-ca"
	accessKeyFlag = "backup-access-key"
	secretKeyFlag = "backup-secret-key-file"
)

// usualRegion is accepted by the stores that have no regions.
const usualRegion = "us-east-1"

// BucketQuestions returns those of [Questions] that describe the bucket for the backups.
func BucketQuestions() []clusterdir.Question {
	hasStore := func(s clusterdir.Settings) bool { return s.Answer(storeFlag) != "" }
	return []clusterdir.Question{
		{Flag: storeFlag, Optional: true, Check: checkStore, Fits: checkResolvable,
			Usage:  "`URL` of an S3 bucket for the backups, such as https://HOST/BUCKET or s3://BUCKET",
			Prompt: "URL of an S3 bucket for the backups (none: they stay on the nodes until you fetch them)"},
		{Flag: regionFlag, Applies: hasStore, Check: checkRegion, Fits: checkRegionOfURL, Default: regionOfURL,
			Usage:  "`REGION` of the bucket for the backups, if its URL contains none",
			Prompt: "Region of the bucket"},
		{Flag: storeCAFlag, Applies: hasStore, Optional: true, Check: checkStoreCA,
			Usage:  "`FILE` with the CA of the bucket's server, if that is a private CA",
			Prompt: "File with the CA of the bucket's server (none: it has a public CA)"},
		{Flag: accessKeyFlag, Applies: hasStore,
			Usage:  "`ID` of the access key for the backups",
			Prompt: "Access key of the bucket"},
		{Flag: secretKeyFlag, Applies: hasStore, Secret: true,
			Usage:  "`FILE` with the secret key for the backups",
			Prompt: "Secret key of the bucket"},
	}
}

func checkStore(value string) error {
	_, err := s3url.Parse(value)
	return err
}

// checkResolvable refuses a store with a name if the nodes could not look it up.
func checkResolvable(s clusterdir.Settings, value string) error {
	location, err := s3url.Parse(value)
	if err != nil {
		return err
	}
	endpoint, err := url.Parse(location.Endpoint)
	if err != nil {
		return err
	}
	hasName := checkAddress(endpoint.Hostname()) != nil
	if hasName && LacksDNS(s) {
		return hints.With(errors.New("with static addresses and no DNS server, the nodes would not find the bucket's server"),
			"name one with imagebuild init --"+DNSFlag+", or write an IP address into the bucket's URL")
	}
	return nil
}

func checkRegion(value string) error {
	if !names.IsName(value) {
		return hints.With(fmt.Errorf("%q is not the name of a region", value), "write it as eu-central-1")
	}
	return nil
}

func regionOfURL(s clusterdir.Settings) []string {
	location, _ := s3url.Parse(s.Answer(storeFlag)) // The earlier question reports the error.
	return []string{cmp.Or(location.Region, usualRegion)}
}

// checkRegionOfURL lets other vendors' regions differ, because some of them accept several names.
func checkRegionOfURL(s clusterdir.Settings, region string) error {
	location, _ := s3url.Parse(s.Answer(storeFlag)) // The earlier question reports the error.
	if location.IsAmazon && location.Region != "" && location.Region != region {
		return hints.With(fmt.Errorf("the bucket's URL is in the region %s, and not in %s", location.Region, region),
			"correct the region or the URL")
	}
	return nil
}

func checkStoreCA(path string) error {
	_, err := readStoreCA(path)
	return err
}

// maxStoreCA leaves room for the rest of node.hcl.
const maxStoreCA = node.MaxConfigSize / 2

// readStoreCA returns the lines of the certificates in PEM.
func readStoreCA(path string) ([]string, error) {
	content, err := text.ReadFileUpTo(path, certificates.MaxFile)
	if err != nil {
		return nil, err
	}
	cas, err := certificates.Parse(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	encoded := string(certificates.Encode(cas))
	if len(encoded) > maxStoreCA {
		return nil, hints.With(fmt.Errorf("%s contains %d certificates, which are too large for node.hcl", path, len(cas)),
			"name a file with only the CA of the bucket's server")
	}
	return strings.Split(strings.TrimSpace(encoded), "\n"), nil
}

// store is the sink of an S3 bucket, for the template.
type store struct {
	s3url.Location
	CA []string // lines of PEM
}

// storeOf returns nil if the cluster has no bucket.
func storeOf(s clusterdir.Settings) (*store, error) {
	value := s.Answer(storeFlag)
	if value == "" {
		return nil, nil
	}
	location, err := s3url.Parse(value)
	if err != nil {
		return nil, err
	}
	location.Prefix = cmp.Or(location.Prefix, s.Cluster) + "/"
	location.Region = cmp.Or(s.Answer(regionFlag), location.Region, usualRegion)
	if err := errors.Join(checkResolvable(s, value), checkRegionOfURL(s, location.Region)); err != nil {
		return nil, err
	}
	sink := &store{Location: location}
	if path := s.Answer(storeCAFlag); path != "" {
		sink.CA, err = readStoreCA(path)
	}
	return sink, err
}

// addTo adds the store's keys to a new directory, and says what was assumed.
func (st *store) addTo(d *clusterdir.Draft, s clusterdir.Settings) {
	d.Secrets[clusterdir.StoreAccessKey] = []byte(s.Answer(accessKeyFlag) + "\n")
	d.Secrets[clusterdir.StoreSecretKey] = []byte(s.Answer(secretKeyFlag) + "\n")
	given, _ := s3url.Parse(s.Answer(storeFlag)) // storeOf has parsed it.
	if given.IsAmazon && given.Region == "" {
		d.Advice = append(d.Advice, fmt.Sprintf("Check that the bucket %s is at Amazon S3, in the region %s, because its URL names no region.",
			st.Bucket, st.Region))
	}
}
