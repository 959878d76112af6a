package host

import "context"

// Property names a property of a unit. Interface is the last element of its D-Bus interface, and the same as the section of a unit file: "Unit", "Service".
type Property struct{ Interface, Name string }

// PropertyReader is a host on which some properties of a unit cost less than all, which are several hundred.
type PropertyReader interface {
	// Properties returns the values in the order of their names, as in [Unit].
	Properties(ctx context.Context, unit string, names []Property) ([]string, error)
}

// PartOfUnit returns a unit with its load state, its active state, and those of the properties that it has. It has no others on any host, so that a
// check which reads one that it has not named fails its tests too.
func PartOfUnit(ctx context.Context, h Host, name string, properties ...Property) (Unit, error) {
	part := Unit{Name: name, Properties: make(map[string]string, len(properties))}
	if reader, ok := h.(PropertyReader); ok {
		values, err := reader.Properties(ctx, name, append([]Property{{"Unit", "LoadState"}, {"Unit", "ActiveState"}}, properties...))
		if err == nil {
			part.LoadState, part.ActiveState = values[0], values[1]
			for i, p := range properties {
				part.Properties[p.Name] = values[2+i]
			}
			return part, nil
		}
		// The whole unit shows whether this systemd lacks a property, or has it in another interface.
	}
	whole, err := h.Unit(ctx, name)
	if err != nil {
		return Unit{}, err
	}
	part.LoadState, part.ActiveState = whole.LoadState, whole.ActiveState
	for _, p := range properties {
		if value, ok := whole.Properties[p.Name]; ok {
			part.Properties[p.Name] = value
		}
	}
	return part, nil
}
