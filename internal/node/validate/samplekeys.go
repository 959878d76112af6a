package validate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
)

// sampleKeys are valid public keys that the manual or the help of a release has shown. No user has their private keys.
var sampleKeys = []string{
	"age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr",
	"age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p",
}

// checkSampleKeys refuses a file that would encrypt something to a key from an example.
func (n Node) checkSampleKeys() error {
	var errs []error
	check := func(place string, keys ...string) {
		if slices.ContainsFunc(keys, isSampleKey) {
			errs = append(errs, hints.With(fmt.Errorf("%s: a key is from an example, so you could not decrypt what it encrypts", place),
				"replace it with your own public key, which age-keygen prints"))
		}
	}
	if backups := n.Config.Snapshot; backups != nil {
		check("snapshot: recipients", backups.Recipients...)
	}
	if recovery := n.Config.Recovery; recovery != nil {
		check("recovery: recipients", recovery.Recipients...)
	}
	if bootstrap := n.Config.Bootstrap; bootstrap != nil {
		for _, share := range bootstrap.Shares {
			check(fmt.Sprintf("bootstrap: share %q", share.Name), share.Age)
		}
		check("bootstrap: provisioner", bootstrap.Provisioner.Age)
	}
	return errors.Join(errs...)
}

func isSampleKey(key string) bool { return slices.Contains(sampleKeys, agekey.Bare(key)) }
