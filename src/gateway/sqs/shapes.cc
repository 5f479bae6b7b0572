#include "gateway/sqs/shapes.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kontiki::gateway::sqs {
namespace {

Outcome<> conform_item(json::value& item, const Field& field) {
  if (!field.members.empty()) {
    if (item.is_object()) return conform(item.get_object(), field.members);
    return invalid(fmt::format("Each item of {} must be an object.", field.name));
  }
  // Clients in languages without types pass attributes on as the program wrote them.
  if (item.is_int64() || item.is_bool()) item = json::serialize(item);
  if (item.is_string()) return {};
  return invalid(fmt::format("{} must hold text.", field.name));
}

Outcome<> conform_value(json::value& value, const Field& field) {
  switch (field.kind) {
    case Field::Kind::kText:
      return conform_item(value, field);
    case Field::Kind::kNumber:
      if (value.is_string())
        if (const auto number = whole_number_of(value.get_string())) value = *number;
      if (value.is_int64()) return {};
      return invalid(fmt::format("{} must be a whole number.", field.name));
    case Field::Kind::kList:
      if (!value.is_array()) return invalid(fmt::format("{} must be a list.", field.name));
      for (json::value& item : value.get_array())
        if (Outcome<> outcome = conform_item(item, field); !outcome) return outcome;
      return {};
    case Field::Kind::kMap:
      if (value.is_array() && value.get_array().empty()) value.emplace_object();  // as PHP writes it
      if (!value.is_object()) return invalid(fmt::format("{} must be an object.", field.name));
      for (auto& entry : value.get_object())
        if (Outcome<> outcome = conform_item(entry.value(), field); !outcome) return outcome;
      return {};
  }
  return {};
}

}  // namespace

Outcome<> conform(json::object& object, const Shape& shape) {
  for (const auto& entry : object)
    if (std::ranges::count(shape, std::string_view(entry.key()), &Field::name) == 0)
      return invalid(fmt::format("The parameter {} is unknown here.", quoted_text(entry.key())));
  for (const Field& field : shape) {
    json::value* value = object.if_contains(field.name);
    if (value != nullptr && !value->is_null()) {
      if (Outcome<> outcome = conform_value(*value, field); !outcome) return outcome;
    } else if (field.is_required) {
      return fault(Fault::kMissingParameter,
                   fmt::format("The request must contain the parameter {}.", field.name));
    } else if (value != nullptr) {
      object.erase(field.name);
    }
  }
  return {};
}

std::optional<std::string_view> text_in(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr) return std::nullopt;
  return std::string_view(value->get_string());
}

Outcome<std::optional<std::int32_t>> number_in(const json::object& object, std::string_view name,
                                               std::int32_t low, std::int32_t high) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr) return std::nullopt;
  const std::int64_t number = value->get_int64();
  if (number >= low && number <= high) return static_cast<std::int32_t>(number);
  return invalid(fmt::format("{} must be from {} to {}, not {}.", name, low, high, number));
}

const json::array& list_in(const json::object& object, std::string_view name) {
  static const json::array kNone;
  const json::value* value = object.if_contains(name);
  return value == nullptr ? kNone : value->get_array();
}

const json::object& map_in(const json::object& object, std::string_view name) {
  static const json::object kNone;
  const json::value* value = object.if_contains(name);
  return value == nullptr ? kNone : value->get_object();
}

std::optional<std::int64_t> whole_number_of(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace kontiki::gateway::sqs
