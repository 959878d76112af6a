package stores

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// The credentials with which the nodes sign their requests to an S3 store.
const (
	accessCredential = "strongroom.snapshot.access"
	SecretCredential = "strongroom.snapshot.secret"
)

// The variables from which a workstation takes them.
const (
	accessVariable = "AWS_ACCESS_KEY_ID"
	secretVariable = "AWS_SECRET_ACCESS_KEY"
)

// probeTime limits the request that decides between two keys.
const probeTime = 10 * time.Second

// User has the credentials that the directory provides. It has those of the environment if there are none, or if only those
// open the stores. A run as a stranger never gets the environment's.
func User(ctx context.Context, r *clusterdir.Run) (snapshot.User, error) {
	variables, err := ownVariables(ctx, r)
	environment := byName(os.Environ())
	hasKey := environment[accessVariable] != "" && environment[secretVariable] != ""
	isSameKey := environment[accessVariable] == variables[accessVariable] && environment[secretVariable] == variables[secretVariable]
	switch {
	case r.AsStranger:
	case err == nil && len(variables) == 0, err != nil && hasKey:
		return userWith(r, environment)
	case hasKey && !isSameKey && !canList(ctx, r, variables) && canList(ctx, r, environment):
		r.SayOnce("warning: using the keys of your environment, because the object store refuses those of " + string(r.Dir))
		return userWith(r, environment)
	}
	if err != nil {
		return snapshot.User{}, err
	}
	return userWith(r, variables)
}

// ownVariables returns the store's keys in the directory, and the user's login at a cloud.
func ownVariables(ctx context.Context, r *clusterdir.Run) (map[string]string, error) {
	variables, err := storeKeys(r)
	provider, inCloud := r.Provider.(CloudProvider)
	if err != nil || !inCloud {
		return variables, err
	}
	login, err := provider.Credentials(ctx, r)
	maps.Copy(variables, byName(login))
	return variables, err
}

func userWith(r *clusterdir.Run, variables map[string]string) (snapshot.User, error) {
	ca, err := text.ReadFile(r.Dir.Path(clusterdir.ClusterCA))
	return snapshot.User{CAs: slices.Concat(ca, r.StoreCAs), Getenv: func(name string) string { return variables[name] }}, err
}

// canList leaves each error to the request that the caller is about to make.
func canList(ctx context.Context, r *clusterdir.Run, variables map[string]string) bool {
	blocks, noBlocks := Blocks(ctx, r)
	user, noUser := userWith(r, variables)
	if errors.Join(noBlocks, noUser) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	for _, block := range blocks {
		store, err := user.Open(block)
		if err == nil {
			_, err = failFast{store, r.StoreTimeouts()}.List(ctx)
		}
		if err != nil {
			return false
		}
	}
	return true
}

// KeyFiles returns the paths of the files with the id and the secret of the nodes' key for an S3 store. They need not exist.
func KeyFiles(r *clusterdir.Run) (access, secret string) {
	access = cmp.Or(pathOf(r, accessCredential), r.Dir.Path(clusterdir.StoreAccessKey))
	secret = cmp.Or(pathOf(r, SecretCredential), r.Dir.Path(clusterdir.StoreSecretKey))
	return access, secret
}

// ReplaceKeyCommands returns the commands that put another key for an S3 store into the directory, and onto the nodes.
func ReplaceKeyCommands(r *clusterdir.Run) []string {
	access, secret := KeyFiles(r)
	recipient := r.Dir.Path(clusterdir.KeysDir + "/" + keyfile.RecipientFile)
	return []string{
		hints.Quote("age", "-a", "-R", recipient, "-o", access),
		hints.Quote("age", "-a", "-R", recipient, "-o", secret),
		r.Dir.Command("up"),
	}
}

// storeKeys returns the nodes' keys for an S3 store, or none unless the directory contains both.
func storeKeys(r *clusterdir.Run) (map[string]string, error) {
	variables := map[string]string{}
	access, secret := KeyFiles(r)
	_, noAccess := os.Stat(access)
	_, noSecret := os.Stat(secret)
	if noAccess != nil || noSecret != nil {
		return variables, nil
	}
	for name, path := range map[string]string{accessVariable: access, secretVariable: secret} {
		value, err := readFile(r, path)
		if err != nil {
			return nil, err
		}
		variables[name] = strings.TrimSpace(string(value))
	}
	return variables, nil
}

// Credential returns the value that the inventory gives to a credential, or nil.
func Credential(r *clusterdir.Run, name string) ([]byte, error) {
	path := pathOf(r, name)
	if path == "" {
		return nil, nil
	}
	return readFile(r, path)
}

// readFile also reads a file that is not encrypted, such as a certificate.
func readFile(r *clusterdir.Run, path string) ([]byte, error) {
	name := clusterdir.KeysDir + "/" + filepath.Base(path)
	if path == r.Dir.Path(name) && filepath.Ext(path) == keyfile.Suffix {
		return r.Access.ReadSecret(name)
	}
	return keyfile.Read(path)
}

// pathOf returns the file from which the inventory takes a credential, or "".
func pathOf(r *clusterdir.Run, credential string) string {
	provider, hasInventory := r.Provider.(InventoryProvider)
	if !hasInventory {
		return ""
	}
	inv, err := provider.ForNewMachines(r)
	if err != nil {
		return "" // Blocks reports it.
	}
	names, paths, _ := seed.LocateCredentials(slices.Concat(inv.Machines[0].Credentials, inv.Credentials)) // The seeds report it.
	if i := slices.Index(names, credential); i >= 0 {
		return paths[i]
	}
	return ""
}

func byName(environment []string) map[string]string {
	variables := map[string]string{}
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		variables[name] = value
	}
	return variables
}
