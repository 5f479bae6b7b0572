// Whether the reader's JSON Schema accepts every value of the writer's.
//
// A schema is a list of parts that must all hold: its own keywords, its `anyOf` and `oneOf`, and the parts of its `$ref`
// and `allOf`. Each part of the reader must follow from one part of the writer. A doubtful case is incompatible.
#include "schema/json/json_schema.h"
#include "schema/json/sameness.h"
#include "schema/json/scalars.h"

#include <algorithm>
#include <re2/re2.h>
#include <set>
#include <span>

namespace kontiki::schema {
namespace {

class JsonComparison {
 public:
  JsonComparison(const RefTargets& of_reader, const RefTargets& of_writer, Findings& findings)
      : sameness_(of_reader, of_writer, findings), findings_(findings) {}

  // Looks only at the writer's values of `types`.
  void compare(const Json& reader, const Json& writer, JsonTypes types = kAllTypes) {
    if (sameness_.same_schemas(reader, writer)) return;
    std::size_t position = 0;
    for (const Json* part : parts_of(reader)) require(*part, writer, types, position++);
  }

 private:
  using Parts = std::vector<const Json*>;  // an array stands for a choice among its schemas

  const Json& or_any(const Json* schema) const { return schema != nullptr ? *schema : any_; }

  Parts parts_of(const Json& schema) {
    Parts parts;
    std::set<const Json*> seen;
    for (Parts waiting{&schema}; !waiting.empty();) {
      const Json* one = waiting.back();
      waiting.pop_back();
      findings_.step();
      if (!seen.insert(one).second) continue;
      bool constrains = one->is_false();
      for (const Json& member : one->items) {
        const Keyword* keyword = keyword_named(member.key);
        findings_.step(keyword != nullptr ? member.text.size() : 0);
        if (const Json* target = member.key == "$ref" ? sameness_.target_of(member) : nullptr)
          waiting.push_back(target);
        else if (keyword != nullptr && (keyword->rule != Keyword::Rule::kStructure || member.key == "$ref"))
          constrains = true;
      }
      if (constrains) parts.push_back(one);
      for (const Json* choice : {one->find("anyOf"), one->find("oneOf")})
        if (choice != nullptr && choice->is_array()) parts.push_back(choice);
      for (const Json& inner : one->items_of("allOf")) waiting.push_back(&inner);
    }
    return parts;
  }

  JsonTypes types_of(const Json& part) {
    const auto [entry, is_new] = types_.emplace(&part, 0);
    if (is_new) entry->second = allowed_types(part);
    return entry->second;
  }

  // Most parts and branches keep their position from one version to the next, so `position` is tried first.
  void require(const Json& part, const Json& writer, JsonTypes types, std::size_t position) {
    Parts given = parts_of(writer);
    if (given.empty()) given.push_back(&any_);
    for (const Json* one : given) types &= types_of(*one);
    if (types == 0) return;
    if (part.is_array() && position < part.items.size() &&
        sameness_.same_schemas(part.items[position], writer))
      return;
    const Json& whole = given.size() == 1 && !given[0]->is_array() ? *given[0] : writer;
    const auto derive = [&](std::size_t i) {
      const Json& from = *given[(position + i) % given.size()];
      if (from.is_array()) return require_of_branches(part, from, writer, types);
      if (part.is_array()) return find_branches(part, whole, types, position);
      compare_keywords(part, from, types);
    };
    findings_.once({&part, &whole, types}, [&] {
      for (std::size_t i = 0; given.size() > 1 && i < given.size(); ++i)
        if (findings_.holds([&] { derive(i); })) return;
      derive(0);
    });
  }

  // `choice` is a part of `writer`.
  void require_of_branches(const Json& part, const Json& choice, const Json& writer, JsonTypes types) {
    if (part.is_array() && sameness_.same_keywords(&part, &choice)) return;
    if (part.is_array() && part.key == "oneOf" && choice.key == "anyOf" && part.items.size() > 1) {
      for (const Json& branch : part.items)
        if (findings_.holds([&] { compare(branch, writer, types); })) return;
      return findings_.fail("{reader} has oneOf, which is stricter than the anyOf of {writer}");
    }
    for (std::size_t i = 0; i < choice.items.size(); ++i) require(part, choice.items[i], types, i);
  }

