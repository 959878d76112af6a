package host

import (
	"context"
	"errors"
	"path"
	"strings"
)

// Answers that the server's API gives to the agent's token. None of them holds a secret: no token, no
// accessor, no option of an audit device but those that are judged.
type (
	// AuditDevice is one enabled audit device.
	AuditDevice struct {
		Path string `json:"path"` // "file/"
		Type string `json:"type"` // "file", "syslog", "socket"
		// Options are those of file_path, mode, log_raw, hmac_accessor, prefix, filter, exclude and fallback that are set.
		Options map[string]string `json:"options"`
		// Receiver is where a device of type socket or http sends its records. One on this host is given as
		// "unix /run/audit.sock" or "tcp 127.0.0.1:9090", any other only as a digest of its address.
		Receiver string `json:"receiver,omitempty"`
		// Unused means that this server is active and has not opened the device. UseError says why that is not known.
		Unused   bool   `json:"unused,omitempty"`
		UseError string `json:"use_error,omitempty"`
	}

	// Tokens is what is known of all living tokens.
	Tokens struct {
		Count int      `json:"count"` // without batch tokens, which the server keeps no list of
		Roots []string `json:"roots"` // display names of those with the policy root, sorted; one for each, after its namespace
	}

	// AuthMethod is one enabled auth method.
	AuthMethod struct {
		Path    string   `json:"path"`              // "userpass/"; "team/userpass/" in the namespace team
		Type    string   `json:"type"`              // "userpass"
		Lockout *Lockout `json:"lockout,omitempty"` // nil: not tuned, so the server's configuration holds
	}

	// Lockout is how a method has been tuned to lock out who guesses.
	Lockout struct {
		Disabled bool  `json:"disabled"`
		Attempts int64 `json:"attempts"` // 0: not tuned
		Seconds  int64 `json:"seconds"`  // locked for so long; 0: not tuned
		// ResetSeconds is the time after which failed attempts are forgotten; 0: not tuned.
		ResetSeconds int64 `json:"reset_seconds,omitempty"`
	}

	// Autopilot is the configuration and the state of the cluster's autopilot.
	Autopilot struct {
		CleanupDeadServers   bool     `json:"cleanup_dead_servers"`
		MinQuorum            int      `json:"min_quorum"`
		DeadServerSeconds    float64  `json:"dead_server_seconds"`   // dead_server_last_contact_threshold
		LastContactSeconds   float64  `json:"last_contact_seconds"`  // last_contact_threshold
		StabilizationSeconds float64  `json:"stabilization_seconds"` // server_stabilization_time
		MaxTrailingLogs      int      `json:"max_trailing_logs"`
		Healthy              bool     `json:"healthy"`
		Unhealthy            []string `json:"unhealthy"` // ids of servers that are not, sorted
		FailureTolerance     int      `json:"failure_tolerance"`
		Voters               int      `json:"voters"`
	}
)

// Discards reports whether the device is configured to throw its records away.
func (d AuditDevice) Discards() bool {
	file := strings.TrimSpace(d.Options["file_path"])
	return d.Type == "file" && (strings.EqualFold(file, "discard") || path.Clean(file) == "/dev/null")
}

// Reasons why a fact of the API is not available yet, or not on this node. None of them is a failure.
var (
	ErrNoToken   = errors.New("no agent token is configured")
	ErrSealed    = errors.New("the server is not unsealed")
	ErrStandby   = errors.New("this node is a standby, and the active node searches for root tokens")
	ErrLoading   = errors.New("the server has just become active, and may still be loading its tokens")
	ErrSearching = errors.New("the search for root tokens is still running")
)

// AuditDevices answers ErrNotRunning.
func (NotRunning) AuditDevices(context.Context) ([]AuditDevice, error) { return nil, ErrNotRunning }

// Tokens answers ErrNotRunning.
func (NotRunning) Tokens(context.Context) (Tokens, error) { return Tokens{}, ErrNotRunning }

// AuthMethods answers ErrNotRunning.
func (NotRunning) AuthMethods(context.Context) ([]AuthMethod, error) { return nil, ErrNotRunning }

// Autopilot answers ErrNotRunning.
func (NotRunning) Autopilot(context.Context) (Autopilot, error) { return Autopilot{}, ErrNotRunning }
