package release

// slashFixes are the first releases of Vault's lines with deny_slash_in_templated_paths, the fix of CVE-2026-5006.
// Those before 2.0 are releases of Vault Enterprise.
var slashFixes = []Version{{1, 19, 20}, {1, 20, 14}, {1, 21, 9}, {2, 0, 4}}

// DeniesSlashes reports whether a release can deny slashes in the values that policy templates insert, and names the
// releases that can.
func DeniesSlashes(product string, v Version) (able bool, since string) {
	if product == "openbao" {
		return !v.Before(Version{2, 6, 0}), "OpenBao 2.6 or later"
	}
	first := slashFixes[len(slashFixes)-1]
	for _, fix := range slashFixes {
		if fix.Line() == v.Line() {
			first = fix
		}
	}
	return !v.Before(first), "Vault 2.0.4 or later (Enterprise also 1.21.9, 1.20.14 or 1.19.20)"
}
