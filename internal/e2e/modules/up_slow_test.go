//go:build slow

package modules_test

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
	"github.com/strongroom/strongroom/internal/testkit/workstation"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func TestMain(m *testing.M) { workstation.Main(m) }

// addNAT gives the subnets the route that the check of the account requires.
func (a *account) addNAT() {
	ctx := a.t.Context()
	nat := must.Get(a.ec2.CreateNatGateway(ctx, &ec2.CreateNatGatewayInput{SubnetId: &a.subnets[0]})).NatGateway
	table := must.Get(a.ec2.CreateRouteTable(ctx, &ec2.CreateRouteTableInput{VpcId: a.vpc})).RouteTable.RouteTableId
	must.Get(a.ec2.CreateRoute(ctx, &ec2.CreateRouteInput{
		RouteTableId: table, DestinationCidrBlock: aws.String("0.0.0.0/0"), NatGatewayId: nat.NatGatewayId,
	}))
	for _, subnet := range a.subnets {
		must.Get(a.ec2.AssociateRouteTable(ctx, &ec2.AssociateRouteTableInput{RouteTableId: table, SubnetId: &subnet}))
	}
}

// expectKeyOnlyInItsSecret searches the computers, and everything that was ever written to a bucket.
func (a *account) expectKeyOnlyInItsSecret(computers ...workstation.Computer) {
	ctx := a.t.Context()
	store := secretsmanager.NewFromConfig(a.sdk)
	arn := must.Get(store.ListSecrets(ctx, nil)).SecretList[0].ARN
	_, key, _ := strings.Cut(*must.Get(store.GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: arn})).SecretString, "KEY-----\n")
	part := strings.Fields(key)[1]
	for _, c := range computers {
		c.Expect(1, hints.Quote("grep", "-rlF", "-e", part, "."))
	}
	for _, bucket := range must.Get(a.s3.ListBuckets(ctx, nil)).Buckets {
		for _, v := range must.Get(a.s3.ListObjectVersions(ctx, &s3.ListObjectVersionsInput{Bucket: bucket.Name})).Versions {
			object := must.Get(a.s3.GetObject(ctx, &s3.GetObjectInput{Bucket: bucket.Name, Key: v.Key, VersionId: v.VersionId}))
			if strings.Contains(string(must.Get(io.ReadAll(object.Body))), part) {
				a.t.Errorf("%s contains the key", *v.Key)
			}
			object.Body.Close()
		}
	}
}

// moto runs no machines, so each complete run ends where it would first speak to a node.
func TestInitAndUpInMoto(t *testing.T) {
	servertest.Binary(t, servertest.Vault)
	tooltest.Path(t, "awscli")
	a := newAccount(t, terraform.Terraform)
	if a == nil {
		return
	}
	const up, unreached = "imagebuild up vault-prod --yes --timeout 1s", "this computer reaches none of them"
	first := workstation.New(t, world.Programs(t, "hostcheck", "imagebuild"), a.EnvForCaller())
	first.Init("--holder bob=" + bob + " --threshold 2 --account 999999999999 --network 10.1.0.0/16 --subnet " + strings.Join(a.subnets, " --subnet "))

	// Mistakes are reported before anything is made.
	first.Expect(1, "AWS_ACCESS_KEY_ID= "+up, "aws sso login")
	first.Expect(1, up, "are for the account 123456789012")
	first.Edit("main.tf", "999999999999", "123456789012")
	first.Edit("main.tf", `"6h"`, `"6"`)
	first.Expect(1, up, "route to the APIs", "no route to the nodes' subnet", "backup.every", "![1/")
	first.Edit("main.tf", `"6"`, `"6h"`)
	a.addNAT()
	first.Expect(0, "ip address add 10.8.0.9/8 dev lo")
	first.Expect(2, "imagebuild up vault-prod --dry-run", "creates 3 machines", "warning: not checked")
	if buckets := must.Get(a.s3.ListBuckets(t.Context(), nil)).Buckets; len(buckets) > 0 {
		t.Fatalf("the bucket %s exists already", *buckets[0].Name)
	}

	// A second computer is refused while the first applies, and continues after its interruption.
	first.Expect(0, `echo 'resource "time_sleep" "long" { create_duration = "1h" }' > vault-prod/long.tf`)
	running := proctest.Start(t, first.Command("exec "+up))
	for _, progress := range []string{"terraform apply", "time_sleep.permissions: Creation complete", "node: Creation complete"} {
		running.AwaitOutput(t, progress)
	}
	second := first.Clone()
	second.Expect(1, up, "state lock", "!Publish", "!Bake")
	running.Stop(os.Interrupt)
	t.Log(running.Log.String())
	earlier := a.machines()
	first.Expect(0, "rm vault-prod/long.tf")
	second.Expect(1, "rm vault-prod/long.tf vault-prod/cloud.state; "+up, "Apply complete", unreached, "!Publish", "!Bake")
	machines := a.expectMachines(3, earlier)
	first.Expect(1, up, unreached, "!$ terraform")

	var notes struct {
		NodeConfig string `json:"node_config"`
	}
	must.NoError(t, json.Unmarshal(must.Get(os.ReadFile(first.Path(scalinggroup.RecordObject))), &notes))
	checkProtections(t, notes.NodeConfig)
	a.expectKeyOnlyInItsSecret(first, second)

	first.Edit("main.tf", "node_count = 3", "node_count = 5")
	first.Expect(1, up, "from 3 to 5", "0 added, 1 changed, 0 destroyed", unreached)
	machines = a.expectMachines(5, machines)
	second.Expect(1, up, "nothing shows that the cluster can lose", "!$ terraform")
	first.Edit("main.tf", "disk_size  *= 50", `bucket_name = "another"`)
	first.Expect(1, up, "prevent_destroy", "!terraform apply")
	a.expectMachines(5, machines)
	if images := must.Get(a.ec2.DescribeImages(t.Context(), &ec2.DescribeImagesInput{Owners: []string{"self"}})).Images; len(images) != 3 {
		t.Errorf("the account has %d images, want its own two and ours", len(images))
	}
	first.Edit("main.tf", `bucket_name = "another"`, "disk_size = 50")
	a.tearDown(first, second)
}

