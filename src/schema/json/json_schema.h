// JsonSchema: the documents of a JSON Schema and its references, with the target of each `$ref`.
#pragma once

#include "schema/common/flaws.h"
#include "schema/common/json_tree.h"

#include <deque>
#include <map>

namespace kontiki::schema {

// From the value of a `$ref` to its schema. A meta-schema has no entry, nor has a URL in an imported schema.
using RefTargets = std::map<const Json*, const Json*>;

class JsonSchema final : public Schema {
 public:
  JsonSchema(const Source& source, Flaws& flaws);  // throws a Fault
  JsonSchema(const JsonSchema&) = delete;
  JsonSchema& operator=(const JsonSchema&) = delete;

  Format format() const override { return Format::kJson; }
  std::string canonical() const override { return compact(documents_.back(), false); }
  std::string normalized() const override { return compact(documents_.back(), true); }
  std::string lookup_key() const override;
  void check_reads(const Schema& writer, Findings& findings) const override;

 private:
  std::string to_json(std::string_view data) const override;

  std::deque<Json> documents_;  // its own is the last
  RefTargets targets_;
};

}  // namespace kontiki::schema
