package node

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// Server is the server block, which contains settings in the server's own spelling. The server's parser reads it, and
// the table of the package settings says what it may contain.
type Server struct {
	// Settings are passed on to the server. They are within the bounds of the image.
	Settings *settings.Block
	// Notices are warnings about settings that are allowed, in the form of errors.
	Notices hclfile.Errors
}

// Top returns the top level of the settings; nil without a server block.
func (s *Server) Top() *settings.Block {
	if s == nil {
		return nil
	}
	return s.Settings
}

// inServerBlock is the hint for a setting of the server at the top level of node.hcl.
func inServerBlock(name string) string {
	if !settings.IsTopLevel(name) {
		return ""
	}
	return "it is a setting of the server, and belongs in the block server { … }"
}

// check reads the block, which belongs to c.
func (s *Server) check(file *hclfile.Block, c *Config, against settings.Image) {
	at := file.Block("server")
	if s == nil || !at.Valid() {
		return
	}
	items, err := config.Items(append(bytes.Repeat([]byte("\n"), at.Start().Start.Line-1), at.Text()...))
	if err != nil {
		line := at.Start().Start.Line
		problem := hints.Line(err)
		if l, ok := errors.AsType[*text.LineError](err); ok {
			line, problem = l.Line, l.Problem
		}
		at.Fail(at.Line(line), "the block has the syntax of the server's own configuration", "server: %s", problem)
		return
	}
	against.Own = map[string]string{"cluster_name": c.Cluster.Name, "api_addr": c.APIAddr, "cluster_addr": c.ClusterAddr}
	var problems []settings.Problem
	s.Settings, problems = against.Read(items)
	for _, p := range problems {
		at.Fail(at.Line(p.Line), p.Hint, "server: %s", p.Text)
	}
	for _, n := range against.Notices(s.Settings) {
		s.Notices = append(s.Notices, hclfile.Error{File: at.Start().Filename, Line: n.Line, Column: 1, Problem: "server: " + n.Text, Hint: n.Hint})
	}
	s.Settings.Walk(func(in *settings.Block, v *settings.Value) { checkServerReference(at, in, v) })
	s.merge(file, c)
}

func checkServerReference(at *hclfile.Block, in *settings.Block, v *settings.Value) {
	if !v.Reference {
		return
	}
	format := referenceTo(CredentialNames)
	if v.Secret {
		format = secretIn(CredentialNames)
	}
	reference, err := format(v.Name, v.Text())
	if err != nil {
		problem, hint := hints.Line(err), hints.Of(err)
		if v.Key == "tls_client_ca_file" && in.Text("tls_require_and_verify_client_cert") != "true" {
			hint = "remove it; the server ignores it without tls_require_and_verify_client_cert"
		}
		at.Fail(at.Line(v.Line), hint, "server: %s", problem)
	}
	v.Texts = []string{reference}
}

// merge reconciles the settings that node.hcl also has a key of its own for. Either may be used, or both if they
// agree.
func (s *Server) merge(file *hclfile.Block, c *Config) {
	top := s.Settings
	agree := func(block, key, value string, setting *settings.Value) {
		if own := file.Block(block); own.Valid() && own.Has(key) && setting != nil && setting.Text() != value {
			file.Fail(file.Line(setting.Line), "remove one of them", "server: %s contradicts %s.%s at line %d",
				setting.Name, block, key, own.Key(key).Start.Line)
		}
	}
	if v := top.Block(settings.Raft).Get("performance_multiplier"); v != nil {
		agree("raft", "performance_multiplier", strconv.Itoa(c.Raft.PerformanceMultiplier), v)
		c.Raft.PerformanceMultiplier, _ = strconv.Atoi(v.Text())
	}
	if v := top.Get("disable_standby_reads"); v != nil {
		agree("raft", "standby_reads", fmt.Sprint(!c.Raft.StandbyReads), v)
		c.Raft.StandbyReads = v.Text() == "false"
	}
	// The telemetry block is for the agent's metrics too, which the server block leaves alone.
	for key, value := range map[string]string{
		"statsd_address": c.Telemetry.StatsDAddress, "dogstatsd_addr": c.Telemetry.DogStatsDAddr,
		"metrics_prefix": c.Telemetry.MetricsPrefix, "dogstatsd_tags": strings.Join(c.Telemetry.DogStatsDTags, ","),
	} {
		agree("telemetry", key, value, top.Block("telemetry").Get(key))
	}
}
