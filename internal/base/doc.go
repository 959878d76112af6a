// Package base is the layer of small pieces without a subject of their own: atomic writes, hints of errors, digests, the files that users write
// (text, certificates, strictjson), signing keys (sign: PEM file or Vault transit; another KMS goes there) and signature formats (signature),
// versioned JSON documents (stored), the build information of Go programs, the HTML page, manual pages, waiting and retrying (wait), and the formats of disks (disk).
//
// In: bytes and paths from the caller. Out: bytes and files. Nothing here knows Vault, a node or an image, and nothing here
// imports another layer. What only one package needs belongs to that package.
package base
