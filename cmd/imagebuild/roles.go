package main

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/vault"
)

func newRolesCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "roles",
		Short: "Create the login roles and policies of a cluster, and change their CA",
		Long: `roles maintains the roles of the cert auth method with which the agents, the backups and the administrators log in.
It touches only roles that grant one of Strongroom's policies.

You can interrupt a command and run it again. The commands connect with Vault's environment variables, such as
VAULT_ADDR, VAULT_TOKEN and VAULT_CACERT. An administrator's token is enough for a plan, and a change needs a root token.
With the directory of a cluster, they log you in as an administrator, unless you pass --with-token.
See "imagebuild help login-roles".`,
		Example: `  imagebuild roles list
  imagebuild roles trust new-ca.pem
  imagebuild roles distrust old-ca.pem`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newRolesListCommand(), newRolesInstallCommand(), newRolesTrustCommand(), newRolesDistrustCommand())
	return c
}

// rolesFlags are common to the commands of the group.
type rolesFlags struct {
	mount  string
	format *string
}

func (f *rolesFlags) register(c *cobra.Command) {
	c.Flags().StringVar(&f.mount, "mount", "cert", "`PATH` of the cert auth method, as in the auth block of node.hcl")
	f.format = formatFlag(c, textOrJSON)
	rootTokenFlag(c)
	_, arguments, _ := strings.Cut(c.Use, " ")
	onCluster(c, clusterUse{arguments: arguments, fallback: always(toVariables)})
}

func (f *rolesFlags) connect(c *cobra.Command) (*vaultclient.Cluster, error) {
	const hint = "name the cluster's directory, or set VAULT_ADDR to the cluster, and VAULT_TOKEN to a token: see imagebuild help login-roles"
	server, err := clusterOf(c).server(clusterdir.AdminLogin, vaultclient.Needs{Hint: hint})
	if err != nil {
		return nil, err
	}
	f.mount = clusterOf(c).authMount()
	return server.Cluster()
}

func (f *rolesFlags) registerChange(c *cobra.Command, what string) {
	f.register(c)
	commandline.Changes(c, commandline.Change{What: what})
}

// errNoChanges spares the question if a plan is empty.
var errNoChanges = errors.New("there is nothing to change")

// carryOut makes a plan, and applies it if that is confirmed.
func (f *rolesFlags) carryOut(c *cobra.Command, makePlan func(*vaultclient.Cluster) (roles.Plan, error)) error {
	cluster, err := f.connect(c)
	if err != nil {
		return err
	}
	out := c.OutOrStdout()
	if *f.format == commandline.JSON {
		out = io.Discard
	}
	var plan roles.Plan
	err = commandline.Confirm(c, func() (commandline.Plan, error) {
		plan, err = makePlan(cluster)
		if err == nil && len(plan.Changes) == 0 {
			err = errNoChanges
		}
		return commandline.Plan{Text: rolesText(plan), Document: rolesDocument(plan, false), Record: out, Recheck: true}, err
	})
	applied := true
	switch {
	case errors.Is(err, errNoChanges):
		applied = commandline.Agreed(c)
		fmt.Fprintln(out, rolesText(plan)+"There is nothing to change.")
	case err != nil:
		return err
	default:
		err := plan.Apply(c.Context(), cluster.API)
		usesAdminLogin := clusterOf(c).dir != "" && !usesOwnToken(c)
		if usesAdminLogin && vault.StatusCode(err) == http.StatusForbidden {
			return hints.With(err, "put the root token into VAULT_TOKEN, and pass --with-token")
		}
		if err != nil {
			return err
		}
		fmt.Fprintln(out, "The changes were made.")
	}
	if *f.format != commandline.JSON {
		return nil
	}
	return commandline.WriteJSON(c.OutOrStdout(), rolesDocument(plan, applied))
}

func rolesText(plan roles.Plan) string {
	var b strings.Builder
	for _, change := range plan.Changes {
		fmt.Fprintln(&b, page.Printable(change.Object+": "+change.Action))
	}
	for _, note := range plan.Notes {
		fmt.Fprintln(&b, page.Printable(note))
	}
	return b.String()
}

func rolesDocument(plan roles.Plan, applied bool) any {
	plan.Changes = append([]roles.Change{}, plan.Changes...)
	plan.Notes = append([]string{}, plan.Notes...)
	return struct {
		Schema  string `json:"schema"`
		Applied bool   `json:"applied"`
		roles.Plan
	}{"strongroom.roles-plan/v1", applied, plan}
}

