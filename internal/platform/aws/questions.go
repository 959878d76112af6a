package aws

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
)

const (
	regionCode = `[a-z]+(?:-[a-z]+)+-\d+`
	// arnStart precedes the service in an ARN of any partition.
	arnStart = `arn:aws[a-z-]*:`
)

func questions() []scalinggroup.Question {
	subnets := scalinggroup.Ask(scalinggroup.SubnetFlag, "Private subnets in three zones", readSubnet)
	subnets.Repeated = true
	return []scalinggroup.Question{
		scalinggroup.Ask(scalinggroup.AccountFlag, "Id of the AWS account", readAccount),
		scalinggroup.Ask(scalinggroup.RegionFlag, "Region", readRegion),
		subnets,
		scalinggroup.Ask(scalinggroup.DNSZoneFlag, "Id of the Route 53 zone (none: you create the record)", readZone),
		scalinggroup.AskClients(),
	}
}

func readAccount(_ clusterdir.Settings, value string) (string, error) {
	const hint = `"aws sts get-caller-identity" prints the id, such as 123456789012`
	id := scalinggroup.Find(value, `(\d[\d -]*)`, arnStart+`[\w-]+:[\w-]*:(\d+):.*`, `https://(\d+)\.signin\.aws\.amazon\.com.*`)
	id = strings.NewReplacer("-", "", " ", "").Replace(id)
	switch {
	case id == "":
		return "", hints.With(fmt.Errorf("%q does not contain the id of an account, which is a number", value), hint)
	case len(id) != 12:
		return "", hints.With(fmt.Errorf("%s has %d digits, and the id of an account has 12, including leading zeros", id, len(id)), hint)
	}
	return id, nil
}

// readRegion also takes a line of the console's menu, such as "Europe (Frankfurt) eu-central-1".
func readRegion(_ clusterdir.Settings, value string) (string, error) {
	lower := strings.ToLower(value)
	if region := scalinggroup.Find(lower, `(?:.*[ (])?(`+regionCode+`)(?:[ )].*)?`); region != "" {
		return region, nil
	}
	if region := scalinggroup.Find(lower, `(`+regionCode+`)[a-z]`); region != "" {
		return "", hints.With(fmt.Errorf("%q is an availability zone", value), "write its region, "+region)
	}
	return "", hints.With(fmt.Errorf("%q is not the code of a region", value), "write it as eu-central-1")
}

// readSubnet finds the id in an ARN, in a link, or beside the subnet's name. The account of an ARN is not compared, because
// accounts can share subnets.
func readSubnet(earlier clusterdir.Settings, value string) (string, error) {
	const hint = `"aws ec2 describe-subnets" lists the ids, such as subnet-0123456789abcdef0`
	words := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" \t\n,;|/=&()[]\"", r) })
	ids := slices.DeleteFunc(words, func(word string) bool { return !scalinggroup.Is(`subnet-[0-9a-f]+`, word) })
	if slices.ContainsFunc(ids, hasRealLength) { // The name beside an id may be subnet-a.
		ids = slices.DeleteFunc(ids, func(id string) bool { return !hasRealLength(id) })
	}
	switch {
	case len(ids) > 1:
		return "", fmt.Errorf("%q names %d subnets, but a flag or an answer takes one", value, len(ids))
	case len(ids) == 0 && strings.HasPrefix(value, "vpc-"):
		return "", hints.With(fmt.Errorf("%q is a VPC, and not one of its subnets", value), hint)
	case len(ids) == 0:
		return "", hints.With(fmt.Errorf("%q does not contain the id of a subnet", value), hint)
	}
	region := scalinggroup.Find(value, arnStart+`ec2:([\w-]+):.*`, `https://.*[?&]region=([\w-]+).*`)
	return ids[0], scalinggroup.SameAs(scalinggroup.RegionFlag, earlier.Answer(scalinggroup.RegionFlag), "region", region)
}

func hasRealLength(id string) bool { return scalinggroup.Is(`subnet-(.{8}|.{17})`, id) }

func readZone(_ clusterdir.Settings, value string) (string, error) {
	const hint = `"aws route53 list-hosted-zones" lists the ids, such as Z0123456789ABC`
	const id = `([A-Z0-9]+)`
	found := scalinggroup.Find(value, id, `(?:/|`+arnStart+`route53:::)?hostedzone/`+id, `https://.*#ListRecordSets/`+id)
	switch {
	case found != "":
		return found, nil
	case scalinggroup.Is(`[\w-]+(\.[\w-]+)+\.?`, value):
		return "", hints.With(fmt.Errorf("%q is a domain, which several hosted zones can have", value), hint)
	}
	return "", hints.With(fmt.Errorf("%q is not the id of a hosted zone", value), hint)
}

func checkCluster(name string) error {
	if prefix := scalinggroup.Find(name, `(internal-|sg-).*`); prefix != "" {
		return fmt.Errorf("%q must not begin with %q, which AWS reserves", name, prefix)
	}
	checkForm := scalinggroup.Matches(`[a-z0-9-]{3,32}`, "have 3 to 32 lower-case letters, digits and dashes")
	return checkForm(name)
}
