package answerfile

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// NodeConfig is the source of a machine's node.hcl. At most one field is set.
type NodeConfig struct {
	Content []byte // which the installer writes to the disk
	URL     string // which the machine reads at each boot
}

// UseNodeConfig checks the path or the URL of node.hcl for a machine with the compiled profile, and sets [Config.NodeConfig]. Call it after setting the URL
// and the CA. It returns notices for the user, also if from is empty and the machine has no other source.
func (c *Config) UseNodeConfig(from string, profile control.Profile) (notices []string, err error) {
	hasCA := profile.Parameters["node_config_ca"] != ""
	if from == "" {
		return c.missingNodeConfig(hasCA), nil
	}
	var downloads []string
	if strings.Contains(from, "://") {
		if err := checkURL(from, "https"); err != nil {
			return nil, err
		}
		c.NodeConfig = NodeConfig{URL: from}
		downloads = []string{from}
	} else {
		content, checked, err := readNodeConfig(from, profile)
		if err != nil {
			return nil, err
		}
		c.NodeConfig = NodeConfig{Content: content}
		for _, notice := range checked.Notices {
			notices = append(notices, notice.Text(from))
		}
		for _, use := range checked.Config.Uses() {
			downloads = append(downloads, string(use.From))
		}
	}
	for _, download := range downloads {
		onlyInstallerTrusts := c.CA != "" && !hasCA && sameHost(download, c.URL)
		if onlyInstallerTrusts {
			return nil, hints.With(fmt.Errorf("the machine would not trust the server of %s, because only the installer gets its CA", download),
				"pass that CA as node_config_ca too (imagebuild metal --node-config-ca)")
		}
	}
	first := slices.IndexFunc(downloads, func(d string) bool { return strings.HasPrefix(d, "https://") })
	if first >= 0 && !hasCA {
		notices = append(notices, hints.Text("the machine trusts only public CAs when it reads "+downloads[first],
			"if that server has a private CA, pass it as node_config_ca (imagebuild metal --node-config-ca)"))
	}
	return notices, nil
}

// missingNodeConfig is no error, because a site's own script can write the file, and a hypervisor can pass a credential.
func (c *Config) missingNodeConfig(hasCA bool) []string {
	getsURLByDHCP := hasCA && c.Network == nil && c.Distribution.Family != distribution.RHEL
	if getsURLByDHCP {
		return nil
	}
	return []string{hints.Text("the machine gets no node.hcl, so its server will not start, and nobody can log in to add the file",
		"set node_config (imagebuild metal --node-config) to the file or its URL, unless your own script writes "+node.ConfigPath)}
}

// readNodeConfig reads the file as the machine will.
func readNodeConfig(path string, profile control.Profile) ([]byte, validate.Result, error) {
	product, err := server.Find(profile.Server)
	if err != nil {
		return nil, validate.Result{}, err
	}
	content, err := text.ReadFileUpTo(path, node.MaxConfigSize)
	if err != nil {
		return nil, validate.Result{}, err
	}
	machine := validate.Image{
		Server: product, Parameters: profile.Parameters, Level: feature.Current, Platform: profile.Platform, Installed: true, Unattended: true,
	}
	checked, err := validate.Check(path, content, machine)
	if err != nil {
		return nil, checked, err
	}
	if !checked.Valid {
		var mistakes []error
		for _, mistake := range checked.Mistakes {
			mistakes = append(mistakes, errors.New(mistake.Text(path)))
		}
		return nil, checked, errors.Join(mistakes...)
	}
	checked.Notices = append(checked.Notices, validate.Omissions(checked.Config, machine)...)
	return content, checked, nil
}

func sameHost(a, b string) bool {
	first, errFirst := url.Parse(a)
	second, errSecond := url.Parse(b)
	return errFirst == nil && errSecond == nil && first.Host == second.Host
}
