package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// ProxyFile is optional, and contains the URL of a proxy through which workstations reach the nodes.
const ProxyFile = "proxy-to-nodes.txt"

// Proxy returns the URL in [ProxyFile], or "" if the nodes are reached directly.
func (d Directory) Proxy() (string, error) {
	path := d.Path(ProxyFile)
	content, err := text.ReadFileUpTo(path, 4<<10)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	decoded, err := text.UTF8(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	value := strings.TrimSpace(string(decoded))
	if value == "" {
		return "", nil
	}
	if strings.Contains(value, "@") {
		return "", hints.With(fmt.Errorf("%s contains credentials, which everybody with the directory could read", path),
			"remove them; each person sets the URL with their own: imagebuild node context set NAME --proxy URL")
	}
	if _, err := nodeclient.ParseProxy(value); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return value, nil
}
