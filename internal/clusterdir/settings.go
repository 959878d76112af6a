package clusterdir

import (
	"cmp"
	"net"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

// Question is a setting of init, which takes it from a flag or asks for it. Platforms may share a flag.
type Question struct {
	Flag   string // without dashes
	Usage  string // for the help, with the value's name in backquotes
	Prompt string
	// Default proposes values, and may use the earlier answers. It may be nil.
	Default func(Settings) []string
	// Applies reports whether the earlier answers make the question meaningful. Nil means always.
	Applies func(Settings) bool
	// Clean returns the usual spelling of a value before it is checked, and a wrong value as it is. It may be nil.
	Clean func(value string) string
	// Check examines one value. It may be nil.
	Check func(value string) error
	// Fits compares a valid value with the earlier answers, which include the earlier values of this question. It may be nil.
	Fits func(s Settings, value string) error
	// Enough reports whether a terminal need not ask for a further value. It may be nil.
	Enough   func(s Settings, values []string) bool
	Optional bool
	Repeated bool
	// Secret means that the flag names a file with the value, and that a terminal does not show it. The answer is the
	// value itself.
	Secret bool
}

// AnswerError is a mistake that another answer to one question would correct. A terminal offers to ask that question again.
type AnswerError struct {
	Flag string
	Err  error
}

func (e AnswerError) Error() string { return "--" + e.Flag + ": " + e.Err.Error() }

func (e AnswerError) Unwrap() error { return e.Err }

// Settings are what init knows when it writes a directory. Nothing stores them, because people edit the files.
type Settings struct {
	Cluster  string // the cluster's name, a DNS label
	Hostname string // under which clients reach the cluster
	Server   string // "vault" or "openbao"
	Nodes    int
	Holders  keyshares.Roster
	UI       bool // whether the server offers its web interface
	// Logs is nil if init sets up no shipping.
	Logs *LogReceiver
	// Adopted is the node.hcl that adopt has written for an existing cluster, which then gets no bootstrap. It may be nil.
	Adopted []byte
	// Parameters are those of the image that an existing cluster requires.
	Parameters map[string]string
	// Credentials are those that Adopted refers to, as NAME=FILE with a name in the directory.
	Credentials []string
	// Answers are the values of the questions, by flag.
	Answers map[string][]string
}

// Answer returns the value of a question that is not repeated, or "".
func (s Settings) Answer(flag string) string {
	if len(s.Answers[flag]) == 0 {
		return ""
	}
	return s.Answers[flag][0]
}

// LeaseLimit returns the maximum TTL of mounts that are not tuned, for the comments in new files.
func (s Settings) LeaseLimit() string { return cmp.Or(s.Parameters["max_lease_ttl"], "24h") }

// LogsCA contains the private CA of the log receiver.
const LogsCA = KeysDir + "/logs-ca.pem"

// LogReceiver is the server to which the nodes send their journal.
type LogReceiver struct {
	Host, Port string
	// HasPrivateCA means that the directory contains [LogsCA].
	HasPrivateCA bool
}

// Address returns the host with the port.
func (l LogReceiver) Address() string { return net.JoinHostPort(l.Host, l.Port) }

// CA returns the reference to the CAs of the receiver's certificate, given the one by which nodes get [LogsCA].
func (l LogReceiver) CA(private string) string {
	if l.HasPrivateCA {
		return private
	}
	return "file:/etc/ssl/certs/ca-certificates.crt"
}

// Draft is a platform's part of a new directory. Names are relative to it, with forward slashes.
type Draft struct {
	Files map[string][]byte
	// Secrets are stored encrypted. Their names are in [KeysDir] and end with ".age".
	Secrets map[string][]byte
	Ignored []string // further lines of .gitignore
	// NodeNames are the domains and networks that the certificates of nodes may name.
	NodeNames []string
	// Discovery is the part of a Prometheus scrape job that finds the agents, in YAML without indentation.
	Discovery string
	Image     ImageDraft
	// Advice says in complete sentences what a person must do before up.
	Advice []string
}

// ImageDraft is what a platform requires of the Packer template.
type ImageDraft struct {
	Platform string // of the profile: "vm", "cloud" or "metal"
	Formats  []string
	// The protections that the platform supports.
	SecureBoot, EncryptedData, TwoSlots, SignedSeeds bool
	Parameters                                       map[string]string
	// Source and Build are further HCL for the blocks of these names.
	Source, Build string
	// Given is the manifest of an image that is already baked. The directory then has no template.
	Given []byte
}
