package hcldepth

import (
	"errors"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const (
	// maxSpending is roughly in bytes of memory.
	maxSpending = 64 << 20
	// ValueCost is what each value costs, apart from its text and its elements.
	ValueCost = 64
)

// ErrTooLarge is the error of a [Budget] that is used up.
var ErrTooLarge = hints.With(errors.New("the values are too large to evaluate"),
	"simplify the expressions, or restore the file from version control")

// Budget limits all that some expressions read and compute, because a few lines can double a value dozens of times. Its zero
// value is unused. It is not safe for concurrent use.
type Budget struct{ spent int }

// Spend fails from the call that exceeds the limit on.
func (b *Budget) Spend(amount int) error {
	b.spent = min(b.spent+amount, maxSpending+1)
	return b.Err()
}

// Err returns [ErrTooLarge] or nil.
func (b *Budget) Err() error {
	if b.spent > maxSpending {
		return ErrTooLarge
	}
	return nil
}

// Value evaluates an expression of a file that [Budget.Parse] has read.
func (b *Budget) Value(e hclsyntax.Expression, scope *hcl.EvalContext) (cty.Value, hcl.Diagnostics) {
	return b.meter(e, e.Variables()).Value(scope)
}

// spendOn counts a part of a value as often as it occurs, although it takes memory only once.
func (b *Budget) spendOn(v cty.Value) {
	if b.Spend(ValueCost) != nil || !v.IsKnown() || v.IsNull() {
		return
	}
	switch {
	case v.Type() == cty.String:
		_ = b.Spend(len(v.AsString()))
	case v.Type() == cty.Number:
		exponent := v.AsBigFloat().MantExp(nil)
		_ = b.Spend(exponent * exponent) // Its digits take quadratic time to print.
	case v.CanIterateElements():
		for elements := v.ElementIterator(); b.Err() == nil && elements.Next(); {
			key, element := elements.Element()
			if key.Type() == cty.String {
				b.spendOn(key)
			}
			b.spendOn(element)
		}
	}
}

// metered is an expression that pays for its inputs before it is evaluated, and then for its result.
type metered struct {
	*hclsyntax.ParenthesesExpr // A walk of the syntax finds its content.
	inputs                     []hcl.Traversal
	budget                     *Budget
}

func (b *Budget) meter(e hclsyntax.Expression, inputs []hcl.Traversal) hclsyntax.Expression {
	return metered{&hclsyntax.ParenthesesExpr{Expression: e, SrcRange: e.Range()}, inputs, b}
}

func (m metered) Value(scope *hcl.EvalContext) (cty.Value, hcl.Diagnostics) {
	for _, input := range m.inputs {
		value, _ := input.TraverseAbs(scope) // The evaluation reports it.
		m.budget.spendOn(value)
	}
	if m.budget.Err() != nil {
		return m.refuse()
	}
	value, problems := m.Expression.Value(scope)
	m.budget.spendOn(value)
	if m.budget.Err() != nil {
		return m.refuse()
	}
	return value, problems
}

func (m metered) refuse() (cty.Value, hcl.Diagnostics) {
	problem := &hcl.Diagnostic{Severity: hcl.DiagError, Summary: "Too large", Detail: ErrTooLarge.Error(), Subject: &m.SrcRange}
	return cty.DynamicVal, hcl.Diagnostics{problem}
}

// meterGrowth meters what is evaluated repeatedly, and the operands with which numbers grow.
func (b *Budget) meterGrowth(body *hclsyntax.Body) {
	var repeated, operands []*hclsyntax.Expression
	_ = hclsyntax.VisitAll(body, func(node hclsyntax.Node) hcl.Diagnostics {
		switch e := node.(type) {
		case *hclsyntax.ForExpr:
			repeated = append(repeated, &e.CollExpr, &e.KeyExpr, &e.ValExpr, &e.CondExpr)
		case *hclsyntax.SplatExpr:
			repeated = append(repeated, &e.Each)
		case *hclsyntax.BinaryOpExpr:
			operands = append(operands, &e.LHS, &e.RHS)
		}
		return nil
	})
	for _, e := range repeated {
		if *e != nil {
			*e = b.meter(*e, (*e).Variables())
		}
	}
	for _, e := range operands {
		*e = b.meter(*e, nil)
	}
}
