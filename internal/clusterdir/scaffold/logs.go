package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

const (
	receiverFlag   = "log-receiver"
	receiverCAFlag = "log-receiver-ca"

	// usualLogPort is that of systemd-journal-remote, and the default of the parameter log_port.
	usualLogPort  = "19532"
	journalUpload = "journal-upload"
	logsGuide     = "imagebuild help logs"
)

func logQuestions() []clusterdir.Question {
	return []clusterdir.Question{
		{Flag: receiverFlag, Optional: true, Check: checkReceiver, Fits: fitsResolvers,
			Applies: func(s clusterdir.Settings) bool { return !adoptsShipping(s) },
			Usage:   "`HOST`, HOST:PORT or https URL of the systemd-journal-remote that also gets the logs, such as your SIEM's",
			Prompt:  "Server with systemd-journal-remote that also gets the logs (none: the audit log goes where the backups go)"},
		{Flag: receiverCAFlag, Optional: true, Check: checkCertificates,
			Applies: func(s clusterdir.Settings) bool { return s.Answer(receiverFlag) != "" },
			Usage:   "`FILE` with the CA of the log receiver, if that is a private CA",
			Prompt:  "File with the CA of the log receiver (none: it has a public CA)"},
	}
}

// adoptsShipping reports whether the node.hcl for an existing cluster names a receiver.
func adoptsShipping(s clusterdir.Settings) bool {
	return s.Parameters[baseline.LogShipping] == journalUpload
}

// parseReceiver also takes the line of journal-upload.conf, and assumes the same port as that program. Its errors do not
// repeat the value, which may contain a password.
func parseReceiver(value string) (clusterdir.LogReceiver, error) {
	const protocol = "the nodes speak the protocol of systemd-journal-remote over TLS, and " + logsGuide + " sets up a receiver"
	refuse := func(problem, hint string) (clusterdir.LogReceiver, error) {
		return clusterdir.LogReceiver{}, hints.With(errors.New(problem), hint)
	}
	value = strings.TrimPrefix(value, "URL=")
	if address, err := netip.ParseAddr(value); err == nil && address.Is6() {
		value = "[" + value + "]"
	}
	if !strings.Contains(value, "://") {
		value = "https://" + value
	}
	u, err := url.Parse(value)
	if err != nil || u.Hostname() == "" {
		return refuse("this is neither a host nor a URL", "write it as logs.example.net or https://logs.example.net:"+usualLogPort)
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), usualLogPort), 10, 16)
	path := strings.TrimSuffix(strings.TrimSuffix(u.Path, "/"), "/upload")
	switch {
	case u.User != nil:
		return refuse("the URL contains credentials", "leave them out, because each node logs in with its certificate")
	case u.Scheme != "https":
		return refuse("the URL does not begin with https", protocol)
	case err != nil || port == 0:
		return refuse("the port is not a number from 1 to 65535", "leave it out for "+usualLogPort)
	case port == 514 || port == 6514:
		return refuse("this is a port of syslog", protocol)
	case path != "" || u.RawQuery != "":
		return refuse("the URL has a path or a query, but the nodes always send to /upload", "name a server that takes the logs there")
	}
	host, err := inventory.ParseHost(machines.CleanHost(u.Hostname()))
	if err != nil {
		return clusterdir.LogReceiver{}, err
	}
	if address, err := netip.ParseAddr(host); host == "localhost" || err == nil && !address.IsGlobalUnicast() {
		return refuse("the nodes cannot reach another machine at "+host, "write the receiver's name, or its address in your network")
	}
	return clusterdir.LogReceiver{Host: host, Port: fmt.Sprint(port)}, nil
}

func checkReceiver(value string) error {
	_, err := parseReceiver(value)
	return err
}

func fitsResolvers(s clusterdir.Settings, value string) error {
	receiver, err := parseReceiver(value)
	if err != nil {
		return err
	}
	_, err = netip.ParseAddr(receiver.Host)
	if hasName := err != nil; hasName && machines.LacksDNS(s) {
		return hints.With(errors.New("with static addresses and no DNS server, the nodes would not find the log receiver"),
			"name one with imagebuild init --"+machines.DNSFlag+", or write the receiver's IP address")
	}
	return nil
}

// readReceiver enters the answers into the settings, and adds the receiver's CA to the files.
func (d *draft) readReceiver() error {
	value := d.settings.Answer(receiverFlag)
	if value == "" {
		return nil
	}
	receiver, err := parseReceiver(value)
	if err != nil {
		return clusterdir.AnswerError{Flag: receiverFlag, Err: err}
	}
	if path := d.settings.Answer(receiverCAFlag); path != "" {
		cas, _, err := pki.ReadCertificates(path)
		if err != nil {
			return clusterdir.AnswerError{Flag: receiverCAFlag, Err: err}
		}
		d.files[clusterdir.LogsCA] = certificates.Encode(cas)
		receiver.HasPrivateCA = true
	}
	d.settings.Logs = &receiver
	return nil
}

// addShipping completes the platform's draft.
func (d *draft) addShipping() {
	receiver := d.settings.Logs
	if receiver == nil {
		return
	}
	parameters := map[string]string{}
	maps.Copy(parameters, d.platform.Image.Parameters)
	parameters[baseline.LogShipping] = journalUpload
	if receiver.Port != usualLogPort {
		parameters["log_port"] = receiver.Port
	}
	d.platform.Image.Parameters = parameters
	d.platform.Advice = append(d.platform.Advice, fmt.Sprintf("Have the log receiver at %s accept client certificates of the CA in %s. See %s.",
		receiver.Address(), clusterdir.ClusterCA, logsGuide))
}
