// JSON output of the commands, and checked access to JSON input.
#pragma once

#include "client/terminal/table.h"

#include <boost/json/value.hpp>

#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::client {

namespace json = boost::json;

// Writes one line.
void print_json(std::FILE* out, const json::value& value);
// Writes a list as JSON or as a table. People get the line `if_empty` instead of a table without rows.
void print_rows(std::FILE* out, bool as_json, const json::array& rows, const Table& table,
                std::string_view if_empty);
// Null for a negative number, which means "not known".
json::value number_json(std::int64_t number);

// Strings need not be UTF-8, because names of headers and groups are written as they are.
Result<json::value, std::string> parse_json(std::string_view text);

// Reads the fields of an object. A field that is missing or has the wrong type yields an empty value and sets `error`,
// so the caller checks once at the end. `value` and `error` must outlive it.
class JsonFields {
 public:
  JsonFields(const json::value& value, std::string& error);

  bool has(std::string_view name) const;  // and it is not null
  std::string_view text(std::string_view name) const;
  std::int64_t number(std::string_view name, std::int64_t low, std::int64_t high) const;
  const json::array& array(std::string_view name) const;
  std::map<std::string, std::string> texts(std::string_view name) const;
  void reject(std::string_view name, std::string_view expected) const;

 private:
  const json::value& field(std::string_view name) const;

  const json::object* object_;
  std::string& error_;
};

}  // namespace kontiki::client
