package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/operate/fleet"
)

type fleetFlags struct {
	prometheus, httpConfig, job string
	cluster, output             string
	window                      time.Duration
	format                      *string
}

func newFleetCommand() *cobra.Command {
	var f fleetFlags
	c := &cobra.Command{
		Use:   "fleet (--prometheus URL | DIR)",
		Short: "Write the auditor's report of a cluster, or one page about many nodes",

		SuggestFor: []string{"node report"},
		Long: `fleet writes one HTML page, which loads nothing from the network, runs no script, and can be printed. --format json
writes the same facts for a program.

With DIR, the directory of a cluster, the page is the report for auditors. It rates each item of the hardening guide as
verified, partly verified, failed, or in need of your evidence, from the current reports of all nodes. The role reader is enough.

The other two forms show the failures of many nodes, their drift over time, and the images that each cluster runs.

With --prometheus, the command queries a Prometheus server that scrapes the agents, as "imagebuild help monitoring" describes. It
asks for the current state of the nodes and for the failures within --window.

With FOLDER, it reads every report (*.json) below the folder. Reports come from "hostcheck verify --format json" and
from /report on a node's telemetry port. Each subdirectory is a cluster. A node's newest report is its current state,
and its older reports are its history. A report that cannot be read appears on the page as a problem. Files that are not
reports are listed on standard error.

The exit status is 0 whatever the state of the nodes is.`,
		Example: `  imagebuild fleet prod --output fleet.html
  imagebuild fleet --prometheus https://prometheus.example.net:9090 --output fleet.html
  imagebuild fleet --prometheus https://prometheus.example.net:9090 --http-config prometheus-client.yml \
      --cluster prod-eu1 --window 168h --output fleet.html
  imagebuild fleet --output fleet.html reports/`,
		RunE: func(c *cobra.Command, args []string) error {
			found, err := f.gather(c, args)
			if err != nil {
				return err
			}
			if skipped := found.NotReports(); skipped != "" {
				c.PrintErrln("imagebuild: " + skipped)
			}
			if found.Audit != nil {
				for _, notice := range found.Audit.Notices() {
					c.PrintErrln("warning: " + page.Printable(notice))
				}
			}
			if f.cluster != "" {
				found.Filter(f.cluster)
				if len(found.Nodes) == 0 {
					return fmt.Errorf("no node reports the cluster %q", f.cluster)
				}
			}
			write := fleet.WriteHTML
			if *f.format == commandline.JSON {
				write = fleet.WriteJSON
			}
			return writeTo(c, f.output, func(w io.Writer) error { return write(w, found) })
		},
	}
	c.Flags().StringVar(&f.prometheus, "prometheus", "", "`URL` of a Prometheus that scrapes the agents")
	c.Flags().StringVar(&f.httpConfig, "http-config", "", "`FILE` with credentials and TLS settings, in the format of promtool's --http.config.file")
	c.Flags().StringVar(&f.job, "job", "strongroom", "`NAME` of the job that scrapes the agents")
	c.Flags().DurationVar(&f.window, "window", 24*time.Hour, "how far back to query Prometheus for failures")
	c.Flags().StringVar(&f.cluster, "cluster", "", "show only the nodes of the cluster `NAME`")
	outputFlag(c, &f.output)
	f.format = formatFlag(c, []string{"html", commandline.JSON})
	checkFlags(c, f.check)
	return onCluster(c, clusterUse{arguments: "[FOLDER | --prometheus URL]", fallback: func(args []string) fallback {
		if len(args) > 0 || c.Flags().Changed("prometheus") {
			return toFiles
		}
		return noFallback
	}})
}

// check reports all errors of the command line at once.
func (f *fleetFlags) check(c *cobra.Command, args []string) error {
	if dir := clusterOf(c).dir; dir != "" {
		args = append([]string{string(dir)}, args...)
	}
	var mistakes []error
	switch {
	case f.prometheus == "" && len(args) == 0:
		mistakes = append(mistakes, errors.New("set --prometheus URL, or name a directory of reports"))
	case f.prometheus != "" && len(args) > 0:
		mistakes = append(mistakes, fmt.Errorf("--prometheus and the directory %q are mutually exclusive", args[0]))
	case len(args) > 1:
		mistakes = append(mistakes, fmt.Errorf("want one directory, got %d", len(args)))
	}
	if f.prometheus == "" {
		for _, name := range []string{"http-config", "job", "window"} {
			if c.Flags().Changed(name) {
				mistakes = append(mistakes, fmt.Errorf("--%s requires --prometheus", name))
			}
		}
	}
	if f.window < time.Minute {
		mistakes = append(mistakes, fmt.Errorf("--window: %s is less than a minute", f.window))
	}
	return errors.Join(mistakes...)
}

func (f *fleetFlags) gather(c *cobra.Command, args []string) (*fleet.Fleet, error) {
	catalogue, err := hardening.Load()
	if err != nil {
		return nil, err
	}
	known := map[string]fleet.Control{}
	for _, h := range catalogue.Headings() {
		known[h.ID] = fleet.Control{ID: h.ID, Title: strings.ReplaceAll(h.Title, "${server.name}", "the server"), Severity: h.Severity}
	}
	if clusterOf(c).dir != "" {
		return askAgents(c, catalogue.Guide, known)
	}
	if f.prometheus == "" {
		return fleet.FromFolder(args[0], known)
	}
	var transport http.RoundTripper
	if f.httpConfig != "" {
		if transport, err = httpTransport(f.httpConfig); err != nil {
			return nil, fmt.Errorf("--http-config: %w", err)
		}
	}
	return fleet.Prometheus{URL: f.prometheus, Job: f.job, Window: f.window, Client: transport}.Query(c.Context(), time.Now(), known)
}

func askAgents(c *cobra.Command, guide control.Guide, known map[string]fleet.Control) (*fleet.Fleet, error) {
	cluster := clusterOf(c)
	image, err := bake.Expected(cluster.dir)
	if err != nil {
		return nil, err
	}
	v, err := cluster.observe()
	if err != nil {
		return nil, err
	}
	server, err := cluster.access.Server(v)
	if err != nil {
		return nil, err
	}
	wanted := cluster.run.Provider.Cluster()
	found := fleet.Cluster{Name: wanted.Name, Size: wanted.Size}
	for _, n := range v.Nodes {
		agent := fleet.Agent{Name: n.Name, Address: net.JoinHostPort(n.Host(), image.Parameters["agent_port"]), Serves: n.Serves(), Foreign: n.IsForeign()}
		if n.Answers() {
			agent.State = n.Status.Server.StateInWords()
			agent.Clock = n.Status.Time
		}
		found.Agents = append(found.Agents, agent)
	}
	return fleet.FromAgents(c.Context(), server.Transport, found, guide, known)
}
