// JobOrder: what the index of a share group does with the keys and the priorities of jobs. A value.
#pragma once

#include "model/job_limits.h"
#include "model/priority.h"
#include "share/parking/page.h"

#include <cstdint>
#include <memory>

namespace kontiki::share {

class ParkedKeys;
class RateLimit;

struct JobOrder {
  bool is_ordered = true;
  std::uint64_t seed = 0;  // of the keys' hashes; every leader of the partition has the same
  std::shared_ptr<const ParkedKeys> parked_keys = {};  // null: no job is parked
  bool is_fair = false;
  std::int32_t key_concurrency = kNoJobLimit;
  std::shared_ptr<const RateLimit> key_rate = {};  // null: none
  bool has_priorities = false;                     // never with is_ordered

  bool keeps_order(KeyHash key) const { return is_ordered && key > kKeyless; }
  bool limits_keys() const { return key_concurrency != kNoJobLimit || key_rate != nullptr; }
  // The jobs of each key stand in a key queue. See docs/design/queues.md.
  bool has_key_queues() const { return is_fair || limits_keys(); }
  bool needs_keys() const { return is_ordered || has_key_queues(); }
  bool needs_all_jobs() const { return is_fair || has_priorities; }  // each has an entry
  Priority obeyed(Priority priority) const { return has_priorities ? priority : Priority::kNormal; }
};

}  // namespace kontiki::share
