package host

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

// API queries the server of this machine with the agent's token. It is made once and used for all runs of the
// checks, and is safe for concurrent use. A nil API has no token.
type API struct {
	token   Token
	client  *vault.Client
	sparing bool
	refused func()
	now     func() time.Time

	unchanged func(asked time.Time) bool

	answers answers
	search  rootSearch
	leases  leaseReading
}

// Token is a secret that is revealed only where it is sent.
type Token interface{ Reveal() []byte }

// APIOptions are the address and the credentials of the server.
type APIOptions struct {
	Address     string // "https://127.0.0.1:8200"
	Authorities *x509.CertPool
	ServerName  string            // expected in the certificate, since none names loopback
	Pinned      *x509.Certificate // instead of Authorities and ServerName: the server's own certificate
	Token       Token
	NetworkOf   int // the process in whose network namespace Address is; 0: this one
	// Sparing is for the agent, which runs the checks every few seconds on every node. Each request with a token adds
	// some kilobytes to the audit log, so answers are reused, and only the active node searches for root tokens.
	Sparing bool
	Refused func()           // called when the server has refused the token; may be nil
	Now     func() time.Time // nil: time.Now
	// Unchanged reports whether nothing has happened in the cluster since a time, so that an answer of then holds. It may be nil.
	Unchanged func(asked time.Time) bool
}

// apiTimeout bounds a request.
const apiTimeout = 5 * time.Second

// NewAPI returns a client. It sends no request before a check does.
func NewAPI(o APIOptions) *API {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Unchanged == nil {
		o.Unchanged = func(time.Time) bool { return false }
	}
	var dial func(context.Context, string, string) (net.Conn, error)
	if o.NetworkOf != 0 {
		dial = func(ctx context.Context, _, address string) (net.Conn, error) {
			return dialInNetworkOf(ctx, o.NetworkOf, address)
		}
	}
	return &API{
		token: o.Token, sparing: o.Sparing, refused: o.Refused, now: o.Now, unchanged: o.Unchanged,
		client: vault.New(vault.Options{Address: o.Address, CAs: o.Authorities, ServerName: o.ServerName, Pinned: o.Pinned, Timeout: apiTimeout,
			AnyDateOnLoopback: true, Dial: dial}),
	}
}

// HasToken reports whether there is a token at all.
func (a *API) HasToken() bool { return a != nil && a.token != nil && len(a.secret()) > 0 }

func (a *API) secret() []byte { return bytes.TrimSpace(a.token.Reveal()) }

// Unsealed returns ErrSealed while the server is sealed or not initialized.
func (a *API) Unsealed(ctx context.Context) error {
	status, err := a.client.SealStatus(ctx)
	if err != nil {
		return err
	}
	if !status.Initialized || status.Sealed {
		return ErrSealed
	}
	return nil
}

// leadership is the server's place in its cluster. Reading it needs no token and is not audited.
type leadership struct {
	HA    bool   `json:"ha_enabled"`
	Self  bool   `json:"is_self"`
	Since string `json:"active_time"`
	Index uint64 `json:"raft_committed_index"` // 0: the storage is not Raft
}

func (l leadership) standby() bool { return l.HA && !l.Self }

func (a *API) leadership(ctx context.Context) (leadership, error) {
	var l leadership
	err := a.client.Read(ctx, "sys/leader", nil, &l)
	return l, err
}

// auditOptions are the options of an audit device that controls check; others may contain addresses.
var auditOptions = []string{"file_path", "mode", "log_raw", "hmac_accessor", "prefix", "filter", "exclude", "fallback"}

// auditDevices reads those of the root namespace: both servers have none elsewhere.
func (a *API) auditDevices(ctx context.Context) ([]AuditDevice, error) {
	var out struct {
		Data map[string]struct {
			Type    string            `json:"type"`
			Options map[string]string `json:"options"`
		} `json:"data"`
	}
	if err := a.client.Read(ctx, "sys/audit", a.secret(), &out); err != nil {
		return nil, err
	}
	devices := []AuditDevice{}
	for _, path := range slices.Sorted(maps.Keys(out.Data)) {
		d := AuditDevice{Path: path, Type: out.Data[path].Type, Options: map[string]string{}}
		for _, name := range auditOptions {
			if value, ok := out.Data[path].Options[name]; ok {
				d.Options[name] = value
			}
		}
		switch options := out.Data[path].Options; d.Type {
		case "file":
			if _, set := options["file_path"]; !set && options["path"] != "" { // the option's old name
				d.Options["file_path"] = options["path"]
			}
		case "socket":
			d.Receiver = receiver(cmp.Or(options["socket_type"], "tcp"), options["address"])
		case "http":
			d.Receiver = receiver("http", options["uri"])
		}
		devices = append(devices, d)
	}
	return devices, nil
}

