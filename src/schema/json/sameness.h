// JsonSameness: whether two parts of JSON Schemas have the same constraints. Annotations such as descriptions do not count,
// and `$ref` is followed. It lives for one comparison, and looks at each pair of values once, without recursion.
#pragma once

#include "schema/common/findings.h"
#include "schema/json/json_schema.h"

namespace kontiki::schema {

class JsonSameness {
 public:
  JsonSameness(const RefTargets& of_reader, const RefTargets& of_writer, Findings& findings)
      : of_reader_(of_reader), of_writer_(of_writer), findings_(findings) {}

  // Null unless `ref` is the value of a `$ref` whose schema is known.
  const Json* target_of(const Json& ref) const;
  bool same_schemas(const Json& a, const Json& b) { return holds({&a, &b, Role::kSchema}); }
  // Of the values of one keyword. Null: the keyword is absent.
  bool same_keywords(const Json* a, const Json* b);

 private:
  enum class Role : std::uint8_t { kData, kSchema, kSchemas };
  using Pair = std::tuple<const Json*, const Json*, Role>;
  struct Verdict {
    bool differs = false;
    std::vector<Verdict*> dependents;  // they differ if this pair does
  };

  static std::optional<Role> role_of(const Json& member);
  bool holds(const Pair& root);
  std::optional<std::vector<Pair>> inner_pairs(const Pair& pair);

  const RefTargets& of_reader_;
  const RefTargets& of_writer_;
  Findings& findings_;
  std::map<Pair, Verdict> verdicts_;  // Invariant: final between two calls; bounded by kStepsMax
};

}  // namespace kontiki::schema
