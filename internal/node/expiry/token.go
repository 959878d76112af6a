package expiry

import (
	"fmt"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// lookupInterval is between two lookups of a token that is in order. Each is in the audit log.
	lookupInterval = time.Hour
	// lookupLasts is how long such a token is assumed to be renewed, which allows for one lookup that fails.
	lookupLasts = 3 * time.Hour
)

// Ask sends a GET request with a token to its server, and decodes the response.
type Ask func(path string, out any) error

// LookupDue reports whether it is time to ask for a token again.
func LookupDue(last []Entry, now time.Time) bool {
	return len(last) == 0 || last[0].StateAt(now) != OK || now.Sub(last[0].Checked).Abs() >= lookupInterval
}

// VaultToken returns the entries for a token of Vault or OpenBao. e.Renews says whether its user tries to renew it.
func (e Entry) VaultToken(ask Ask, last []Entry, now time.Time) []Entry {
	known := Named(last, e.Name)
	if len(known) > 0 && known[0].LimitedUses {
		return known
	}
	var response struct {
		Data struct {
			Created   int64     `json:"creation_time"`
			TTL       uint32    `json:"creation_ttl"`
			Left      uint32    `json:"ttl"`
			Period    uint32    `json:"period"`
			MaxTTL    uint32    `json:"explicit_max_ttl"`
			Uses      int       `json:"num_uses"`
			Expires   time.Time `json:"expire_time"`
			Renewable bool      `json:"renewable"`
		} `json:"data"`
	}
	e.Checked = now.UTC()
	err := ask("auth/token/lookup-self", &response)
	// OpenBao refuses a revoked token in the same words as one that lacks the policy.
	wasAllowed := len(known) > 0 && known[0].Unknown == ""
	if vault.InvalidToken(err) || wasAllowed && vault.StatusCode(err) == http.StatusForbidden {
		return e.gone(last)
	}
	if err != nil {
		return e.orLast(last, "the lookup has failed: "+vault.Reason(err))
	}
	token := response.Data
	if token.Created == 0 {
		return e.orLast(last, "the server's response describes no token")
	}
	if token.Uses != 0 {
		e.LimitedUses = true
		return []Entry{e.ExpiryUnknown("the token ends after a number of uses, so replace it with one without that limit")}
	}
	created := time.Unix(token.Created, 0)
	fixed := e
	fixed.Renews = false
	if token.Expires.IsZero() {
		return []Entry{fixed}
	}
	if !e.Renews || !token.Renewable {
		return []Entry{fixed.Until(created, token.Expires)}
	}
	if token.Period == 0 {
		e.Note = "the token is not periodic, so its renewals end at a maximum TTL"
	}
	// A limit that was raised later shows only in what a renewal has granted.
	if isShortened := token.TTL < token.Period && token.Left <= token.TTL; isShortened {
		e.Note = fmt.Sprintf("its server shortens the period of %s to %s, so raise the limit with vault auth tune -max-lease-ttl=%[1]s token",
			time.Duration(token.Period)*time.Second, time.Duration(token.TTL)*time.Second)
	}
	entries := []Entry{e.renewedUntil(token.Expires, time.Duration(token.TTL)*time.Second)}
	if token.MaxTTL > 0 {
		fixed.Name += "/max-ttl"
		entries = append(entries, fixed.Until(created, created.Add(time.Duration(token.MaxTTL)*time.Second)))
	}
	return entries
}

// renewedUntil dates a token that is renewed while at least a quarter of its TTL is left.
func (e Entry) renewedUntil(end time.Time, ttl time.Duration) Entry {
	e = e.Until(end.Add(-ttl), end)
	e.WarningAt = e.Expires.Add(-ttl / 5)
	onTime := e.Checked.Before(e.WarningAt)
	stale := e.Checked.Add(lookupLasts)
	if onTime && e.WarningAt.Before(stale) {
		e.WarningAt = stale
	}
	return e
}

// ConsulToken returns the entry for a token of Consul, which cannot be renewed.
func (e Entry) ConsulToken(ask Ask, last []Entry, now time.Time) []Entry {
	var token struct{ CreateTime, ExpirationTime time.Time }
	e.Checked = now.UTC()
	err := ask("acl/token/self", &token)
	switch {
	case vault.StatusCode(err) == http.StatusForbidden: // Every token may read itself.
		return e.gone(last)
	case err != nil:
		return e.orLast(last, "the lookup has failed: "+vault.Reason(err))
	case token.CreateTime.IsZero():
		return e.orLast(last, "the server's response describes no token")
	case token.ExpirationTime.IsZero():
		return []Entry{e}
	}
	return []Entry{e.Until(token.CreateTime, token.ExpirationTime)}
}

// gone dates a token that its server refuses.
func (e Entry) gone(last []Entry) []Entry {
	end := e.Checked
	if known := Named(last, e.Name); len(known) > 0 && known[0].StateAt(end) == Expired {
		end = known[0].Expires
	}
	e.Note = "its server refuses the token, which had expired, was revoked or had lost its policy by then"
	return []Entry{e.Until(time.Time{}, end)}
}
