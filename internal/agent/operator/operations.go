package operator

import (
	"maps"
	"slices"
	"time"
)

// The names of the operations.
const (
	Status   = "status"
	Logs     = "logs"
	Support  = "support"
	Probe    = "probe"
	Snapshot = "snapshot"
	Restart  = "restart"
	Reboot   = "reboot"
	Reload   = "reload"
	Connect  = "connect" // opens new connections to another member, which prove its reload
	Confirm  = "confirm" // delivers the client's verdict on a reload
	Survey   = "survey"  // reads the state of Raft, which a recovery is planned from
	Recover  = "recover"
	Reset    = "reset"
	Stop     = "stop"    // stops the server of a machine that is about to be destroyed
	Stage    = "stage"   // writes an image to the idle slot
	Upgrade  = "upgrade" // reboots into the staged image, on trial

	ExpectInit = "expect-init" // announces that a restore initialises the empty server, so that its root token raises no alert

	SetClock = "set-clock" // sets a clock that follows no time server

	// These require issuer "cluster" in node.hcl.
	RequestCertificate = "csr"     // returns a signing request for a key that the node has made
	InstallCertificate = "certify" // installs the chain that was signed for that request
	RenewCertificate   = "renew"   // has the cluster issue a certificate now, even if none is due
)

// The names of the operations for key holders.
const (
	Seal     = "seal"     // describes the seal, and which shares the server needs
	Attest   = "attest"   // has the TPM sign the node's key
	Identify = "identify" // returns the TPM's certificates, or proves that one of them is its own
	Shares   = "shares"   // returns the encrypted secrets that the node keeps
	Receipt  = "receipt"  // deletes one of them, which its owner has decrypted
	Deposit  = "deposit"  // stores encrypted shares for good, with the dates of their proofs
	Deposits = "deposits" // returns those
	Unseal   = "unseal"   // passes a share to the sealed server
	Ceremony = "ceremony" // describes a rekey, or the generation of a root token
	Convene  = "convene"  // starts or cancels such a ceremony
	Approve  = "approve"  // passes a share to it
	Remember = "remember" // seals a share to the node's TPM
	Forget   = "forget"   // destroys the shares that the node remembers

	RekeyBackup = "rekey-backup" // returns the backup that precedes the last proof, encrypted as it is stored
	ExpectRekey = "expect-rekey" // tells a member of the last proof, and where that backup is
)

// The names of the operations on the sinks of backups.
const (
	Archives = "archives" // lists the archives, with their manifests
	Download = "download" // returns one archive, encrypted as it is stored
	Record   = "record"   // notes a copy or an admin's rehearsal, and replaces the result beside the rehearsed archive

	LatestStored = "latest-stored" // lists the newest archives in the object stores
)

// The names of the operations on the audit log.
const (
	SealAudit      = "seal-audit"      // puts all entries that the server has written into pieces
	AuditMonths    = "audit-months"    // lists the months that have pieces, in the outbox or in an object store
	ListPieces     = "list-pieces"     // lists the pieces of a month
	DownloadPieces = "download-pieces" // returns pieces, encrypted as they are stored
	NoteFetched    = "note-fetched"    // notes which pieces of the outbox have a copy
)

// The names of the operations on the key slots of encrypted partitions.
const (
	Announce = "announce" // prepares for a change of the firmware or its keys, or cancels that
	Escrow   = "escrow"   // returns the recovery key, encrypted as it is stored
	Unlock   = "unlock"   // binds the partitions anew with the recovery key
)

// Effect is what an operation does to the node.
type Effect int

const (
	// Reads is the effect of an operation that changes nothing. It ends when its client goes away.
	Reads Effect = iota
	// Changes is the effect of an operation that runs to its end, even if its client goes away.
	Changes
	// Destroys is like Changes, and the request must name the node's id and the current boot.
	Destroys
)

// Operation is one thing that a client can request.
type Operation struct {
	Name   string
	Role   Role // the weakest that may request it
	Effect Effect
	// Worker selects the unit that executes it: hostcheck-operator-WORKER@.service, behind [Socket].
	Worker string
	// Timeout ends the context of the handler.
	Timeout time.Duration
}

