#include "schema/json/json_schema.h"

#include "schema/json/keywords.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <set>

namespace kontiki::schema {
namespace {

// RFC 3986, section 5.2, for addresses without a fragment. It only works on the text.
std::string resolved_address(std::string_view base, std::string_view address) {
  if (address.empty()) return std::string(base);
  if (address.find(':') < address.find('/')) return std::string(address);
  const std::size_t host_end =
      base.contains("://") ? std::min(base.size(), base.find('/', base.find("://") + 3)) : 0;
  std::filesystem::path path(host_end > 0 && host_end == base.size() ? "/" : base.substr(host_end));
  return std::string(base.substr(0, host_end)) + path.replace_filename(address).lexically_normal().string();
}

// RFC 6901, in the fragment of an address.
const Json* follow_pointer(const Json* at, std::string_view pointer) {
  while (at != nullptr && !pointer.empty()) {
    std::string key;
    for (pointer.remove_prefix(1); !pointer.empty() && pointer.front() != '/';) {
      auto byte = static_cast<unsigned char>(pointer.front());
      std::size_t length = 1;
      if (pointer.starts_with("~0") || pointer.starts_with("~1")) {
        byte = pointer[1] == '0' ? '~' : '/';
        length = 2;
      } else if (byte == '%' && pointer.size() >= 3) {
        length = static_cast<std::size_t>(
            std::from_chars(pointer.data() + 1, pointer.data() + 3, byte, 16).ptr - pointer.data());
      }
      key += static_cast<char>(byte);
      pointer.remove_prefix(length);
    }
    std::size_t index = SIZE_MAX;
    std::from_chars(key.data(), key.data() + key.size(), index);
    at = at->is_array() && index < at->items.size() ? &at->items[index] : at->find(key);
  }
  return at;
}

// Empty if the value has the shape.
std::string_view missed_shape(Keyword::Shape shape, const Json& value) {
  using enum Keyword::Shape;
  const auto is_type = [](const Json& one) { return one.is_string() && json_types_named(one.text) != 0; };
  switch (shape) {
    case kNumber:
    case kNumberOrBool:
      return value.is_number() || (shape == kNumberOrBool && value.is_bool()) ? "" : "a number";
    case kBool:
      return value.is_bool() ? "" : "true or false";
    case kString:
      return value.is_string() ? "" : "a string";
    case kArray:
    case kSchemas:
      return value.is_array() ? "" : "an array";
    case kNames:
      return value.is_array() && std::ranges::all_of(value.items, &Json::is_string) ? ""
                                                                                    : "an array of names";
    case kTypes:
      return is_type(value) || (value.is_array() && std::ranges::all_of(value.items, is_type))
                 ? ""
                 : "null, boolean, integer, number, string, array or object in quotes, or an array of these";
    case kSchemaMap:
    case kDependencies:
      return value.is_object() ? "" : "an object";
    default:
      return "";
  }
}

// Checks the shapes of keywords, and finds the targets of `$ref`.
class JsonLinker {
 public:
  void add(const Json& document, const std::string& name, Flaws& flaws) {
    const Scope& scope = scopes_.emplace_back(name, &document, &flaws);
    addresses_[name] = &document;
    visit(document, &scope);
  }

  RefTargets link() {
    RefTargets targets;
    for (; !refs_.empty(); refs_.pop_front()) {
      const auto [ref, scope] = refs_.front();
      if (const Json* target = target_of(ref->text, *scope))
        targets[ref] = target;
      else if (!ref->text.contains("://json-schema.org/"))
        scope->flaws->note(
            ref->place,
            fmt::format(
                "{} is not in the schema or its references; nothing is fetched, so define it or add a reference of that name",
                cited(ref->text)));
    }
    return targets;
  }

 private:
  struct Scope {
    std::string address;
    const Json* root;
    Flaws* flaws;
  };

  std::string address_in(const Scope& scope, std::string_view address) {
    address_bytes_.spend(scope.address.size() + address.size());
    return resolved_address(scope.address, address);
  }

  const Scope* note_names(const Json& schema, const Scope* scope) {
    for (const std::string_view key : {"$id", "id", "$anchor", "$dynamicAnchor"}) {
      const Json* name = schema.find(key);
      if (name == nullptr || !name->is_string() || name->text.empty()) continue;
      if (!key.ends_with("id") || name->text.starts_with('#')) {
        anchors_[{scope->root, std::string_view(name->text).substr(key.ends_with("id") ? 1 : 0)}] = &schema;
      } else {
        const Scope* outer = scope;
        scope = &scopes_.emplace_back(address_in(*scope, name->text.substr(0, name->text.find('#'))), &schema,
                                      scope->flaws);
        outer_[scope] = outer;
        addresses_.emplace(scope->address, &schema);
      }
    }
    return scope;
  }

