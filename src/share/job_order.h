// JobOrder: whether and how the index of a share group orders jobs by key. A value.
#pragma once

#include <cstdint>
#include <memory>

namespace kontiki::share {

class ParkedKeys;

struct JobOrder {
  bool is_ordered = true;
  std::uint64_t seed = 0;  // of the keys' hashes; every leader of the partition has the same
  std::shared_ptr<const ParkedKeys> parked_keys = {};  // null: no job is parked
};

}  // namespace kontiki::share
