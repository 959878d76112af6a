// Package auditsearch finds entries in the pieces of an audit trail.
//
// A search is a pipeline whose stages each hold a bounded number of bytes, whatever the number of processors:
//
//	listing.go  lists the sources month by month, and finds missing pieces
//	loader.go   gets a good copy of each piece, and decrypts it
//	scan.go     decompresses a piece, and parses its blocks of lines in parallel
//	search.go   merges the pieces whose times overlap
//	senders.go  ties tokens to people, for which history.go reads single pieces of any time
//	order.go    sorts neighbouring entries, and pairs requests with their responses
//	missing.go  reports the entries of the period that no source has
//
// Every line is parsed as JSON before the query sees it, so no spelling of a value can hide an entry.
package auditsearch