func readCertificateFile(file string) ([]*x509.Certificate, error) {
	content, err := text.ReadFile(file)
	if err != nil {
		return nil, err
	}
	all, err := certificates.Parse(content)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return all, nil
}

func oneCAFile(c *cobra.Command, args []string) error {
	if len(args) != 1 {
		return &usageError{c.CommandPath(), fmt.Errorf("want one file with CA certificates, got %d", len(args))}
	}
	return nil
}

func newRolesListCommand() *cobra.Command {
	var f rolesFlags
	c := &cobra.Command{
		Use:   "list",
		Short: "Show the roles, and the CAs that each of them trusts",
		Long: `list prints one line for each CA of each role that grants a policy of Strongroom. It shows a CA with its name, the
beginning of its SHA-256 fingerprint, and the day on which it expires.`,
		Example: `  imagebuild roles list`,
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			cluster, err := f.connect(c)
			if err != nil {
				return err
			}
			all, err := roles.Read(c.Context(), cluster.API, f.mount)
			if err != nil {
				return err
			}
			if *f.format == commandline.JSON {
				return commandline.WriteJSON(c.OutOrStdout(), all)
			}
			table := tabwriter.NewWriter(c.OutOrStdout(), 0, 0, 2, ' ', 0)
			fmt.Fprintln(table, "ROLE\tPOLICIES\tNAMES\tCA\tEXPIRES")
			list := func(words []string) string { return page.Printable(strings.Join(words, ",")) }
			for _, r := range all.Ours {
				if len(r.Names) == 0 {
					r.Names = []string{"*"}
				}
				for _, ca := range r.CAs {
					fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", page.Printable(r.Name), list(r.Policies), list(r.Names),
						roles.Describe(ca), ca.NotAfter.UTC().Format(time.DateOnly))
				}
			}
			return table.Flush()
		},
	}
	f.register(c)
	return c
}

func newRolesTrustCommand() *cobra.Command {
	var f rolesFlags
	var names []string
	c := &cobra.Command{
		Use:   "trust FILE",
		Short: "Add a CA to the roles, before any certificate of that CA is used",
		Long: `trust adds the CA certificates in FILE to the roles of the nodes, and to every role that shares a CA with them. A
role with a CA of its own is changed only if you name it with --role. The roles keep their other CAs and all their other
settings. "imagebuild help new-ca" describes the whole change of a CA.`,
		Example: `  imagebuild roles trust new-ca.pem
  imagebuild roles trust new-people-ca.pem --role admins --role break-glass`,
		Args: oneCAFile,
		RunE: func(c *cobra.Command, args []string) error {
			cas, err := readCertificateFile(args[0])
			if err != nil {
				return err
			}
			return f.carryOut(c, func(cluster *vaultclient.Cluster) (roles.Plan, error) {
				all, err := roles.Read(c.Context(), cluster.API, f.mount)
				if err != nil {
					return roles.Plan{}, err
				}
				return all.Trust(cas, names, time.Now())
			})
		},
	}
	f.registerChange(c, "the cluster's login roles: adds a CA to them")
	c.Flags().StringArrayVar(&names, "role", nil, "change only the role `NAME`; repeat the flag for more")
	return c
}

