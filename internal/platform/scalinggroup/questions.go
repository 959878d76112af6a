package scalinggroup

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
)

// The flags of init that several clouds have. The templates name them too.
const (
	AccountFlag = "account"
	RegionFlag  = "region"
	SubnetFlag  = "subnet"
	DNSZoneFlag = "dns-zone"
	networkFlag = "network"
)

var usages = map[string]string{
	AccountFlag: "`ID` of the AWS account, the Google Cloud project or the Azure subscription",
	RegionFlag:  "`REGION` of the cloud",
	SubnetFlag:  "`SUBNET` of the nodes: an id for each zone on AWS, a name or a path on Google Cloud, and an id or GROUP/NETWORK/SUBNET on Azure",
	DNSZoneFlag: "`ZONE` of the cloud's DNS in which to create the cluster's name: its name on Google Cloud, and otherwise its id",
}

// Question is a question of one cloud. Without a reader, the template gets the answer as it is.
type Question struct {
	clusterdir.Question
	Read Reader
}

// Reader takes a value in any form in which the cloud's console and programs print it, and returns the form for the template.
// It gets the earlier answers in that form too, and compares the value only with those that are present.
type Reader func(earlier clusterdir.Settings, value string) (string, error)

// Ask returns the question for one of the shared flags.
func Ask(flag, prompt string, read Reader) Question {
	return Question{clusterdir.Question{Flag: flag, Usage: usages[flag], Prompt: prompt, Optional: flag == DNSZoneFlag}, read}
}

// read returns some answers in the form for the template. It drops the quotes with which JSON and Terraform print a value.
func (q Question) read(earlier clusterdir.Settings, answers ...string) ([]string, error) {
	if q.Read == nil {
		return answers, nil
	}
	var values []string
	for _, answer := range answers {
		value, err := q.Read(earlier, strings.Trim(answer, "\"' \t\r\n"))
		if err != nil {
			return nil, err
		}
		if slices.Contains(values, value) {
			return nil, hints.With(fmt.Errorf("%s is named more than once", value), "name another one in its place, or leave it out")
		}
		values = append(values, value)
	}
	return values, nil
}

// after returns the question as init asks it after some others.
func (q Question) after(earlier []Question) clusterdir.Question {
	asked := q.Question
	if q.Read == nil {
		return asked
	}
	asked.Check = func(value string) error {
		_, err := q.read(clusterdir.Settings{}, value)
		return err
	}
	asked.Fits = func(s clusterdir.Settings, value string) error {
		s, err := readAnswers(earlier, s)
		if err != nil {
			return err
		}
		_, err = q.read(s, append(slices.Clone(s.Answers[q.Flag]), value)...)
		return err
	}
	return asked
}

// readAnswers returns a copy of the settings in which the answers to some questions have the form for the template.
func readAnswers(questions []Question, s clusterdir.Settings) (clusterdir.Settings, error) {
	given := s.Answers
	s.Answers = map[string][]string{}
	maps.Copy(s.Answers, given)
	for _, q := range questions {
		values, err := q.read(s, given[q.Flag]...)
		if err != nil {
			return s, clusterdir.AnswerError{Flag: q.Flag, Err: err}
		}
		s.Answers[q.Flag] = values
	}
	return s, nil
}

// Matches returns a check whose error says what a value must do.
func Matches(pattern, must string) func(string) error {
	return func(value string) error {
		if !Is(pattern, value) {
			return fmt.Errorf("%q must %s", value, must)
		}
		return nil
	}
}

// AskClients returns the question for the module's variable clients.
func AskClients() Question { return Question{Question: askNetworks(machines.ClientsFlag)} }

// askNetworks returns a question of the other platforms, without the proposal that they derive from fixed addresses.
func askNetworks(flag string) clusterdir.Question {
	all := machines.Questions()
	q := all[slices.IndexFunc(all, func(q clusterdir.Question) bool { return q.Flag == flag })]
	q.Default = nil
	check := q.Check
	q.Check = func(value string) error {
		if err := check(value); err != nil {
			return err
		}
		if strings.Contains(value, ":") {
			return fmt.Errorf("%q must be an IPv4 network, because the nodes are reached at IPv4 addresses", value)
		}
		return nil
	}
	return q
}

// Questions implements [clusterdir.Platform].
func (c Cloud) Questions() []clusterdir.Question {
	network := clusterdir.Question{
		Flag: networkFlag, Repeated: true, Check: checkNetwork,
		Usage:  "`NETWORK` that contains the nodes' subnets; their certificates can name only its addresses",
		Prompt: "Network that contains the nodes' subnets, such as 10.1.0.0/16",
	}
	var own []clusterdir.Question
	for i, q := range c.OwnQuestions {
		own = append(own, q.after(c.OwnQuestions[:i]))
	}
	return append(own, network, askNetworks(machines.OperatorsFlag))
}

func checkNetwork(value string) error {
	prefix, err := netip.ParsePrefix(value)
	switch {
	case err != nil || !prefix.Addr().Is4():
		return fmt.Errorf("%q must be an IPv4 network, such as 10.1.0.0/16", value)
	case prefix.Bits() == 0:
		return hints.With(fmt.Errorf("%q would let the nodes' certificates name every address", value), "name the range of the cloud's network")
	case prefix != prefix.Masked():
		return hints.With(fmt.Errorf("%q is not the beginning of a network", value), "write "+prefix.Masked().String())
	}
	return nil
}
