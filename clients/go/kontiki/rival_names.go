package kontiki

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"reflect"
	"strings"
)

const rivalDepthMax = 32

// withoutRivals is for an object in which several names match one field, such as "_id" and "id". It keeps the exact
// name, or else the one that differs only in its case. Other text stays as it is.
func withoutRivals(text jsontext.Value, target reflect.Type, depth int) jsontext.Value {
	for target.Kind() == reflect.Pointer {
		target = target.Elem()
	}
	pointer, kind := reflect.PointerTo(target), target.Kind()
	var items []jsontext.Value
	var members map[string]jsontext.Value
	switch {
	case depth > rivalDepthMax, pointer.Implements(reflect.TypeFor[json.Unmarshaler]()),
		pointer.Implements(reflect.TypeFor[json.UnmarshalerFrom]()), text.Kind() == jsontext.KindNull:
	case (kind == reflect.Slice || kind == reflect.Array) && json.Unmarshal(text, &items, userJSON) == nil:
		for index, item := range items {
			items[index] = withoutRivals(item, target.Elem(), depth+1)
		}
		return mustEncode(items)
	case kind == reflect.Map && json.Unmarshal(text, &members, userJSON) == nil:
		for name, member := range members {
			members[name] = withoutRivals(member, target.Elem(), depth+1)
		}
		return mustEncode(members)
	case kind == reflect.Struct && json.Unmarshal(text, &members, userJSON) == nil:
		dropRivals(members, target, depth)
		return mustEncode(members)
	}
	return text
}

func dropRivals(members map[string]jsontext.Value, target reflect.Type, depth int) {
	fields := map[string]reflect.Type{}
	for _, field := range reflect.VisibleFields(target) {
		if tag, _, _ := strings.Cut(field.Tag.Get("json"), ","); field.IsExported() && tag != "-" {
			fields[cmp.Or(tag, field.Name)] = field.Type
		}
	}
	fold := strings.NewReplacer("_", "", "-", "").Replace
	for wanted, fieldType := range fields {
		closeness, best := map[string]int{}, 0
		for name := range members {
			switch {
			case name == wanted:
				closeness[name] = 3
			case fields[name] != nil:
			case strings.EqualFold(name, wanted):
				closeness[name] = 2
			case strings.EqualFold(fold(name), fold(wanted)):
				closeness[name] = 1
			}
			best = max(best, closeness[name])
		}
		for name, own := range closeness {
			if own < best {
				delete(members, name)
			} else {
				members[name] = withoutRivals(members[name], fieldType, depth+1)
			}
		}
	}
}