  void find_branches(const Json& choice, const Json& writer, JsonTypes types, std::size_t position) {
    JsonTypes missing = 0;
    for (JsonTypes type = 1; type < kAllTypes; type *= 2) {
      const Json* closest = nullptr;
      bool is_read = (types & type) == 0;
      for (std::size_t i = 0; !is_read && i < choice.items.size(); ++i) {
        const Json& branch = choice.items[(position + i) % choice.items.size()];
        if (std::ranges::any_of(parts_of(branch),
                                [&](const Json* one) { return (types_of(*one) & type) == 0; }))
          continue;
        if (closest == nullptr) closest = &branch;
        is_read = findings_.holds([&] { compare(branch, writer, type); });
      }
      if (!is_read && closest != nullptr) compare(*closest, writer, type);
      if (!is_read && closest == nullptr) missing |= type;
    }
    if (missing != 0)
      findings_.fail("the {0} of {reader} has no branch for the {1} of {writer}", choice.key,
                     names_of_types(missing));
  }

  void compare_keywords(const Json& reader, const Json& writer, JsonTypes types) {
    if (reader.is_false()) return findings_.fail("{reader} forbids this, and {writer} allows it");
    if ((types & ~types_of(reader)) != 0)
      return findings_.fail("{reader} takes {0}, and {writer} allows {1}", names_of_types(types_of(reader)),
                            names_of_types(types));
    for (const Json& member : reader.items) compare_by_rule(member, reader, writer, types);
    compare_scalars(reader, writer, types, findings_);
    if ((types & kArrays) != 0) compare_items(reader, writer);
    if ((types & kObjects) == 0) return;
    compare_properties(reader, writer);
    compare_other_properties(reader, writer);
    compare_required(reader, writer);
  }

  void compare_by_rule(const Json& member, const Json& reader, const Json& writer, JsonTypes types) {
    const Keyword* keyword = keyword_named(member.key);
    findings_.step(keyword != nullptr ? member.text.size() : 0);
    if (keyword == nullptr || (keyword->types & types) == 0) return;
    const Json* written = writer.find(member.key);
    const bool must_stay = keyword->rule == Keyword::Rule::kSame ||
                           (member.key == "$ref" && sameness_.target_of(member) == nullptr);
    if (must_stay && !sameness_.same_keywords(&member, written)) fail_keyword(member, writer, findings_);
    if (keyword->rule == Keyword::Rule::kWider)
      findings_.at(member.key, [&] { compare(member, or_any(written)); });
    if (member.key == "not" && (written == nullptr || !findings_.holds([&] { compare(*written, member); })))
      fail_keyword(member, writer, findings_);
    for (const std::string_view tied : keyword->tied)
      if (!sameness_.same_keywords(reader.find(tied), writer.find(tied)))
        findings_.fail("'{0}' has changed, and the '{1}' of {reader} depends on it", tied, member.key);
  }

  // The schemas of an array's first items, and that of the others.
  std::pair<std::span<const Json>, const Json*> item_schemas(const Json& schema) const {
    const Json* items = schema.find("items");
    const bool is_tuple = items != nullptr && items->is_array();
    const Json* rest = is_tuple ? schema.find("additionalItems") : items;
    return {schema.items_of(is_tuple ? "items" : "prefixItems"),
            rest != nullptr ? rest : &or_any(schema.find("unevaluatedItems"))};
  }

  void compare_items(const Json& reader, const Json& writer) {
    const auto read = item_schemas(reader);
    const auto written = item_schemas(writer);
    const std::size_t count = std::max(read.first.size(), written.first.size());
    for (std::size_t i = 0; i <= count; ++i)
      findings_.at(i < count ? std::to_string(i) : "[]", [&] {
        compare(i < read.first.size() ? read.first[i] : *read.second,
                i < written.first.size() ? written.first[i] : *written.second);
      });
  }

  const Json& other_properties(const Json& schema) const {
    const Json* additional = schema.find("additionalProperties");
    return or_any(additional != nullptr ? additional : schema.find("unevaluatedProperties"));
  }

  // The schemas of `patternProperties` that hold for a property.
  Parts matching(const Json& schema, const std::string& name) {
    constexpr int kPatternBytesMax = 256 << 10;
    Parts found;
    for (const Json& one : schema.items_of("patternProperties")) {
      RE2::Options options(RE2::Quiet);
      options.set_max_mem(kPatternBytesMax);
      const auto [entry, is_new] = patterns_.try_emplace(one.key, one.key, options);
      findings_.step((is_new ? kPatternBytesMax : 0) + (1 + name.size()) * one.key.size());
      if (!entry->second.ok())
        findings_.fail(
            "the pattern {0} is beyond the syntax of RE2, so it is unknown whether it covers this property",
            cited(one.key));
      else if (RE2::PartialMatch(name, entry->second))
        found.push_back(&one);
    }
    return found;
  }

