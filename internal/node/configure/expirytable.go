package configure

import (
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/render"
)

// datedKey says how a key of node.hcl gets into the list of what expires.
type datedKey struct {
	kind expiry.Kind
	// copy returns the value that is in use, which is not that of the source after a failed renewal. It is nil for a
	// value of which the node keeps no copy.
	copy func(*lister, node.Use) []byte
	// unknown is why configure cannot read a date from the value.
	unknown     string
	readAtStart bool
	remedy      string // empty: replaceRemedy
}

const (
	consulKeys = "server." + settings.Consul + "."

	replaceRemedy = "replace it at its source and run `imagebuild node reload`; " +
		"for a credential, run `imagebuild node reload --credential NAME=FILE`"
	renewalRemedy = "`imagebuild node logs hostcheck-renew` shows why the issuer does not renew it"

	notAskedYet = "the next renewal asks its server, within an hour"
	opaque      = "only its provider knows whether it expires"
)

// datedKeys and undatedKeys together contain every key of node.hcl that is a reference.
var datedKeys = map[string]datedKey{
	"tls.cert":        {kind: expiry.Certificate, copy: copyAt(node.AgentTLS + "/tls.crt")},
	"tls.client_cert": {kind: expiry.Certificate, copy: copyAt(node.AgentTLS + "/client.crt")},
	"tls.fallback.cert": {kind: expiry.Certificate,
		remedy: "remove the fallback block if no node needs it to start, or else " + replaceRemedy},
	"tls.ca": {kind: expiry.CA, copy: copyAt(node.AgentTLS + "/ca.crt"),
		remedy: "change the cluster's CA: see imagebuild help change-root-ca"},
	"operator.ca": {kind: expiry.CA, copy: (*lister).operatorCA,
		remedy: "change the operators' CA: see imagebuild help change-operator-ca"},
	"join.leader.ca":      {kind: expiry.CA, copy: (*lister).leaderCA},
	"logs.ca":             {kind: expiry.CA, copy: copyAt(logsDirectory + "/ca.crt")},
	"telemetry.client_ca": {kind: expiry.CA, copy: (*lister).scrapersCA},
	"telemetry.otlp_ca":   {kind: expiry.CA, copy: (*lister).collectorCA},

	expiry.ClientListenerName: {kind: expiry.Certificate}, // see clientListenerEntries
	"client_listener.ca":      {kind: expiry.CA},

	"seal.ca":            {kind: expiry.CA, copy: (*lister).sealFile, readAtStart: true},
	"seal.ca_cert":       {kind: expiry.CA, copy: (*lister).sealFile, readAtStart: true},
	"seal.client_cert":   {kind: expiry.Certificate, copy: (*lister).sealFile, readAtStart: true},
	"seal.token":         {kind: expiry.Token, unknown: notAskedYet},
	"seal.session_token": {kind: expiry.Token, unknown: opaque},
	"seal.client_secret": {kind: expiry.Secret, unknown: opaque},
	"seal.credentials":   {kind: expiry.Secret, unknown: opaque},

	"server.listener.tcp.tls_client_ca_file": {kind: expiry.CA, copy: (*lister).settingFile, readAtStart: true},

	consulKeys + "tls_ca_file":   {kind: expiry.CA, copy: (*lister).settingFile},
	consulKeys + "tls_cert_file": {kind: expiry.Certificate, copy: (*lister).settingFile},
	consulKeys + "token":         {kind: expiry.Token, unknown: notAskedYet},

	expiry.LicenseName:             {kind: expiry.License, unknown: "the server has not reported it"},
	expiry.SnapshotTokenName:       {kind: expiry.Token, unknown: "the next run of the backup asks the server"},
	"snapshot.sink.session_token":  {kind: expiry.Token, unknown: opaque},
	"tls.issuer.acme.eab_key":      {kind: expiry.Secret, unknown: opaque},
	"client_listener.acme.eab_key": {kind: expiry.Secret, unknown: opaque},
	"proxy.credentials":            {kind: expiry.Secret, unknown: opaque},
}

var undatedKeys = []string{
	// A private key ends with its certificate.
	"tls.key", "tls.client_key", "tls.fallback.key", "seal.client_key", consulKeys + "tls_key_file",
	"client_listener.key",
	// These have no end. Temporary keys of AWS end with their session token.
	"seal.current_key", "seal.previous_key", "seal.pin", "tls.issuer.acme.eab_key_id",
	"tls.issuer.acme.account_key", "client_listener.acme.account_key", "client_listener.acme.eab_key_id",
	"seal.access_key", "seal.secret_key", "snapshot.sink.access_key", "snapshot.sink.secret_key",
	// Only the bootstrap needs these. The agent lists the CAs that the login roles contain afterwards.
	"bootstrap.login.ca",
	"bootstrap.share.sink.ca", "bootstrap.share.sink.token",
	"bootstrap.provisioner.sink.ca", "bootstrap.provisioner.sink.token",
	"bootstrap.lock_store.access_key", "bootstrap.lock_store.secret_key", "bootstrap.lock_store.session_token",
}

// file returns nil for a file that no run has written.
func (l *lister) file(path string) []byte {
	content, _ := text.ReadFileUpTo(filepath.Join(l.root, path), node.MaxIdentity)
	return content
}

func copyAt(path string) func(*lister, node.Use) []byte {
	return func(l *lister, _ node.Use) []byte { return l.file(path) }
}

func (l *lister) sealPath(u node.Use) string {
	return render.SealDirectory(l.server) + "/" + u.Seal.FileName(u.Option)
}

func (l *lister) settingPath(u node.Use) string {
	return render.SettingsDirectory(l.server) + "/" + render.SettingFile(u.Setting)
}

func (l *lister) sealFile(u node.Use) []byte { return l.file(l.sealPath(u)) }

func (l *lister) settingFile(u node.Use) []byte {
	if u.Setting == nil {
		return nil
	}
	return l.file(l.settingPath(u))
}

func (l *lister) scrapersCA(node.Use) []byte  { return []byte(l.identity.Telemetry.ClientCA) }
func (l *lister) collectorCA(node.Use) []byte { return []byte(l.identity.Telemetry.OTLPCA) }

func (l *lister) operatorCA(node.Use) []byte {
	inEffect, _ := lastOperator(l.root)
	return []byte(inEffect.CA)
}

func (l *lister) leaderCA(u node.Use) []byte {
	inEffect := l.identity.Join.Leaders
	for i, leader := range l.config.Join.Leaders {
		if leader.CAFrom == u.From && i < len(inEffect) {
			return []byte(inEffect[i].CA)
		}
	}
	return nil
}
