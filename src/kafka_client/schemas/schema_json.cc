#include "kafka_client/schemas/schema_json.h"

#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// Clients send null, {} or {"domainRules": []} for none.
bool has_json_content(const boost::json::value& value) {
  if (const auto* object = value.if_object())
    return std::ranges::any_of(*object, [](const auto& field) { return has_json_content(field.value()); });
  if (value.is_array()) return !value.get_array().empty();
  return value.is_string() ? !value.get_string().empty() : !value.is_null();
}

std::string schema_guid_text(const Uuid& guid) {
  std::string text = sasl::to_hex(as_text(std::as_bytes(std::span(guid.bytes))));
  for (const std::size_t at : {8u, 13u, 18u, 23u}) text.insert(at, 1, '-');
  return text;
}

}  // namespace

std::optional<Uuid> parse_schema_guid(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  Uuid guid;
  if (digits.size() != 2 * guid.bytes.size()) return std::nullopt;
  const char* at = digits.data();
  for (std::uint8_t& byte : guid.bytes) {
    if (std::from_chars(at, at + 2, byte, 16).ptr != at + 2) return std::nullopt;
    at += 2;
  }
  return guid.is_zero() ? std::nullopt : std::optional(guid);
}

boost::json::object schema_json(const StoredSchema& stored, std::string_view text) {
  boost::json::object all;
  all["guid"] = schema_guid_text(stored.guid);
  if (stored.type != kSchemaTypes.front()) all["schemaType"] = stored.type;
  boost::json::array references;
  for (const SchemaReference& one : stored.references)
    references.push_back(
        boost::json::object{{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  if (!references.empty()) all["references"] = std::move(references);
  all["schema"] = text;
  return all;
}

boost::json::object schema_json(const FoundSchema& found, std::string_view text) {
  boost::json::object all{
      {"subject", found.version.subject}, {"version", found.version.version}, {"id", found.version.id}};
  if (found.version.is_deleted) all["deleted"] = true;
  for (auto& field : schema_json(found.stored, text)) all[field.key()] = std::move(field.value());
  return all;
}

boost::json::object schema_config_json(const SchemaSettings& settings, std::string_view level_name) {
  boost::json::object all;
  if (!settings.level.empty()) all[level_name] = settings.level;
  if (!settings.policy.empty()) all["compatibilityPolicy"] = settings.policy;
  if (!settings.normalize.empty()) all["normalize"] = settings.normalize == "true";
  return all;
}

std::string schema_word_in(const records::JsonFields& fields, std::string_view name) {
  std::string word(fields.has(name) ? fields.text(name) : "");
  for (char& c : word) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return word;
}

SchemaOffer schema_offer_in(const records::JsonFields& fields, std::string& error) {
  SchemaOffer offer{.type = schema_word_in(fields, "schemaType"), .text = std::string(fields.text("schema"))};
  if (offer.type.empty()) offer.type = kSchemaTypes.front();
  if (!schema::format_named(offer.type)) fields.reject("schemaType", "AVRO, PROTOBUF or JSON");
  if (fields.has("id")) offer.id = static_cast<std::int32_t>(fields.number("id", -1, INT32_MAX));
  if (fields.has("version"))
    offer.version = std::max(0, static_cast<std::int32_t>(fields.number("version", -1, INT32_MAX)));
  for (const std::string_view name : {"ruleSet", "schemaTagsToAdd", "schemaTagsToRemove"})
    if (has_json_content(fields.field(name)))
      fields.reject(name, "empty, since Kontiki has no rules and tags");
  if (!fields.has("references")) return offer;
  for (const boost::json::value& one : fields.array("references")) {
    const records::JsonFields its(one, error);
    offer.references.push_back({std::string(its.text("name")), std::string(its.text("subject")),
                                static_cast<std::int32_t>(its.number("version", -1, INT32_MAX))});
    if (offer.references.size() > kSchemaReferencesMax) break;  // enough for the refusal
  }
  return offer;
}

SchemaSettings schema_config_in(const records::JsonFields& fields, std::string_view level_name) {
  SchemaSettings settings{schema_word_in(fields, level_name), schema_word_in(fields, "compatibilityPolicy")};
  if (fields.has("normalize")) settings.normalize = fields.flag("normalize") ? "true" : "false";
  for (const std::string_view name : {"alias", "compatibilityGroup", "defaultRuleSet", "overrideRuleSet"})
    if (has_json_content(fields.field(name)))
      fields.reject(name, "empty, since Kontiki has no aliases, groups and rules");
  return settings;
}

Outcome<> add_schema_json(const boost::json::value& version, SchemaSet& into) {
  std::string error;
  const records::JsonFields fields(version, error);
  const SchemaOffer offer = schema_offer_in(fields, error);
  const SchemaVersion one{std::string(fields.text("subject")), offer.version, offer.id,
                          fields.flag("deleted")};
  if (one.id < 0 || one.version < 1) fields.reject(one.id < 0 ? "id" : "version", "a number from 1 on");
  auto stored = packed_schema(offer.type, offer.text, offer.references);
  if (!stored) return unexpected(stored.error());
  const auto guid = fields.has("guid") ? parse_schema_guid(fields.text("guid")) : stored->guid;
  if (!guid) fields.reject("guid", "a GUID");
  if (!error.empty()) return refuse(Code::kBadRequest, error);
  stored->id = one.id;
  stored->guid = *guid;
  if (into.schemas.contains(one.id) && !into.schemas.at(one.id).is_same(*stored))
    return refuse(Code::kConflict, fmt::format("the id {} names two different schemas", one.id));
  into.add({.versions = {one}, .schemas = {std::move(*stored)}});
  return {};
}

}  // namespace kontiki::kafka_client
