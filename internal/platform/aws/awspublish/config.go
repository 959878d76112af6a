package awspublish

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/ebs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/strongroom/strongroom/internal/platform/aws/awslogin"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

// Config has the AWS settings of a template.
type Config struct {
	Region          string
	InstanceType    string   // empty: whoever starts the instance says
	InstanceProfile string   // name or ARN; empty: none
	SecurityGroups  []string // empty: no launch template, since its nodes would use the VPC's default group
	KMSKey          string   // ARN; empty: the account's default key
	VolumeSize      int32    // GiB; 0: the image's
	Dedicated       bool     // tenancy
	Parameter       string   // of SSM; empty: none
	UEFIData        string   // base64 blob of the UEFI variable store; empty: none
}

var (
	regionName    = regexp.MustCompile(`^[a-z]{2,4}(-[a-z]+)+-\d{1,2}$`) // of any partition, such as eusc-de-east-1
	templateName  = regexp.MustCompile(`^[a-zA-Z0-9().\-/_]{3,128}$`)
	groupID       = regexp.MustCompile(`^sg-[0-9a-f]{8,17}$`)
	parameterName = regexp.MustCompile(`^[a-zA-Z0-9_./-]+$`)
	reservedName  = regexp.MustCompile(`(?i)^/?(aws|ssm)`)
	// Of a tag that the metadata service shows.
	tagKey = regexp.MustCompile(`^[A-Za-z0-9+\-=.,_:@]{1,128}$`)
)

// maxUserData is EC2's limit, before base64.
const maxUserData = 16 << 10

// Check reports everything that is wrong, each with the attribute that it is about. It looks at nothing outside. The name is empty
// while it is not known.
func (c Config) Check(name string, tags map[string]string) error {
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if !regionName.MatchString(c.Region) {
		wrong("aws.region: invalid region %q, want one like \"eu-central-1\"", c.Region)
	}
	if name != "" && !templateName.MatchString(name) {
		wrong("template_name: invalid launch template name %q, want 3 to 128 letters, digits, and ( ) . - / _", name)
	}
	for _, g := range c.SecurityGroups {
		if !groupID.MatchString(g) {
			wrong("aws.security_group_ids: invalid id %q, want one like \"sg-0123456789abcdef0\"", g)
		}
	}
	if c.KMSKey != "" && !(strings.HasPrefix(c.KMSKey, "arn:") && strings.Contains(c.KMSKey, ":key/")) {
		wrong("aws.kms_key_id: %q is not the ARN of a key, and the EBS direct APIs do not accept ids or aliases", c.KMSKey)
	}
	if c.VolumeSize < 0 {
		wrong("aws.volume_size: invalid size of %d GiB", c.VolumeSize)
	}
	if c.Parameter != "" && (!parameterName.MatchString(c.Parameter) || len(c.Parameter) > 1011) {
		wrong("aws.ssm_parameter: invalid parameter name %q, want one like \"/strongroom/vault/ami\"", c.Parameter)
	}
	if reservedName.MatchString(c.Parameter) {
		wrong("aws.ssm_parameter: invalid parameter name %q: it must not begin with aws or ssm", c.Parameter)
	}
	for key, value := range tags {
		if !tagKey.MatchString(key) || strings.HasPrefix(key, "aws:") || slices.Contains([]string{".", "..", "_index"}, key) || len(value) > 256 {
			wrong("tags: invalid tag %q: with instance metadata, a key may have letters, digits, and + - = . , _ : @, must not begin with aws: or be . or .. or _index, and the value may have at most 256 characters", key)
		}
	}
	return errors.Join(errs...)
}

// Clients are the SDK clients for a region.
type Clients struct {
	EC2 *ec2.Client
	EBS *ebs.Client
	SSM *ssm.Client
	// Poll is the polling interval for snapshots, images and parameters; 0 for the default.
	Poll time.Duration
}

// describer implements the interfaces of the SDK's waiters and paginators. Passing the client itself would link all 700 methods of EC2 into the program, because the linker keeps
// every method of types in interfaces if the program uses reflection.
type describer struct {
	snapshots func(context.Context, *ec2.DescribeSnapshotsInput, ...func(*ec2.Options)) (*ec2.DescribeSnapshotsOutput, error)
	images    func(context.Context, *ec2.DescribeImagesInput, ...func(*ec2.Options)) (*ec2.DescribeImagesOutput, error)
}

func (l describer) DescribeSnapshots(ctx context.Context, in *ec2.DescribeSnapshotsInput, options ...func(*ec2.Options)) (*ec2.DescribeSnapshotsOutput, error) {
	return l.snapshots(ctx, in, options...)
}

func (l describer) DescribeImages(ctx context.Context, in *ec2.DescribeImagesInput, options ...func(*ec2.Options)) (*ec2.DescribeImagesOutput, error) {
	return l.images(ctx, in, options...)
}

// Connect uses the SDK's default credential chain.
func Connect(ctx context.Context, region string) (Clients, error) {
	c, err := awslogin.Load(ctx, region, config.WithRetryer(retryer))
	if err != nil {
		return Clients{}, fmt.Errorf("cannot load the AWS configuration: %w", err)
	}
	return NewClients(c), nil
}

// NewClients returns the clients for a configuration.
func NewClients(c aws.Config) Clients {
	return Clients{
		EC2: ec2.NewFromConfig(c), SSM: ssm.NewFromConfig(c),
		EBS: ebs.NewFromConfig(c, func(o *ebs.Options) { o.Retryer = snapshotRetryer{o.Retryer} }),
	}
}

// Recording returns clients for a dry run, which record calls instead of sending them. They simulate an account without existing resources, and return placeholders
// such as ${RegisterImage.ImageId} for ids that AWS generates.
func Recording(region string, calls *publish.Calls) Clients {
	return NewClients(aws.Config{
		Region: region, Credentials: aws.AnonymousCredentials{}, APIOptions: recordInto(calls),
	})
}
