// LockEnds: why records leave their members (invariant S8). A record leaves by its member's word, or when its lock
// has ended. Every other way is the end of a session, and then the same command must take all that this member
// holds, and nothing of other members. The log has no times, so they come from samples. Part of Watch.
#pragma once

#include "sim/check/offset_ledger.h"
#include "sim/check/replay.h"
#include "sim/check/whole_logs.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

namespace kontiki::sim {

class LockEnds {
 public:
  // No replica has applied more than this at `now_us`, and one has applied it.
  void sampled(const PartitionKey& key, Index applied, std::int64_t now_us);
  // The member sends an acknowledgement of any kind.
  void acknowledging(const std::string& member, const PartitionKey& key, std::int64_t offset) {
    words_.emplace(member, key, offset);
  }
  // The whole log of a partition. Empty, or what is wrong.
  std::string judge(const PartitionKey& key, const FoundLog& log, const Losses& losses = {}) const;

 private:
  struct Holder {
    std::string member;
    Index since;
    std::int64_t lock_us = 0;
    std::int64_t ends_ms = 0;  // since 1970, as the log has it; 0: it has not
  };
  struct Sample {
    std::int64_t first_us = 0;
    std::int64_t last_us = 0;
  };
  bool may_have_ended(const PartitionKey& key, const Holder& holder, Index until) const;

  std::map<PartitionKey, std::map<Index, Sample>> samples_;
  std::set<std::tuple<std::string, PartitionKey, std::int64_t>> words_;
};

}  // namespace kontiki::sim
