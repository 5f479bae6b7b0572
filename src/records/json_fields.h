// Checked access to JSON input. Pure.
#pragma once

#include "base/result.h"

#include <boost/json/value.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::records {

namespace json = boost::json;

// Null for a negative number, which means "not known".
json::value number_json(std::int64_t number);

// Strings need not be UTF-8, because names of headers and groups are written as they are. Half of a surrogate
// pair becomes U+FFFD: RFC 8259 allows it, and JavaScript writes it for a text that was cut inside an emoji.
Result<json::value, std::string> parse_json(std::string_view text, const json::storage_ptr& storage = {});

// Reads the fields of an object. A field that is missing or has the wrong type yields an empty value and sets `error`,
// so the caller checks once at the end. `value` and `error` must outlive it.
class JsonFields {
 public:
  JsonFields(const json::value& value, std::string& error);

  bool has(std::string_view name) const;  // and it is not null
  std::string_view text(std::string_view name) const;
  std::int64_t number(std::string_view name, std::int64_t low, std::int64_t high) const;
  bool flag(std::string_view name) const;  // false if it is missing
  const json::array& array(std::string_view name) const;
  std::map<std::string, std::string> texts(std::string_view name) const;
  void reject(std::string_view name, std::string_view expected) const;
  const json::value& field(std::string_view name) const;  // null if it is missing

 private:
  const json::object* object_;
  std::string& error_;
};

}  // namespace kontiki::records
