// Purgatory: the fetches that wait for one partition to have more to read. Owned by its PartitionReader, used
// on the partition's shard; no I/O. A waiter is a number here, called back once; the fetch knows its shard
// and its conditions.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::broker {

struct FetchWaiter {
  std::size_t shard = 0;    // of the fetch
  std::uint64_t fetch = 0;  // its number there
  friend auto operator<=>(const FetchWaiter&, const FetchWaiter&) = default;
};

class Purgatory {
 public:
  // A waiter that is there already stays once.
  void add(const FetchWaiter& waiter) { waiters_.insert(waiter); }
  void remove(const FetchWaiter& waiter) { waiters_.erase(waiter); }
  // Everyone waiting, who from now on is not; by shard.
  std::set<FetchWaiter> take() { return std::exchange(waiters_, {}); }
  // Removes the waiter at this place, which is below size().
  FetchWaiter take_at(std::size_t place) {
    return waiters_.extract(std::next(waiters_.begin(), static_cast<std::ptrdiff_t>(place))).value();
  }
  bool empty() const { return waiters_.empty(); }
  std::size_t size() const { return waiters_.size(); }

 private:
  std::set<FetchWaiter> waiters_;  // bounded by the shards' fetch_waiters_max
};

}  // namespace kontiki::broker