// receiver returns the value of [AuditDevice.Receiver].
func receiver(network, address string) string {
	name, _, _ := net.SplitHostPort(address)
	if strings.HasPrefix(network, "unix") || name == "localhost" || net.ParseIP(name).IsLoopback() {
		return network + " " + address
	}
	return fmt.Sprintf("%s receiver %.4x", network, sha256.Sum256([]byte(address)))
}

// authMethods reads those of all namespaces.
func (a *API) authMethods(ctx context.Context) ([]AuthMethod, error) {
	namespaces, err := a.namespaces(ctx)
	if err != nil {
		return nil, err
	}
	methods := []AuthMethod{}
	for _, namespace := range namespaces {
		var out struct {
			Data map[string]struct {
				Type   string `json:"type"`
				Config struct {
					Lockout *struct {
						Disabled bool  `json:"user_lockout_disable"`
						Attempts int64 `json:"user_lockout_threshold"`
						Seconds  int64 `json:"user_lockout_duration"`
						Reset    int64 `json:"user_lockout_counter_reset_duration"`
					} `json:"user_lockout_config"`
				} `json:"config"`
			} `json:"data"`
		}
		if err := a.read(ctx, namespace, "sys/auth", &out); err != nil {
			return nil, err
		}
		for _, path := range slices.Sorted(maps.Keys(out.Data)) {
			m := AuthMethod{Path: namespace + path, Type: out.Data[path].Type}
			if l := out.Data[path].Config.Lockout; l != nil {
				m.Lockout = &Lockout{Disabled: l.Disabled, Attempts: l.Attempts, Seconds: l.Seconds, ResetSeconds: l.Reset}
			}
			methods = append(methods, m)
		}
	}
	return methods, nil
}

func (a *API) autopilot(ctx context.Context) (Autopilot, error) {
	var config struct {
		Data struct {
			Cleanup       bool        `json:"cleanup_dead_servers"`
			MinQuorum     json.Number `json:"min_quorum"`
			DeadServer    string      `json:"dead_server_last_contact_threshold"`
			LastContact   string      `json:"last_contact_threshold"`
			Stabilization string      `json:"server_stabilization_time"`
			TrailingLogs  json.Number `json:"max_trailing_logs"`
		} `json:"data"`
	}
	if err := a.client.Read(ctx, "sys/storage/raft/autopilot/configuration", a.secret(), &config); err != nil {
		return Autopilot{}, err
	}
	state, err := a.client.AutopilotState(ctx, a.secret())
	if err != nil {
		return Autopilot{}, err
	}
	out := Autopilot{CleanupDeadServers: config.Data.Cleanup, Healthy: state.Healthy, Voters: len(state.Voters), FailureTolerance: state.FailureTolerance, Unhealthy: []string{}}
	for id, s := range state.Servers {
		if !s.Healthy {
			out.Unhealthy = append(out.Unhealthy, id)
		}
	}
	slices.Sort(out.Unhealthy)
	for _, n := range []struct {
		name string
		text json.Number
		to   *int
	}{
		{"min_quorum", config.Data.MinQuorum, &out.MinQuorum},
		{"max_trailing_logs", config.Data.TrailingLogs, &out.MaxTrailingLogs},
	} {
		v, err := strconv.Atoi(n.text.String())
		if err != nil {
			return Autopilot{}, fmt.Errorf("autopilot: %s: %q is not a number", n.name, n.text)
		}
		*n.to = v
	}
	for _, d := range []struct {
		name, text string
		to         *float64
	}{
		{"dead_server_last_contact_threshold", config.Data.DeadServer, &out.DeadServerSeconds},
		{"last_contact_threshold", config.Data.LastContact, &out.LastContactSeconds},
		{"server_stabilization_time", config.Data.Stabilization, &out.StabilizationSeconds},
	} {
		v, err := time.ParseDuration(d.text)
		if err != nil {
			return Autopilot{}, fmt.Errorf("autopilot: %s: %w", d.name, err)
		}
		*d.to = v.Seconds()
	}
	return out, nil
}
