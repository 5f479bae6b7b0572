#include "gateway/sqs/form.h"

#include "gateway/calls/call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::gateway::sqs {
namespace {

std::optional<std::string> form_decoded(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return url_decoded(spaced);
}

// Takes what it reads out of the form, so that unknown parameters are left.
class FormReader {
 public:
  explicit FormReader(Form& form) : form_(form) {}

  json::object read_object(const std::string& prefix, const Shape& shape) {
    json::object object;
    for (const Field& field : shape) {
      const std::string name = fmt::format("{}{}", prefix, field.name);
      const bool is_plain = field.kind == Field::Kind::kText || field.kind == Field::Kind::kNumber;
      json::value value = is_plain ? read_text(name) : read_items(prefix, field);
      if (!value.is_null()) object[field.name] = std::move(value);
    }
    return object;
  }

  const std::optional<std::string>& repeated_key() const { return repeated_key_; }

 private:
  json::value read_text(const std::string& name) {
    const auto node = form_.extract(name);
    return node ? json::value(node.mapped()) : json::value();
  }

  json::value read_item(const std::string& name, const Field& field) {
    return field.members.empty() ? read_text(name) : read_object(name + ".", field.members);
  }

  // The names of the items, by their numbers. A single item may come without a number.
  std::vector<std::string> items_named(const std::string& name) const {
    const std::string prefix = name + ".";
    std::map<std::int64_t, std::string> numbered;
    bool has_any = form_.contains(name);
    for (auto at = form_.lower_bound(prefix); at != form_.end() && at->first.starts_with(prefix); ++at) {
      has_any = true;
      const std::string item = at->first.substr(0, at->first.find('.', prefix.size()));
      if (const auto number = whole_number_of(std::string_view(item).substr(prefix.size())))
        numbered.try_emplace(*number, item);
    }
    std::vector<std::string> items;
    for (auto& [number, item] : numbered) items.push_back(std::move(item));
    if (items.empty() && has_any) items.push_back(name);
    return items;
  }

  json::value read_items(const std::string& prefix, const Field& field) {
    // boto writes an empty list as its name without a value.
    const auto empty = form_.find(fmt::format("{}{}", prefix, field.name));
    const bool is_named = empty != form_.end() && empty->second.empty();
    if (is_named) form_.erase(empty);
    const std::vector<std::string> items = items_named(fmt::format("{}{}", prefix, field.item));
    if (items.empty() && !is_named) return nullptr;
    json::array list;
    json::object map;
    for (const std::string& item : items) {
      if (field.kind == Field::Kind::kList) {
        list.push_back(read_item(item, field));
        continue;
      }
      const json::value key = read_text(fmt::format("{}.{}", item, field.key));
      if (!key.is_string()) continue;
      if (!map.emplace(key.get_string(), read_item(item + ".Value", field)).second)
        repeated_key_ = std::string_view(key.get_string());
    }
    return field.kind == Field::Kind::kList ? json::value(std::move(list)) : json::value(std::move(map));
  }

  Form& form_;
  std::optional<std::string> repeated_key_;
};

}  // namespace

Outcome<> parse_form(std::string_view text, Form& form) {
  Outcome<> outcome;
  for_each_part(text, '&', [&](std::string_view part) {
    if (!outcome) return;
    const std::size_t equals = std::min(part.find('='), part.size());
    const auto name = form_decoded(part.substr(0, equals));
    auto value = form_decoded(part.substr(std::min(equals + 1, part.size())));
    if (!name || !value)
      outcome = fault(Fault::kMalformedQueryString,
                      fmt::format("The parameter {} has a wrong escape. Write % as %25.",
                                  quoted_text(part.substr(0, equals))));
    else if (form.size() >= kFormParametersMax)
      outcome = invalid(fmt::format("A request may have {} parameters.", kFormParametersMax));
    else if (!form.emplace(*name, std::move(*value)).second)
      outcome = invalid(fmt::format("The request has {} twice. Give it once.", quoted_text(*name)));
  });
  return outcome;
}

Outcome<json::object> object_of_form(Form form, const Shape& shape) {
  FormReader reader(form);
  json::object object = reader.read_object("", shape);
  if (!form.empty())
    return invalid(fmt::format("The parameter {} is unknown here.", quoted_text(form.begin()->first)));
  if (const auto& key = reader.repeated_key())
    return invalid(fmt::format("The request has the name {} twice. Give it once.", quoted_text(*key)));
  return object;
}

}  // namespace kontiki::gateway::sqs
