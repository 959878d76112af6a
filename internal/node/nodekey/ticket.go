package nodekey

// NewTicket returns a key with its certificate, and the fingerprint of that key. A new node that finds the ticket among
// its credentials endorses its own key with it, so that whoever has installed the machine can recognize the node before
// it has a certificate. No CA has signed a ticket, so it is good for nothing else.
func NewTicket() (ticket []byte, fingerprint string, err error) {
	key, err := New()
	if err != nil {
		return nil, "", err
	}
	ticket, chain, err := Bundle(key, nil)
	if err != nil {
		return nil, "", err
	}
	return ticket, Fingerprint(chain[0]), nil
}
