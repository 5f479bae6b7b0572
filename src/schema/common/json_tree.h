// Json: a value of a schema's text. Boost.JSON checks the syntax. Its own tree has no lines and rounds numbers, so this
// one keeps the place of each value and the digits of each number.
#pragma once

#include "schema/common/fault.h"

namespace kontiki::schema {

struct Json {
  enum class Kind : std::uint8_t { kNull, kBool, kNumber, kString, kArray, kObject };

  Kind kind = Kind::kObject;
  Place place;
  std::string key;                    // of an object's member
  std::string text;                   // a string without escapes, or another scalar as written
  std::vector<Json> items;            // elements or members, as written
  std::vector<std::uint32_t> by_key;  // an object's indexes of `items`

  bool is_null() const { return kind == Kind::kNull; }
  bool is_bool() const { return kind == Kind::kBool; }
  bool is_true() const { return is_bool() && text == "true"; }
  bool is_false() const { return is_bool() && text == "false"; }
  bool is_number() const { return kind == Kind::kNumber; }
  bool is_string() const { return kind == Kind::kString; }
  bool is_array() const { return kind == Kind::kArray; }
  bool is_object() const { return kind == Kind::kObject; }
  std::optional<std::int64_t> integer() const;
  long double number() const;

  const Json* find(std::string_view name) const;
  // The items of a member; none if it is absent.
  const std::vector<Json>& items_of(std::string_view name) const;
  [[noreturn]] void reject(std::string message) const { throw Fault{std::move(message), place}; }
};

// Both throw a Fault. A schema may have comments, as Avro's Java library allows them.
Json read_json(std::string_view text, Allowance& values);
void check_json(std::string_view text, bool allows_comments);

std::string json_string(std::string_view text);
std::string compact(const Json& value, bool sorts_keys);

}  // namespace kontiki::schema