// Operations is the closed list of operations.
func Operations() []Operation {
	return []Operation{
		{Status, Reader, Reads, "status", 30 * time.Second},

		{Logs, Reader, Reads, "logs", 12 * time.Hour},
		{Support, Reader, Reads, "support", 10 * time.Minute},
		{Probe, Reader, Reads, "probe", 2 * time.Minute},
		{LatestStored, Reader, Reads, "archive", time.Minute},

		{Seal, Holder, Reads, "control", time.Minute},
		{Attest, Holder, Reads, "control", time.Minute},
		{Identify, Holder, Reads, "control", 5 * time.Minute},
		{Shares, Holder, Reads, "control", 3 * time.Minute},
		{Receipt, Holder, Changes, "control", 3 * time.Minute},
		{Deposit, Holder, Changes, "control", 3 * time.Minute},
		{Deposits, Holder, Reads, "control", time.Minute},
		{Unseal, Holder, Changes, "control", 5 * time.Minute},
		{Ceremony, Holder, Reads, "control", 3 * time.Minute},
		{Convene, Admin, Destroys, "control", 5 * time.Minute},
		{Approve, Holder, Changes, "control", time.Hour},
		{Remember, Holder, Changes, "remember", 5 * time.Minute},
		{Forget, Holder, Changes, "control", 5 * time.Minute},
		{RekeyBackup, Holder, Reads, "archive", 3 * time.Hour},
		{ExpectRekey, Holder, Changes, "control", time.Minute},

		{Snapshot, Operator, Changes, "control", 3 * time.Hour},
		{Restart, Operator, Changes, "control", 15 * time.Minute},
		{Reboot, Operator, Changes, "control", 15 * time.Minute},
		{Reload, Operator, Changes, "control", 30 * time.Minute},
		{Connect, Operator, Reads, "control", 2 * time.Minute},
		{Confirm, Operator, Changes, "control", time.Minute},
		{Survey, Operator, Reads, "control", 2 * time.Minute},
		{Recover, Admin, Destroys, "control", time.Hour},
		{Reset, Admin, Destroys, "control", time.Hour},
		{Stop, Admin, Destroys, "control", 5 * time.Minute},
		{ExpectInit, Admin, Destroys, "control", time.Minute},

		{SetClock, Admin, Destroys, "control", time.Minute},
		{Stage, Operator, Changes, "stage", 3 * time.Hour},
		{Upgrade, Operator, Changes, "control", 15 * time.Minute},

		{RequestCertificate, Operator, Reads, "control", 2 * time.Minute},
		{InstallCertificate, Operator, Changes, "control", 15 * time.Minute},
		{RenewCertificate, Operator, Changes, "control", 15 * time.Minute},

		{Announce, Admin, Destroys, "binding", 15 * time.Minute},
		{Escrow, Admin, Reads, "binding", time.Minute},
		{Unlock, Admin, Destroys, "binding", 15 * time.Minute},

		{Archives, Fetcher, Reads, "archive", 5 * time.Minute},
		{Download, Fetcher, Reads, "archive", 3 * time.Hour},
		{Record, Fetcher, Destroys, "archive", 5 * time.Minute},

		{SealAudit, Fetcher, Changes, "archive", 30 * time.Minute},
		{AuditMonths, Fetcher, Reads, "archive", time.Minute},
		{ListPieces, Fetcher, Reads, "archive", 5 * time.Minute},
		{DownloadPieces, Fetcher, Reads, "archive", 3 * time.Hour},
		{NoteFetched, Fetcher, Changes, "archive", time.Minute},
	}
}

// Uploads reports whether the operation's [Request] is one line, which is followed by bytes for the worker.
func (o Operation) Uploads() bool { return o.Name == Stage }

// IsPolled reports whether clients repeat the operation while they wait. Starting a sandbox costs far more than such an
// operation, so one worker executes several of them in turn.
func (o Operation) IsPolled() bool {
	return slices.Contains([]string{Status, Survey, Connect, Probe}, o.Name)
}

// CarriesSecrets reports whether the operation's parameters may contain a share or a token, and so must not be logged.
func (o Operation) CarriesSecrets() bool {
	return slices.Contains([]string{Unseal, Ceremony, Convene, Approve, Remember, Unlock}, o.Name)
}

// Find returns the operation with a name.
func Find(name string) (Operation, error) {
	all := Operations()
	i := slices.IndexFunc(all, func(o Operation) bool { return o.Name == name })
	if i < 0 {
		return Operation{}, Errorf(Unknown, "the node's hostcheck may be older than the client",
			"this node has no operation %.40q", name)
	}
	return all[i], nil
}

// Unit is the name of a worker's units, without their suffix.
func Unit(worker string) string { return "hostcheck-operator-" + worker }

// ReadingUnits returns the templates of the workers that change nothing in any of their operations.
func ReadingUnits() []string {
	changes := map[string]bool{}
	for _, o := range Operations() {
		changes[o.Worker] = changes[o.Worker] || o.Effect != Reads
	}
	var units []string
	for _, worker := range slices.Sorted(maps.Keys(changes)) {
		if !changes[worker] {
			units = append(units, Unit(worker)+"@.service")
		}
	}
	return units
}

// Path is the path of the URL that requests of an operation are posted to.
func Path(operation string) string { return "/v1/" + operation }

// SocketDirectory contains the sockets of the workers.
const SocketDirectory = "/run/hostcheck/workers"

// Socket is the socket of a worker, which hostcheck-operator-WORKER.socket listens on.
func Socket(worker string) string { return SocketDirectory + "/" + worker }
