#include "schema/avro/avro_schema.h"

#include <algorithm>
#include <utility>

namespace kontiki::schema {
namespace {

std::optional<AvroKind> avro_kind_named(std::string_view name, AvroKind last) {
  if (name == "error") name = "record";
  const auto kind = static_cast<AvroKind>(std::ranges::find(kAvroKindNames, name) - kAvroKindNames.begin());
  return kind <= last ? std::optional(kind) : std::nullopt;
}

const Json& needed_member(const Json& object, std::string_view key) {
  const Json* member = object.find(key);
  if (member == nullptr) object.reject(fmt::format("an object with \"{}\" is expected here", key));
  return *member;
}

std::string_view string_in(const Json& value) {
  if (!value.is_string())
    value.reject(fmt::format("{} must be a string", value.key.empty() ? "this" : cited(value.key)));
  return value.text;
}

const std::vector<Json>& array_in(const Json& value) {
  if (!value.is_array()) value.reject(fmt::format("{} must be an array", cited(value.key)));
  return value.items;
}

const std::vector<Json>& aliases_in(const Json& object) {
  if (const Json* aliases = object.find("aliases"); aliases != nullptr && !aliases->is_null())
    for (const Json& alias : array_in(*aliases)) string_in(alias);
  return object.items_of("aliases");
}

bool is_avro_value(const AvroType& type, const Json& value, Allowance& steps) {
  using enum AvroKind;
  steps.spend(1 + type.fields.size() + value.text.size() / 64);
  switch (type.kind) {
    case kNull:
      return value.is_null();
    case kBoolean:
      return value.is_bool();
    case kInt:
      return std::in_range<std::int32_t>(value.integer().value_or(INT64_MAX));
    case kLong:
      return value.integer().has_value();
    case kFloat:
    case kDouble:
      return value.is_number() || value.text == "NaN" || value.text == "Infinity" ||
             value.text == "-Infinity";
    case kBytes:
    case kString:
    case kFixed:
      return value.is_string();
    case kEnum:
      return value.is_string() && type.members.contains(value.text);
    case kArray:
    case kMap:
      return (type.kind == kArray ? value.is_array() : value.is_object()) &&
             std::ranges::all_of(
                 value.items, [&](const Json& item) { return is_avro_value(*type.inner[0], item, steps); });
    case kRecord:
      return value.is_object() && std::ranges::all_of(type.fields, [&](const AvroType::Field& field) {
               const Json* given = value.find(field.name);
               return given != nullptr ? is_avro_value(*field.type, *given, steps)
                                       : field.json->find("default") != nullptr;
             });
    case kUnion:
      return std::ranges::any_of(
          type.inner, [&](const AvroType* branch) { return is_avro_value(*branch, value, steps); });
  }
  return false;
}

class AvroParser {
 public:
  explicit AvroParser(std::deque<AvroType>& types) : types_(types) {}

  const AvroType* read_document(const Json& document, Flaws& flaws) {
    flaws_ = &flaws;
    const std::size_t first = types_.size();
    for (std::size_t i = first; i > 0 && !types_[i - 1].is_referenced; --i)
      types_[i - 1].is_referenced = true;
    const AvroType* root = read(document, "");
    Allowance steps(kStepsMax, "steps to check defaults");
    for (std::size_t i = first; !flaws.are_ignored() && i < types_.size(); ++i)
      for (const AvroType::Field& field : types_[i].fields)
        if (const Json* value = field.json->find("default");
            value != nullptr && !is_avro_value(*field.type, *value, steps))
          flaws.note(value->place,
                     fmt::format("the default of the field {} does not fit its type, {}", cited(field.name),
                                 field.type->shown()),
                     compact(*value, true));
    return root;
  }

 private:
  const AvroType* read(const Json& json, std::string_view space) {
    using enum AvroKind;
    if (json.is_array()) return read_union(json, space);
    if (!json.is_string() && !json.is_object())
      json.reject("a type must be a name in quotes, an object or an array");
    const Json& name = json.is_object() ? needed_member(json, "type") : json;
    const auto kind = avro_kind_named(string_in(name), json.is_object() ? kFixed : kString);
    if (!kind) return known(name, space);
    AvroType& type = add(*kind, json);
    if (*kind >= kRecord) define(type, space);
    if (*kind == kArray || *kind == kMap)
      type.inner.push_back(read(needed_member(json, *kind == kArray ? "items" : "values"), space));
    if (*kind == kRecord) read_fields(type);
    if (*kind == kEnum) read_symbols(type);
    if (*kind == kFixed) {
      const Json& size = needed_member(json, "size");
      type.size = static_cast<std::size_t>(size.integer().value_or(-1));
      if (type.size > INT32_MAX) size.reject("'size' must be a whole number from 0 to 2147483647");
    }
    return &type;
  }

