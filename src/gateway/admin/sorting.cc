#include "gateway/admin/sorting.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

bool is_less_value(const json::value& a, const json::value& b) {
  if (a.is_number() && b.is_number()) return a.to_number<double>() < b.to_number<double>();
  return a.is_string() && b.is_string() && a.get_string() < b.get_string();
}

}  // namespace

Outcome<Sorting> Sorting::of(const Call& call, std::string_view fields) {
  const std::string given = call.parameter("sort").value_or("");
  if (given.empty()) return Sorting{};
  const bool is_falling = given.starts_with('-');
  Sorting sorting{given.substr(is_falling ? 1 : 0), is_falling};
  bool is_known = false;
  for_each_part(fields, ' ', [&](std::string_view one) { is_known = is_known || one == sorting.field; });
  if (is_known) return sorting;
  return refuse(Code::kBadRequest,
                fmt::format("\"sort\" must be one of these, with a minus for a falling order: {}.", fields));
}

Page Sorting::needed_for(const Page& wanted) const {
  return field.empty() ? wanted : Page{wanted.filter, 0, INT32_MAX};
}

json::array Sorting::cut(json::array rows, Page wanted) const {
  if (field.empty()) return rows;
  std::vector<std::pair<const json::value*, json::value*>> order;
  for (json::value& row : rows) order.emplace_back(&row.as_object()[field], &row);
  std::ranges::sort(order, [&](const auto& a, const auto& b) {
    if (*a.first == *b.first) return a.second < b.second;
    if (a.first->is_null() || b.first->is_null()) return !a.first->is_null();
    return falls ? is_less_value(*b.first, *a.first) : is_less_value(*a.first, *b.first);
  });
  json::array shown;
  wanted.total = 0;
  for (const auto& one : order)
    if (wanted.takes_next()) shown.push_back(std::move(*one.second));
  return shown;
}

}  // namespace kontiki::gateway
