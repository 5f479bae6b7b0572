// JSON output of the commands.
#pragma once

#include "records/json_fields.h"
#include "toolkit/table.h"

#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::toolkit {

namespace json = boost::json;
using records::JsonFields;
using records::number_json;
using records::parse_json;

// Writes one line.
void print_json(std::FILE* out, const json::value& value);
// Writes a list as JSON or as a table. People get the line `if_empty` instead of a table without rows.
void print_rows(std::FILE* out, bool as_json, const json::array& rows, const Table& table,
                std::string_view if_empty);
}  // namespace kontiki::toolkit