// tearDown destroys the cluster on a computer that has not applied last, and then has the other delete what was kept.
func (a *account) tearDown(first, second workstation.Computer) {
	ctx := a.t.Context()
	const destroy, bucket = "imagebuild destroy vault-prod", "vault-prod-123456789012"
	secrets := secretsmanager.NewFromConfig(a.sdk)
	must.Get(secrets.CreateSecret(ctx, &secretsmanager.CreateSecretInput{Name: aws.String("vault-prod/alice"), SecretString: aws.String("share")}))
	a.putBackup(bucket)
	ownImages := func() int {
		return len(must.Get(a.ec2.DescribeImages(ctx, &ec2.DescribeImagesInput{Owners: []string{"self"}})).Images)
	}

	second.Expect(1, "rm -r vault-prod/out; "+destroy+" --yes --cluster vault-prod", "no last backup can be taken", "--no-backup")
	running := proctest.Start(a.t, second.Command("exec "+destroy+" --no-backup --yes --cluster vault-prod"))
	running.AwaitOutput(a.t, "Refreshing state") // The guard is gone. moto destroys the rest too fast for an interruption.
	running.Stop(os.Interrupt)
	a.t.Log(running.Log.String())
	second.Expect(0, destroy+" --no-backup --yes --cluster vault-prod", "13 destroyed", "may still cost money",
		"The seal's key: arn:aws:kms:", "The bucket of the backups: arn:aws:s3:::"+bucket, "vault-prod/alice", "The published images: ami-")
	a.expectMachines(0, nil)
	must.Get(a.s3.HeadObject(ctx, &s3.HeadObjectInput{Bucket: aws.String(bucket), Key: aws.String(backupName)}))
	second.Expect(0, `cd vault-prod; terraform state list > ../left; ! grep -v 'data\.\|aws_kms_key\|aws_s3_' ../left`)
	second.Expect(3, "imagebuild status vault-prod", "was destroyed by alice")
	first.Expect(1, "imagebuild up vault-prod --yes", "was destroyed", "!terraform apply")

	// moto refuses to change the Object Lock configuration of a bucket with objects, which S3 allows.
	first.Expect(0, "cd vault-prod; terraform state rm module.vault.aws_s3_bucket_object_lock_configuration.backup")
	// The store's client does not reach moto.
	first.Expect(1, destroy+" --delete-backups --yes --cluster vault-prod", "its audit log cannot be copied")
	first.Expect(0, destroy+" --delete-backups --no-backup --yes --cluster vault-prod", "after 30 days", "The bucket of Terraform's state", "!The seal's key:")
	buckets := must.Get(a.s3.ListBuckets(ctx, nil)).Buckets
	left := must.Get(secrets.ListSecrets(ctx, nil)).SecretList
	if len(buckets) != 1 || len(left) > 0 || ownImages() != 2 {
		a.t.Errorf("%d buckets, %d secrets and %d images are left", len(buckets), len(left), ownImages())
	}
}
