// Shape: the fields of a request or of an answer. Handlers see both as JSON objects; forms and XML derive from the
// shape. Pure.
#pragma once

#include "gateway/sqs/faults.h"
#include "records/json_fields.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::gateway::sqs {

namespace json = boost::json;

struct Field;
using Shape = std::vector<Field>;

struct Field {
  enum class Kind : std::uint8_t { kText, kNumber, kList, kMap };

  std::string_view name = {};
  Kind kind = Kind::kText;
  bool is_required = false;
  // Of a list or a map.
  std::string_view item = {};     // the name of one item in forms and XML
  Shape members = {};             // of each item; none: items are texts
  std::string_view key = "Name";  // the name of a map's key in forms and XML
};

// Refuses unknown fields, missing ones and wrong types. It drops nulls, and turns a number that came as text into a number.
Outcome<> conform(json::object& object, const Shape& shape);

// These read an object that conforms. A missing field is empty.
std::optional<std::string_view> text_in(const json::object& object, std::string_view name);
Outcome<std::optional<std::int32_t>> number_in(const json::object& object, std::string_view name,
                                               std::int32_t low, std::int32_t high);
const json::array& list_in(const json::object& object, std::string_view name);
const json::object& map_in(const json::object& object, std::string_view name);

std::optional<std::int64_t> whole_number_of(std::string_view text);

}  // namespace kontiki::gateway::sqs
