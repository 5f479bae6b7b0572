#include "gateway/sqs/unknown_names.h"

#include "base/utf8.h"
#include "gateway/calls/names.h"

#include <algorithm>

namespace kontiki::gateway::sqs {
namespace {

bool note_if_unknown(Call& call, std::string_view name, const Shape& shape) {
  constexpr std::size_t kShownBytesMax = 100;
  const auto is_named = [&](const Field& field) { return name == field.name || name == field.item; };
  const auto is_meant = [&](const Field& field) {
    return have_same_letters(name, field.name) || have_same_letters(name, field.item);
  };
  if (std::ranges::any_of(shape, is_named) || std::ranges::any_of(shape, is_meant)) return false;
  call.note_unknown_name("parameter", short_text(name, kShownBytesMax));
  return true;
}

}  // namespace

void drop_unknown_names(Call& call, json::object& object, const Shape& shape) {
  for (auto* entry = object.begin(); entry != object.end();)
    entry = note_if_unknown(call, entry->key(), shape) ? object.erase(entry) : entry + 1;
  for (const Field& field : shape) {
    json::value* value = field.members.empty() ? nullptr : object.if_contains(field.name);
    const auto visit = [&](json::value& item) {
      if (item.is_object()) drop_unknown_names(call, item.get_object(), field.members);
    };
    if (value != nullptr && value->is_array()) std::ranges::for_each(value->get_array(), visit);
    if (value != nullptr && value->is_object())
      for (auto& entry : value->get_object()) visit(entry.value());
  }
}

void drop_unknown_names(Call& call, Form& form, const Shape& shape) {
  std::erase_if(form, [&](const auto& parameter) {
    const std::string_view name = parameter.first;
    return note_if_unknown(call, name.substr(0, name.find('.')), shape);
  });
}

}  // namespace kontiki::gateway::sqs
