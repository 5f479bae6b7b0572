// gather: runs work on the shards of several partitions at once and brings the results home, in place. Items
// are values that belong to one shard at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

namespace kontiki::broker {

// Of one shard's items in one go: each may read from the log, and everything else on the shard waits meanwhile.
inline constexpr std::size_t kGatherAtOnce = 8;

template <class Shard, class Item>
struct GatherPart {
  std::vector<std::pair<std::size_t, Item>> items;  // with their places among all
  void (*work)(Shard&, Item&);
  std::move_only_function<void(Shard&, std::vector<std::pair<std::size_t, Item>>)> done;
  std::size_t next = 0;

  static void run(Shard& at, GatherPart part) {
    const std::size_t end = std::min(part.next + kGatherAtOnce, part.items.size());
    while (part.next < end) part.work(at, part.items[part.next++].second);
    if (end == part.items.size()) return part.done(at, std::move(part.items));
    at.executor().post([&at, rest = std::move(part)]() mutable { run(at, std::move(rest)); });
  }
};

// Item has a member `shard` (std::size_t). `work` runs once per item on its shard, `done` on `home` with all
// items, in their order.
template <class Item, class Shard>
void gather(Shard& home, std::vector<Item> items, void (*work)(std::type_identity_t<Shard>&, Item&),
            std::move_only_function<void(std::vector<Item>)> done) {
  struct State {
    std::vector<Item> items;
    std::size_t open = 0;
    std::move_only_function<void(std::vector<Item>)> done;
  };
  std::map<std::size_t, std::vector<std::pair<std::size_t, Item>>> by_shard;
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::size_t shard = items[i].shard;
    by_shard[shard].emplace_back(i, std::move(items[i]));
  }
  if (by_shard.empty()) return done({});
  // Read and written at home only; elsewhere it is just carried along.
  auto state = std::make_shared<State>(State{std::move(items), by_shard.size(), std::move(done)});
  for (auto& [number, part] : by_shard) {
    auto bring_home = [state, from = home.number()](Shard& at, auto worked) mutable {
      at.to_shard(from, [all = std::move(state), worked = std::move(worked)](Shard&) mutable {
        for (auto& [i, item] : worked) all->items[i] = std::move(item);
        if (--all->open == 0) all->done(std::move(all->items));
      });
    };
    home.to_shard(number, [mine = GatherPart<Shard, Item>{std::move(part), work, std::move(bring_home)}](
                              Shard& at) mutable { GatherPart<Shard, Item>::run(at, std::move(mine)); });
  }
}

}  // namespace kontiki::broker