  void compare_properties(const Json& reader, const Json& writer) {
    const Json& read = or_any(reader.find("properties"));
    const Json& written = or_any(writer.find("properties"));
    for (const Json& property : read.items)
      findings_.at(property.key, [&] {
        if (const Json* before = written.find(property.key)) return compare(property, *before);
        const Parts patterns = matching(writer, property.key);
        const Json& allowed = patterns.empty() ? other_properties(writer) : *patterns[0];
        if (!parts_of(allowed).empty()) return compare(property, allowed);
        if (!findings_.is_lenient() && !parts_of(property).empty())
          findings_.fail(
              "only {reader} has this property, and the open object of {writer} allows any value for it; "
              "use \"additionalProperties\": false from the first version, or the compatibilityPolicy LENIENT");
      });
    const Json& written_patterns = or_any(writer.find("patternProperties"));
    const auto is_new = [&](const Json& pattern) { return written_patterns.find(pattern.key) == nullptr; };
    const bool has_new_patterns = std::ranges::any_of(reader.items_of("patternProperties"), is_new);
    for (const Json& property : written.items)
      findings_.at(property.key, [&] {
        const bool is_kept = read.find(property.key) != nullptr;
        if (is_kept && !has_new_patterns) return;
        const Parts patterns = matching(reader, property.key);
        for (const Json* pattern : patterns)
          if (is_new(*pattern)) compare(*pattern, property);
        if (is_kept || !patterns.empty() || property.is_false()) return;
        if (!other_properties(reader).is_false()) return compare(other_properties(reader), property);
        if (!findings_.is_lenient())
          findings_.fail("only {writer} has this property, and the closed object of {reader} forbids it");
      });
  }

  void compare_other_properties(const Json& reader, const Json& writer) {
    const Json& read = or_any(reader.find("patternProperties"));
    const Json& written = or_any(writer.find("patternProperties"));
    for (const Json& pattern : read.items)
      findings_.at(pattern.key, [&] {
        if (const Json* before = written.find(pattern.key)) return compare(pattern, *before);
        compare(pattern, other_properties(writer));
        for (const Json& other : written.items) compare(pattern, other);  // two patterns may overlap
      });
    for (const Json& pattern : written.items)
      findings_.at(pattern.key, [&] {
        if (read.find(pattern.key) == nullptr) compare(other_properties(reader), pattern);
      });
    findings_.at("additionalProperties",
                 [&] { compare(other_properties(reader), other_properties(writer)); });
  }

  std::set<std::string_view> further_names(const std::vector<Json>& read, const std::vector<Json>& written) {
    std::set<std::string_view> names;
    for (const auto* list : {&read, &written})
      for (const Json& name : *list) findings_.step(name.text.size());
    for (const Json& name : read) names.insert(name.text);
    for (const Json& name : written) names.erase(name.text);
    return names;
  }

  void compare_required(const Json& reader, const Json& writer) {
    for (const std::string_view name :
         further_names(reader.items_of("required"), writer.items_of("required")))
      if (or_any(or_any(reader.find("properties")).find(name)).find("default") == nullptr)
        findings_.at(name, [&] {
          findings_.fail(
              "{reader} requires this property without a default, and {writer} does not require it");
        });
    for (const std::string_view key : {"dependencies", "dependentRequired", "dependentSchemas"})
      for (const Json& needs : reader.items_of(key))
        findings_.at(needs.key, [&] {
          const Json& before = or_any(or_any(writer.find(key)).find(needs.key));
          if (!needs.is_array()) return compare(needs, before, kObjects);
          for (const std::string_view name :
               further_names(needs.items, (before.is_array() ? before : any_).items))
            findings_.fail("{reader} requires {0} beside this property, and {writer} does not", cited(name));
        });
  }

  JsonSameness sameness_;
  Findings& findings_;
  const Json any_{};
  std::map<const Json*, JsonTypes> types_;
  std::map<std::string_view, RE2> patterns_;
};

}  // namespace

void JsonSchema::check_reads(const Schema& writer, Findings& findings) const {
  const auto& other = dynamic_cast<const JsonSchema&>(writer);
  JsonComparison(targets_, other.targets_, findings).compare(documents_.back(), other.documents_.back());
}

}  // namespace kontiki::schema
