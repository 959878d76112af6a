package lazy

import "testing"

func TestAnInvalidExpressionPanicsInTestsBeforeItsFirstUse(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("the invalid expression was accepted")
		}
	}()
	Regexp("(")
}
