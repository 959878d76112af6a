package derived

import "github.com/strongroom/strongroom/internal/base/digest"

// markOldRules adds the mark to the rules that release 0.4.0 has written, unless somebody has edited them.
func markOldRules(content []byte) []byte {
	if digest.Bytes(content) != "2fa847b27558ae3e82ad27fb34fcb0df07c999fee7c87ad816bd4e8a55aebf23" {
		return content
	}
	return append([]byte(generatedMark+"\n"), content...)
}
