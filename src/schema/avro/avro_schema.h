// AvroSchema: the graph of an Avro schema's types. It follows the Avro specification 1.12.
#pragma once

#include "schema/common/flaws.h"
#include "schema/common/json_tree.h"

#include <array>
#include <deque>
#include <map>
#include <set>

namespace kontiki::schema {

enum class AvroKind : std::uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kArray,
  kMap,
  kRecord,
  kEnum,
  kFixed,
  kUnion
};
constexpr std::array<std::string_view, 14> kAvroKindNames{"null",   "boolean", "int",    "long",  "float",
                                                          "double", "bytes",   "string", "array", "map",
                                                          "record", "enum",    "fixed",  "union"};

struct AvroType {
  struct Field {
    std::string_view name;
    const AvroType* type = nullptr;
    const Json* json = nullptr;
  };

  AvroKind kind = AvroKind::kNull;
  const Json* json = nullptr;  // its definition
  bool is_referenced = false;  // a reference defines it
  std::string full_name;
  std::set<std::string> aliases;  // full names
  std::vector<Field> fields;
  std::map<std::string_view, std::size_t> members;  // the positions of fields or symbols
  std::vector<const AvroType*> inner;               // a union's branches, or the one type of items or values
  std::size_t size = 0;                             // of a fixed

  bool is_named() const { return !full_name.empty(); }
  std::string_view name() const { return std::string_view(full_name).substr(full_name.rfind('.') + 1); }
  std::string_view space() const {
    return std::string_view(full_name).substr(0, full_name.contains('.') ? full_name.rfind('.') : 0);
  }
  std::string_view kind_name() const { return kAvroKindNames[static_cast<std::size_t>(kind)]; }
  std::string shown() const {
    return is_named() ? fmt::format("{} {}", kind_name(), cited(full_name)) : std::string(kind_name());
  }
};

class AvroSchema final : public Schema {
 public:
  AvroSchema(const Source& source, Flaws& flaws);  // throws a Fault
  AvroSchema(const AvroSchema&) = delete;
  AvroSchema& operator=(const AvroSchema&) = delete;

  Format format() const override { return Format::kAvro; }
  std::string canonical() const override;
  std::string normalized() const override;
  std::string lookup_key() const override;
  void check_reads(const Schema& writer, Findings& findings) const override;

 private:
  std::string to_json(std::string_view data) const override;

  std::deque<Json> documents_;
  std::deque<AvroType> types_;  // they point into `documents_` and to each other
  const AvroType* root_ = nullptr;
};

}  // namespace kontiki::schema