  void visit(const Json& schema, const Scope* scope) {
    using enum Keyword::Shape;
    if (!schema.is_object() && !schema.is_bool())
      scope->flaws->note(schema.place, "a schema must be an object, true or false", schema.text);
    if (scope_of_.contains(&schema)) return;
    scope = note_names(schema, scope);
    scope_of_[&schema] = scope;
    for (const Json& member : schema.items) {
      const Keyword* keyword = keyword_named(member.key);
      if (keyword == nullptr) continue;
      if (const auto missed = missed_shape(keyword->shape, member); !missed.empty())
        scope->flaws->note(member.place, fmt::format("{} must be {}", cited(member.key), missed),
                           member.text);
      if (member.key == "$ref" || member.key.ends_with("Ref")) refs_.emplace_back(&member, scope);
      if (keyword->shape == kSchema || (keyword->shape == kSchemaOrSchemas && !member.is_array())) {
        visit(member, scope);
      } else if (keyword->shape > kSchema) {
        for (const Json& item : member.items)
          if (keyword->shape != kDependencies || !item.is_array()) visit(item, scope);
      }
    }
  }

  const Json* target_of(const std::string& ref, const Scope& scope) {
    const std::string address = ref.substr(0, ref.find('#'));
    const std::string_view fragment = std::string_view(ref).substr(std::min(ref.size(), address.size() + 1));
    if (address.empty()) {
      // Generators give inner schemas an id, and still point from the root of the document.
      for (const Scope* at = &scope; at != nullptr; at = outer_[at])
        if (const Json* target = target_in(at->root, fragment)) return target;
      return nullptr;
    }
    for (const std::string& name : {address, address_in(scope, address), ref})
      if (const auto found = addresses_.find(name); found != addresses_.end())
        return target_in(found->second, fragment);
    return nullptr;
  }

  const Json* target_in(const Json* root, std::string_view fragment) {
    address_bytes_.spend(fragment.size());
    if (const auto found = anchors_.find({root, fragment}); found != anchors_.end()) return found->second;
    const Json* target =
        fragment.empty() || fragment.starts_with('/') ? follow_pointer(root, fragment) : nullptr;
    if (target == nullptr || (!target->is_object() && !target->is_bool())) return nullptr;
    visit(*target, scope_of_.at(root));  // it may lie under a key that is no keyword
    return target;
  }

  std::deque<Scope> scopes_;
  std::map<const Scope*, const Scope*> outer_;
  std::map<const Json*, const Scope*> scope_of_;
  std::map<std::string, const Json*> addresses_;
  std::map<std::pair<const Json*, std::string_view>, const Json*> anchors_;
  std::deque<std::pair<const Json*, const Scope*>> refs_;
  Allowance address_bytes_{kSourceBytesMax, "bytes of addresses"};
};

}  // namespace

JsonSchema::JsonSchema(const Source& source, Flaws& flaws) {
  Allowance values(kTokensMax, "JSON values");
  Flaws of_references;
  JsonLinker linker;
  for (const Referenced& one : source.references)
    in_reference(one.name, [&] {
      linker.add(documents_.emplace_back(read_json(one.text, values)), one.name, of_references);
    });
  const Json& root = documents_.emplace_back(read_json(source.text, values));
  if (!root.is_object() && !root.is_bool()) root.reject("a schema must be an object, true or false");
  linker.add(root, "", flaws);
  targets_ = linker.link();
}

std::string JsonSchema::lookup_key() const {
  std::set<std::string> referenced;
  for (std::size_t i = 0; i + 1 < documents_.size(); ++i) referenced.insert(compact(documents_[i], true));
  return fmt::format("{}\n{}", normalized(), fmt::join(referenced, "\n"));
}

// The data is JSON already. It loses its white space, so that a record is one line.
std::string JsonSchema::to_json(std::string_view data) const {
  check_json(data, false);
  std::string line;
  bool is_in_string = false;
  for (std::size_t i = 0; i < data.size(); ++i) {
    if (data[i] == '"') is_in_string = !is_in_string;
    if (is_in_string || data[i] > ' ') line += data[i];
    if (data[i] == '\\') line += data.at(++i);
  }
  return line;
}

}  // namespace kontiki::schema
