#include "schema/json/keywords.h"

#include <array>
#include <cmath>
#include <map>

namespace kontiki::schema {
namespace {

constexpr std::array<std::pair<std::string_view, JsonTypes>, 7> kJsonTypeNames{{{"null", kNulls},
                                                                                {"boolean", kBooleans},
                                                                                {"number", kNumbers},
                                                                                {"integer", kIntegers},
                                                                                {"string", kStrings},
                                                                                {"array", kArrays},
                                                                                {"object", kObjects}}};

JsonTypes type_of_value(const Json& value) {
  if (value.is_number()) return std::floor(value.number()) == value.number() ? kIntegers : kFractions;
  constexpr std::array kByKind{kNulls, kBooleans, kNumbers, kStrings, kArrays, kObjects};
  return kByKind[static_cast<std::size_t>(value.kind)];
}

}  // namespace

JsonTypes json_types_named(std::string_view name) {
  for (const auto& [known, types] : kJsonTypeNames)
    if (known == name) return types;
  return 0;
}

std::string names_of_types(JsonTypes types) {
  if (types == kAllTypes) return "any type";
  std::string names;
  for (const auto& [name, some] : kJsonTypeNames) {
    if ((types & (some == kNumbers ? kFractions : some)) == 0) continue;
    names.append(names.empty() ? "" : " or ").append(name);
    types &= ~some;
  }
  return names.empty() ? "no type" : names;
}

JsonTypes allowed_types(const Json& schema) {
  JsonTypes types = schema.is_false() ? 0 : kAllTypes;
  if (const Json* type = schema.find("type")) {
    types = json_types_named(type->text);
    for (const Json& one : type->items) types |= json_types_named(one.text);
  }
  if (const Json* value = schema.find("const")) types &= type_of_value(*value);
  if (const Json* values = schema.find("enum")) {
    JsonTypes listed = 0;
    for (const Json& value : values->items) listed |= type_of_value(value);
    types &= listed;
  }
  return types;
}

const Keyword* keyword_named(std::string_view name) {
  using enum Keyword::Shape;
  using enum Keyword::Rule;
  static const std::vector<std::string_view> kEvaluating{"$ref", "allOf", "anyOf",    "oneOf",           "if",
                                                         "then", "else",  "contains", "dependentSchemas"};
  static const std::map<std::string_view, Keyword> kKeywords{
      {"$ref", {kString, kStructure}},
      {"$defs", {kSchemaMap, kStructure}},
      {"definitions", {kSchemaMap, kStructure}},
      {"allOf", {kSchemas, kStructure}},
      {"anyOf", {kSchemas, kStructure}},
      {"oneOf", {kSchemas, kStructure}},
      {"$dynamicRef", {kString, kSame}},
      {"$recursiveRef", {kString, kSame}},
      {"type", {kTypes, kOwn}},
      {"enum", {kArray, kOwn}},
      {"const", {kAny, kOwn}},
      {"not", {kSchema, kOwn}},
      {"if", {kSchema, kSame}},
      {"then", {kSchema, kWider}},
      {"else", {kSchema, kWider}},
      {"minimum", {kNumber, kOwn}},
      {"maximum", {kNumber, kOwn}},
      {"exclusiveMinimum", {kNumberOrBool, kOwn}},
      {"exclusiveMaximum", {kNumberOrBool, kOwn}},
      {"multipleOf", {kNumber, kOwn}},
      {"minLength", {kNumber, kLower, kStrings}},
      {"maxLength", {kNumber, kUpper, kStrings}},
      {"pattern", {kString, kSame, kStrings}},
      {"format", {kString, kSame, kStrings}},
      {"items", {kSchemaOrSchemas, kOwn}},
      {"prefixItems", {kSchemas, kOwn}},
      {"additionalItems", {kSchema, kOwn}},
      {"unevaluatedItems", {kSchema, kOwn, kArrays, kEvaluating}},
      {"minItems", {kNumber, kLower, kArrays}},
      {"maxItems", {kNumber, kUpper, kArrays}},
      {"uniqueItems", {kBool, kOwn}},
      {"contains", {kSchema, kSame, kArrays, {"minContains"}}},
      {"minContains", {kNumber, kLower, kArrays}},
      {"maxContains", {kNumber, kUpper, kArrays}},
      {"properties", {kSchemaMap, kOwn}},
      {"patternProperties", {kSchemaMap, kOwn}},
      {"additionalProperties", {kSchema, kOwn}},
      {"unevaluatedProperties", {kSchema, kOwn, kObjects, kEvaluating}},
      {"propertyNames", {kSchema, kWider, kObjects}},
      {"required", {kNames, kOwn}},
      {"minProperties", {kNumber, kLower, kObjects}},
      {"maxProperties", {kNumber, kUpper, kObjects}},
      {"dependencies", {kDependencies, kOwn}},
      {"dependentRequired", {kDependencies, kOwn}},
      {"dependentSchemas", {kSchemaMap, kOwn}},
  };
  const auto found = kKeywords.find(name);
  return found == kKeywords.end() ? nullptr : &found->second;
}

}  // namespace kontiki::schema