  AvroType& add(AvroKind kind, const Json& json) {
    AvroType& type = types_.emplace_back();
    type.kind = kind;
    type.json = &json;
    return type;
  }

  std::string qualified(std::string_view name, std::string_view space) {
    name_bytes_.spend(name.size() + space.size());
    if (name.rfind('.') == 0) return std::string(name.substr(1));
    return name.contains('.') || space.empty() ? std::string(name) : fmt::format("{}.{}", space, name);
  }

  const AvroType* known(const Json& name, std::string_view space) {
    auto found = named_.find(qualified(name.text, space));
    if (found == named_.end()) found = named_.find(name.text);
    if (found == named_.end() || name.text.starts_with('.'))
      name.reject(fmt::format("the type {} is unknown; define it before its use, or add a reference",
                              cited(name.text)));
    return found->second;
  }

  // Letters beyond ASCII pass, as in Avro's Java library.
  void check_name(std::string_view name, const Json& where) const {
    const auto is_letter = [](char c) {
      return c == '_' || (c & 0x80) != 0 || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
    };
    const auto is_part = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
    if (!name.empty() && is_letter(name.front()) && std::ranges::all_of(name, is_part)) return;
    const std::string message = fmt::format(
        "the name {} must consist of letters, digits and '_', and not begin with a digit", cited(name));
    if (name.empty()) where.reject(message);
    flaws_->note(where.place, message);
  }

  // Several references may each spell out a type that they share. So only a second definition in one text is wrong.
  void define(AvroType& type, std::string_view space) {
    const Json& name = needed_member(*type.json, "name");
    if (const Json* own = type.json->find("namespace"); own != nullptr && !own->is_null())
      space = string_in(*own);
    type.full_name = qualified(string_in(name), space);
    check_name(type.name(), name);
    if (type.full_name.starts_with('.')) name.reject("a namespace must not begin with a dot");
    const AvroType*& entry = named_[type.full_name];
    if ((entry != nullptr && !entry->is_referenced) || avro_kind_named(type.full_name, AvroKind::kString))
      name.reject(
          fmt::format("the type {} is already defined; refer to it by its name", cited(type.full_name)));
    entry = &type;
    for (const Json& alias : aliases_in(*type.json)) type.aliases.insert(qualified(alias.text, type.space()));
  }

  void add_member(AvroType& type, const Json& name) const {
    check_name(string_in(name), name);
    if (!type.members.emplace(name.text, type.members.size()).second)
      name.reject(fmt::format("the {} has {} twice", type.shown(), cited(name.text)));
  }

  void read_fields(AvroType& type) {
    for (const Json& field : array_in(needed_member(*type.json, "fields"))) {
      const Json& name = needed_member(field, "name");
      add_member(type, name);
      aliases_in(field);
      if (const Json* order = field.find("order"); order != nullptr && order->text != "ascending" &&
                                                   order->text != "descending" && order->text != "ignore")
        flaws_->note(order->place, "'order' must be ascending, descending or ignore", order->text);
      type.fields.push_back({name.text, read(needed_member(field, "type"), type.space()), &field});
    }
  }

  void read_symbols(AvroType& type) const {
    for (const Json& symbol : array_in(needed_member(*type.json, "symbols"))) add_member(type, symbol);
    const Json* fallback = type.json->find("default");
    if (fallback != nullptr && !fallback->is_null() &&
        !(fallback->is_string() && type.members.contains(fallback->text)))
      flaws_->note(fallback->place,
                   fmt::format("the default of the {} must be one of its symbols", type.shown()),
                   fallback->text);
  }

  const AvroType* read_union(const Json& json, std::string_view space) {
    AvroType& type = add(AvroKind::kUnion, json);
    std::set<std::pair<AvroKind, std::string_view>> seen;
    for (const Json& item : json.items) {
      if (item.is_array()) item.reject("a union must not hold another union");
      const AvroType* branch = type.inner.emplace_back(read(item, space));
      if (!seen.emplace(branch->kind, branch->full_name).second)
        item.reject(fmt::format("the union has {} twice", branch->shown()));
    }
    return &type;
  }

  std::deque<AvroType>& types_;
  std::map<std::string_view, const AvroType*> named_;
  Allowance name_bytes_{kSourceBytesMax, "bytes of full names"};
  Flaws* flaws_ = nullptr;  // of the document that is being read
};

}  // namespace

AvroSchema::AvroSchema(const Source& source, Flaws& flaws) {
  Allowance values(kTokensMax, "JSON values");
  Flaws of_references;
  AvroParser parser(types_);
  for (const Referenced& one : source.references)
    in_reference(one.name, [&] {
      parser.read_document(documents_.emplace_back(read_json(one.text, values)), of_references);
    });
  root_ = parser.read_document(documents_.emplace_back(read_json(source.text, values)), flaws);
}

}  // namespace kontiki::schema