func newRolesDistrustCommand() *cobra.Command {
	var f rolesFlags
	var names, keep, skip []string
	var agentPort uint16
	c := &cobra.Command{
		Use:   "distrust FILE",
		Short: "Remove a CA from the roles, when no member uses it any more",
		Long: `distrust removes the CA certificates in FILE from the roles. It first connects to every member to see its certificate.
It refuses if a member would lose its login or does not respond, and if a role would be left without a valid CA.

The cluster does not know the certificates of people. Name those that must keep their login with --keep. The
certificate in VAULT_CLIENT_CERT is always checked.`,
		Example: `  imagebuild roles distrust old-ca.pem --keep me.pem`,
		Args:    oneCAFile,
		RunE: func(c *cobra.Command, args []string) error {
			cas, err := readCertificateFile(args[0])
			if err != nil {
				return err
			}
			var kept []roles.Subject
			for _, file := range keep {
				chain, _, err := pki.ReadCertificates(file)
				if err != nil {
					return fmt.Errorf("--keep: %w", err)
				}
				kept = append(kept, roles.Subject{Name: file, Chain: chain})
			}
			return f.carryOut(c, func(cluster *vaultclient.Cluster) (roles.Plan, error) {
				all, err := roles.Read(c.Context(), cluster.API, f.mount)
				if err != nil {
					return roles.Plan{}, err
				}
				var members []roles.Subject
				if all.AffectsMembers(cas, names) {
					if members, err = cluster.Members(c.Context(), int(agentPort), skip); err != nil {
						return roles.Plan{}, err
					}
				}
				return all.Distrust(cas, names, slices.Concat(members, kept, cluster.Own()), time.Now())
			})
		},
	}
	f.registerChange(c, "the cluster's login roles: removes a CA from them")
	c.Flags().StringArrayVar(&names, "role", nil, "change only the role `NAME`; repeat the flag for more")
	c.Flags().StringArrayVar(&keep, "keep", nil, "refuse if the certificate in `FILE` would lose a login; repeat the flag for more")
	c.Flags().StringArrayVar(&skip, "skip-member", nil, "do not check the member with this `ID`; repeat the flag for more")
	c.Flags().Uint16Var(&agentPort, "agent-port", 9810, "`PORT` of the agents")
	return c
}

func newRolesInstallCommand() *cobra.Command {
	var f rolesFlags
	var request roles.Request
	var caFile, peopleCAFile string
	var wanted []roles.Wanted
	c := &cobra.Command{
		Use:   "install",
		Short: "Create or update the policies, the roles and the engine that the nodes need",
		Long: `install gives a cluster what the bootstrap creates: the policies strongroom-*, the secrets engine strongroom/ with the
lock for removals, and the cert auth method with its roles. Use it for a cluster that Strongroom did not bootstrap.

Each of the flags --nodes, --admins, --break-glass and --rollout creates a role for certificates with that DNS name. To
a role that exists, install only adds the CA and the name. Without these flags, it updates the policies of an earlier
release. It replaces a policy strongroom-* that you have edited. It does not enable audit devices.

With --issuer, it also prepares the cluster to issue the certificates of its nodes.
See "imagebuild help renew-certificates".`,
		Example: `  imagebuild roles install
  imagebuild roles install --ca ca.pem --nodes '*.nodes.example.net' \
      --admins '*.admins.example.net' --break-glass '*.keyholders.example.net'`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			for i, w := range wanted {
				cas, err := readCertificateFile(w.CA)
				if err != nil {
					return err
				}
				wanted[i].CA = string(certificates.Encode(cas))
			}
			return f.carryOut(c, func(cluster *vaultclient.Cluster) (roles.Plan, error) {
				return roles.Install(c.Context(), cluster.API, roles.Setup{Mount: f.mount, Roles: wanted, Issuer: request.Issuer})
			})
		},
	}
	checkFlags(c, func(c *cobra.Command, _ []string) (err error) {
		if dir := clusterOf(c).dir; dir != "" && request.HasNames() {
			caFile = cmp.Or(caFile, dir.Path(clusterdir.ClusterCA))
		}
		wanted, err = request.Roles(caFile, peopleCAFile)
		return err
	})
	f.registerChange(c, "the cluster: writes Strongroom's policies, login roles and secrets engine")
	c.Flags().StringVar(&caFile, "ca", "", "`FILE` with the CA certificates of the cluster")
	c.Flags().StringVar(&peopleCAFile, "people-ca", "", "`FILE` with the CA certificates for people (default that of --ca)")
	c.Flags().StringArrayVar(&request.Nodes, "nodes", nil, "DNS `NAME` in the certificates of the nodes; may contain a *")
	c.Flags().StringArrayVar(&request.Admins, "admins", nil, "DNS `NAME` in the certificates of administrators")
	c.Flags().StringArrayVar(&request.BreakGlass, "break-glass", nil, "DNS `NAME` in the certificates of key holders")
	c.Flags().StringArrayVar(&request.Rollout, "rollout", nil, "DNS `NAME` in the certificate that runs rollouts")
	c.Flags().BoolVar(&request.Issuer, "issuer", false, "add the PKI engine and the roles with which the nodes renew their certificates")
	c.Flags().StringVar(&request.AgentRole, "agent-role", roles.AgentRole, "`NAME` of the role in the auth block of node.hcl")
	c.Flags().StringVar(&request.SnapshotRole, "snapshot-role", roles.SnapshotRole, "`NAME` of the role in the snapshot block")
	return c
}
