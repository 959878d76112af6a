package auditsearch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// login returns the members of a token that an auth method has issued.
func login(method, user, entity string) string {
	return fmt.Sprintf(`"accessor":"hmac-%s-%s","display_name":"%[1]s-%[2]s","entity_id":%q,"metadata":{"username":%[2]q}`, method, user, entity)
}

// derived returns the members of a token that another one has created.
func derived(accessor, entity string, issued time.Time) string {
	return fmt.Sprintf(`"accessor":%q,"display_name":"token","entity_id":%q,"token_issue_time":%q`, accessor, entity, issued.Format(time.RFC3339))
}

func sent(token, path string, at time.Time) string {
	return strings.ReplaceAll(pair(path, at), `{"request"`, `{"auth":{`+token+`},"request"`)
}

func answered(token, path, response string, at time.Time) string {
	return fmt.Sprintf(`{"auth":{%s},"request":{"operation":"update","path":%q},"response":{%s},"time":%q,"type":"response"}`+"\n",
		token, path, response, at.Format(time.RFC3339Nano))
}

func (tr *trail) expectPeople(want string) {
	tr.t.Helper()
	var got []string
	for _, r := range tr.requests() {
		got = append(got, r.Person)
	}
	if strings.Join(got, " ") != want {
		tr.t.Errorf("got %q, want %q", got, want)
	}
}

// tokenTrail has the creations of tokens two months before their use, each in a piece of its own.
func tokenTrail(t *testing.T) *trail {
	before := func(hours time.Duration) time.Time { return noon.AddDate(0, -2, 0).Add(hours * time.Hour) }
	alice, bob := login("ldap", "alice", "e1"), login("ldap", "bob", "e2")
	const rootToken = `"accessor":"r","display_name":"root","policies":["root"]`
	child, orphan, wrapped := derived("c", "e1", before(0)), derived("o", "", before(1)), derived("w", "", before(2))
	batch := strings.Replace(derived("b", "", before(3)), "accessor", "client_token", 1)
	ofBob, ofRoot := derived("x", "", before(4)), derived("y", "", before(5))

	tr := newTrail(t)
	tr.seal("one", answered(alice, "auth/token/create", `"auth":{`+child+`}`, before(0)))
	tr.seal("one", answered(child, "auth/token/create-orphan", `"auth":{`+orphan+`}`, before(1)))
	tr.seal("one", answered(orphan, "auth/token/create/role", `"wrap_info":{"accessor":"other","wrapped_accessor":"w"}`, before(2)))
	tr.seal("one", answered(alice, "auth/token/create", `"auth":{`+batch+`}`, before(3)))
	tr.seal("one", answered(bob, "auth/token/create", `"auth":{`+ofBob+`}`, before(4))+
		answered(alice, "auth/token/renew-accessor", `"auth":{`+ofBob+`}`, before(4)))
	tr.seal("one", answered(rootToken, "auth/token/create", `"auth":{`+ofRoot+`}`, before(5)))
	tr.seal("one", pair("unrelated", before(6)))
	tr.seal("two", sent(wrapped, "wrapped", second(0))+sent(child, "child", second(1))+sent(orphan, "orphan", second(2))+
		sent(batch, "batch", second(3))+sent(ofBob, "bobs", second(4))+sent(ofRoot, "roots", second(5)))
	tr.Since = noon
	return tr
}

func TestPersonIsFoundByTheTokensThatTheyHaveCreated(t *testing.T) {
	tr := tokenTrail(t)
	for person, want := range map[string]string{"alice": "wrapped child orphan batch", "e1": "wrapped child orphan batch", "bob": "bobs", "root": "roots"} {
		tr.People = []string{person}
		tr.expect(want)
		expectReports(t, slices.Concat(tr.problems, tr.warnings))
		if got := strings.Count(tr.lines(), "\n"); got != 2*len(strings.Fields(want)) {
			t.Errorf("%s has %d lines", person, got)
		}
	}
}

func TestRowOfATokenNamesItsCreatorAndReadsOnlyThePiecesOfTheCreations(t *testing.T) {
	tr := tokenTrail(t)
	tr.expectPeople("alice alice alice alice bob token")
	if want := []uint64{1, 3, 2, 1, 4, 5, 6}; !slices.Equal(tr.store.read, want) {
		t.Errorf("read %v, want %v", tr.store.read, want)
	}
}

func TestTokenWhoseCreationCannotBeReadIsReported(t *testing.T) {
	tr := tokenTrail(t)
	tr.People = []string{"bob"}
	tr.store.pieces[4].Content = nil
	tr.expect("")
	expectReports(t, tr.problems, "cannot determine who has created a token at")

	tr.store.pieces = slices.Delete(tr.store.pieces, 4, 5)
	tr.expect("")
	expectReports(t, tr.problems, "cannot determine who has created a token at")
	expectReports(t, tr.warnings, "who has created 1 token")
}

func TestPersonIsFoundByTheOtherLoginsOfTheirEntity(t *testing.T) {
	for name, seen := range map[string]time.Time{"before the period": noon.AddDate(0, -2, 0), "later in it": second(3600)} {
		t.Run(name, func(t *testing.T) {
			tr := newTrail(t)
			tr.seal("one", answered("", "auth/ldap/login/alice", `"auth":{`+login("ldap", "alice", "e1")+`}`, seen))
			posesAsAlice := `"accessor":"m","display_name":"token-alice","entity_id":"e2"`
			tr.seal("two", sent(posesAsAlice, "other", second(0))+sent(login("okta", "asmith", "e1"), "kv/alias", second(1))+
				sent(login("okta", "mallory", "e2"), "kv/mallory", second(2))+sent(`"display_name":"token","entity_id":"e1"`, "kv/child", second(3)))
			tr.Query = Query{Since: noon, People: []string{"alice"}, Paths: []string{"kv"}}
			tr.expect("kv/alias kv/child")
			tr.expectPeople("asmith asmith")
		})
	}
}

func TestSearchSaysHowFarItHasLookedForAPerson(t *testing.T) {
	tr := newTrail(t)
	for i := range maxLookBack + 10 {
		tr.seal("one", pair("old", second(i-3600)))
	}
	tr.Query = Query{Since: noon, People: []string{"alice"}}
	tr.expect("")
	expectReports(t, tr.warnings, "No login since 2027-01-31T11:00:10Z has the name alice")
}

func TestCacheKeepsWhatIsUsed(t *testing.T) {
	var c cache[int, bool]
	for i := range 3 * cacheSize {
		c.put(i, true)
		c.get(0)
	}
	used, _ := c.get(0)
	unused, _ := c.get(1)
	if !used || unused {
		t.Errorf("has the used key: %t, and the unused one: %t", used, unused)
	}
}

func TestContainsFold(t *testing.T) {
	for name, want := range map[string]bool{"bob": true, "ÖZ": true, "ada": true, "ldap": true, "bobby": false, "xldap": false, "adam": false} {
		if containsFold([]byte("LDAP-BoB öz Ada"), name) != want {
			t.Errorf("%s: want %t", name, want)
		}
	}
}
