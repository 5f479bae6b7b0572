#include "records/json_fields.h"

#include "records/json_escapes.h"

#include <boost/json/parser.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace kontiki::records {
namespace {

// Both count from 1, and in bytes.
std::string position_after(std::string_view text) {
  const auto lines = std::ranges::count(text, '\n');
  if (lines == 0) return fmt::format("byte {}", text.size() + 1);
  return fmt::format("line {}, column {}", lines + 1, text.size() - text.rfind('\n'));
}

Result<json::value, std::string> parse_as_written(std::string_view text, const json::storage_ptr& storage) {
  boost::system::error_code error;
  json::parse_options lenient;
  lenient.allow_invalid_utf8 = true;
  lenient.max_depth = 256;                // messages are JSON, too
  std::array<unsigned char, 4096> stack;  // a short text needs no other
  json::parser parser(json::storage_ptr(), lenient, stack.data(), stack.size());
  parser.reset(storage);
  const std::size_t read = parser.write(text, error);
  if (!error) return parser.release();
  return unexpected(
      fmt::format("it is not JSON: {} at {}", error.message(), position_after(text.substr(0, read))));
}

// Returns false if a name has a mask, because names cannot be changed.
bool unmask_strings(json::value& value) {
  if (json::string* text = value.if_string()) unmask({text->data(), text->size()});
  if (json::array* items = value.if_array()) return std::ranges::all_of(*items, unmask_strings);
  if (json::object* fields = value.if_object())
    for (auto& field : *fields)
      if (has_masks(field.key()) || !unmask_strings(field.value())) return false;
  return true;
}

}  // namespace

Result<json::value, std::string> parse_json(std::string_view text, const json::storage_ptr& storage) {
  if (const auto masked = with_masked_escapes(text))
    if (auto parsed = parse_as_written(*masked, storage); parsed && unmask_strings(*parsed)) return parsed;
  auto parsed = parse_as_written(text, storage);
  if (parsed || !text.contains("\\u")) return parsed;
  return parse_as_written(without_half_surrogates(text), storage);
}

json::value number_json(std::int64_t number) {
  return number < 0 ? json::value(nullptr) : json::value(number);
}

JsonFields::JsonFields(const json::value& value, std::string& error)
    : object_(value.if_object()), error_(error) {
  if (object_ == nullptr && error_.empty()) error_ = "a JSON object is expected";
}

const json::value& JsonFields::field(std::string_view name) const {
  static const json::value kMissing;
  const json::value* found = object_ == nullptr ? nullptr : object_->if_contains(name);
  return found == nullptr ? kMissing : *found;
}

void JsonFields::reject(std::string_view name, std::string_view expected) const {
  if (error_.empty()) error_ = fmt::format("\"{}\" must be {}", name, expected);
}

bool JsonFields::has(std::string_view name) const {
  return !field(name).is_null();
}

std::string_view JsonFields::text(std::string_view name) const {
  if (const json::string* found = field(name).if_string()) return {found->data(), found->size()};
  reject(name, "a string");
  return "";
}

std::int64_t JsonFields::number(std::string_view name, std::int64_t low, std::int64_t high) const {
  const std::int64_t* found = field(name).if_int64();
  if (found != nullptr && *found >= low && *found <= high) return *found;
  reject(name, fmt::format("a whole number from {} to {}", low, high));
  return low;
}

bool JsonFields::flag(std::string_view name) const {
  if (const bool* found = field(name).if_bool()) return *found;
  if (has(name)) reject(name, "true or false");
  return false;
}

const json::array& JsonFields::array(std::string_view name) const {
  static const json::array kNone;
  if (const json::array* found = field(name).if_array()) return *found;
  reject(name, "an array");
  return kNone;
}

std::map<std::string, std::string> JsonFields::texts(std::string_view name) const {
  std::map<std::string, std::string> all;
  if (!field(name).is_object()) {
    reject(name, "an object");
    return all;
  }
  const JsonFields inner(field(name), error_);
  for (const auto& entry : *inner.object_) all[std::string(entry.key())] = inner.text(entry.key());
  return all;
}

}  // namespace kontiki::records
