package configsig_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"testing"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func FuzzDetachLeavesOnlyOneCommentUnsigned(f *testing.F) {
	voucher := must.Get(json.Marshal(configsig.Voucher{Chain: []byte("chain"), Signature: []byte("signed")}))
	signed := []byte("a = 1\n# An admin has signed the lines above: " + base64.StdEncoding.EncodeToString(voucher) + "\n")
	if document, v := configsig.Detach(signed); string(document) != "a = 1" || v == nil || string(v.Signature) != "signed" {
		f.Fatalf("got %q and %v", document, v)
	}
	f.Add(signed)
	f.Add(append(bytes.Clone(signed), "ICAg\n"...))
	f.Add(append(bytes.Clone(signed[:len(signed)-5]), "\nICAg\n"...))
	f.Fuzz(func(t *testing.T, content []byte) {
		document, v := configsig.Detach(content)
		rest := bytes.TrimSpace(content[len(document):])
		if v != nil && (!bytes.HasPrefix(rest, []byte("#")) || bytes.ContainsAny(rest, "\r\n")) {
			t.Errorf("the voucher does not cover %q", rest)
		}
	})
}

func TestOldFileGivesUpItsVoucher(t *testing.T) {
	document, v := configsig.Detach(surface.Data(t, "a84684a9/node-with-voucher.hcl"))
	if !bytes.Equal(document, surface.Data(t, "14af6f49/reloaded/node.hcl")) || v == nil || string(v.Chain) != "chain" || string(v.Signature) != "signed" {
		t.Errorf("got %q and %v", document, v)
	}
}
