// GatheredList: one list made of the lists that several shards or brokers return. Only the shard that asked reads and
// writes it; the others carry a pointer to it along.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

namespace kontiki::broker {

template <class Item>
struct GatheredList {
  std::vector<Item> items;
  std::size_t open = 0;  // calls of add() that are still to come
  std::move_only_function<void(std::vector<Item>)> done;

  void add(std::vector<Item> more) {
    std::ranges::move(more, std::back_inserter(items));
    if (--open == 0) done(std::move(items));
  }
};

}  // namespace kontiki::broker
