package sourcetest

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
)

func (s *Source) indexDeclarations() {
	for _, file := range s.Files {
		ast.Inspect(file, func(n ast.Node) bool {
			var names []*ast.Ident
			switch n := n.(type) {
			case *ast.FuncDecl:
				names = append(names, n.Name)
			case *ast.TypeSpec:
				names = append(names, n.Name)
			case *ast.ValueSpec:
				names = n.Names
			}
			for _, name := range names {
				s.declarations[s.info.Defs[name]] = n
			}
			return names == nil
		})
	}
}

// Declarations returns the functions, types, variables and constants in a directory of the project.
func (s *Source) Declarations(dir string) []ast.Node {
	var all []ast.Node
	for _, declaration := range s.declarations {
		if path.Dir(s.Position(declaration).Filename) == dir {
			all = append(all, declaration)
		}
	}
	return all
}

// Uses reports whether a piece of code names a declaration.
func (s *Source) Uses(user, declaration ast.Node) bool {
	return slices.ContainsFunc(s.usedIn(user), func(object types.Object) bool { return s.declarations[object] == declaration })
}

// Reachable returns the roots and all declarations that they use, directly or not, whatever the conditions on the way.
// A call through an interface reaches each method of a reachable type that has the same name and signature.
func (s *Source) Reachable(roots []ast.Node, skip func(ast.Node) bool) []ast.Node {
	r := reach{Source: s, skip: skip,
		seen: map[types.Object]bool{}, called: map[string][]*types.Func{}, methods: map[string][]*types.Func{}}
	for _, root := range roots {
		r.visit(root)
	}
	return r.nodes
}

type reach struct {
	*Source
	skip    func(ast.Node) bool
	nodes   []ast.Node
	seen    map[types.Object]bool
	called  map[string][]*types.Func // of interfaces, by their names
	methods map[string][]*types.Func // of the reachable types, by their names
}

func (r *reach) visit(n ast.Node) {
	if r.skip(n) {
		return
	}
	r.nodes = append(r.nodes, n)
	for _, object := range r.usedIn(n) {
		r.use(object)
	}
}

func (r *reach) use(object types.Object) {
	if r.seen[object] {
		return
	}
	r.seen[object] = true
	if called, ok := object.(*types.Func); ok && isAbstract(called) {
		r.called[object.Name()] = append(r.called[object.Name()], called)
		for _, method := range r.methods[object.Name()] {
			r.dispatch(method)
		}
	}
	declaration := r.declarations[object]
	if declaration == nil {
		return
	}
	r.visit(declaration)
	if named, ok := object.Type().(*types.Named); ok && named.Obj() == object {
		for method := range named.Methods() {
			r.methods[method.Name()] = append(r.methods[method.Name()], method)
			r.dispatch(method)
		}
	}
}

// dispatch uses a method if a call through an interface can reach it.
func (r *reach) dispatch(method *types.Func) {
	if calledByFmt := method.Name() == "Error" || method.Name() == "String"; calledByFmt {
		r.use(method)
	}
	for _, called := range r.called[method.Name()] {
		if types.Identical(called.Type(), method.Type()) {
			r.use(method)
		}
	}
}

func isAbstract(f *types.Func) bool {
	receiver := f.Signature().Recv()
	return receiver != nil && types.IsInterface(receiver.Type())
}

func (s *Source) usedIn(root ast.Node) []types.Object {
	if objects, known := s.uses[root]; known {
		return objects
	}
	var objects []types.Object
	for n := range ast.Preorder(root) {
		name, _ := n.(*ast.Ident)
		object := s.info.Uses[name]
		if f, ok := object.(*types.Func); ok {
			objects = append(objects, f.Origin())
		} else if object != nil && s.declarations[object] != nil {
			objects = append(objects, object)
		}
	}
	s.uses[root] = objects
	return objects
}
