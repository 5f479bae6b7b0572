// Sorting: the order that the parameter `sort` asks of a list. "lag_ms" rises, and "-lag_ms" falls. A value.
#pragma once

#include "gateway/calls/call.h"

#include <string>
#include <string_view>

namespace kontiki::gateway {

struct Sorting {
  // `fields`: those that the list can be sorted by, with blanks between them.
  static Outcome<Sorting> of(const Call& call, std::string_view fields);

  // The page that must be read before `wanted` can be cut from it: all entries, if they are to be sorted.
  Page needed_for(const Page& wanted) const;
  // Sorts the objects of such a page, and keeps those of `wanted`. Nulls come last, and equal ones keep their order.
  json::array cut(json::array rows, Page wanted) const;

  std::string field = {};  // empty: the list's own order
  bool falls = false;
};

}  // namespace kontiki::gateway
