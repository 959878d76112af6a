package node

import "testing"

func TestDigestIgnoresHowTheFileWasSaved(t *testing.T) {
	const original = "a = 1\nb = 2\n"
	utf16 := "\xff\xfe"
	for _, c := range original {
		utf16 += string(c) + "\x00"
	}
	for _, same := range []string{"a = 1\nb = 2", "a = 1\r\nb = 2\r\n", "\xef\xbb\xbf" + original + "\n", utf16} {
		if Digest([]byte(same)) != Digest([]byte(original)) {
			t.Errorf("%q has another digest", same)
		}
	}
	if Digest([]byte("a = 1\nb = 3\n")) == Digest([]byte(original)) {
		t.Error("another value has the same digest")
	}
}
