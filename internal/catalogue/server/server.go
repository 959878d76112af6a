// Package server contains the names and paths of HashiCorp Vault and OpenBao. They follow each product's packages and documentation. Otherwise the
// catalogue treats both servers the same.
package server

import (
	"fmt"
	"slices"
	"strings"
)

// Product is a supported server.
type Product struct {
	ID        string // "vault", as in a profile
	Name      string // "Vault"
	Long      string // "HashiCorp Vault", for descriptions of the account and the unit
	Unit      string // "vault.service"
	Account   string // its user and group
	Binary    string
	Config    string // its configuration file, written at each boot
	Run       string // runtime directory, with the configuration and TLS files
	Data      string // directory of the integrated storage, a separate partition
	Audit     string // directory of the audit log, a separate partition
	Module    string // the Go module of its program, without a major version
	EnvPrefix string // prefix of its environment variables, "VAULT_"
}

// Products are the supported servers.
var Products = []Product{
	{
		ID: "vault", Name: "Vault", Long: "HashiCorp Vault", Unit: "vault.service", Account: "vault", Binary: "/usr/bin/vault",
		Config: "/run/vault/vault.hcl", Run: "/run/vault", Data: "/var/lib/vault", Audit: "/var/log/vault", EnvPrefix: "VAULT_",
		Module: "github.com/hashicorp/vault",
	},
	{
		ID: "openbao", Name: "OpenBao", Long: "OpenBao", Unit: "openbao.service", Account: "openbao", Binary: "/usr/bin/bao",
		Config: "/run/openbao/openbao.hcl", Run: "/run/openbao", Data: "/var/lib/openbao", Audit: "/var/log/openbao", EnvPrefix: "BAO_",
		Module: "github.com/openbao/openbao",
	},
}

// DatabaseFile is the database in the data directory. OpenBao has kept Vault's name.
const DatabaseFile = "vault.db"

// Database returns the path of the server's database.
func (p Product) Database() string { return p.Data + "/" + DatabaseFile }

// Find returns a product by its ID.
func Find(id string) (Product, error) {
	i := slices.IndexFunc(Products, func(p Product) bool { return p.ID == id })
	if i < 0 {
		return Product{}, fmt.Errorf("server %q is not one of %s", id, strings.Join(IDs(), ", "))
	}
	return Products[i], nil
}

// IDs lists the IDs of the products.
func IDs() []string {
	var ids []string
	for _, p := range Products {
		ids = append(ids, p.ID)
	}
	return ids
}

// Variables returns the variables of the catalogue that depend on the server, such as ${server.unit}.
func (p Product) Variables() map[string]string {
	return map[string]string{
		"server.name": p.Name, "server.long": p.Long, "server.unit": p.Unit, "server.account": p.Account, "server.binary": p.Binary,
		"server.config": p.Config, "server.run": p.Run, "server.data": p.Data, "server.audit": p.Audit, "server.env": p.EnvPrefix,
	}
}

// RecoveryUnit returns the name of the unit that runs the server in recovery mode. It shares the drop-ins of the server's unit,
// and so its sandbox.
func (p Product) RecoveryUnit() string {
	return strings.TrimSuffix(p.Unit, ".service") + "-recovery.service"
}
