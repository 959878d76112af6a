// Package outbox moves the audit log off a node without losing an entry.
//
// An [Outbox] runs in hostcheck-audit.service, as the server's account and without a network. It seals the server's audit
// files into pieces, keeps them on the audit partition, and decides what is deleted there. All other units use a
// [Client], which gets only encrypted pieces. [Client.Upload] copies them to the object stores, in hostcheck-upload.service.
package outbox

const (
	// SocketPath is where the outbox serves root.
	SocketPath = "/run/hostcheck/outbox"
	// StatusPath is the [Status], for readers that may not use the socket.
	StatusPath = "/run/hostcheck-audit/outbox.json"
	// UploadRequestPath is the file whose change makes hostcheck-upload.path start an upload.
	UploadRequestPath = "/run/hostcheck-audit/upload"
)
