// The stored fields of ids and tokens. Encoding: docs/format/partition-snapshot.md.
#pragma once

#include "base/fields.h"
#include "partition/unique_ids.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace kontiki::partition {

struct IdFields {
  static bool places_rise(const std::vector<UniqueJobs::Id>& ids) {
    return (ids.empty() || ids.front().place >= 0) &&
           std::ranges::adjacent_find(ids, std::greater_equal(), &UniqueJobs::Id::place) == ids.end();
  }

  static void fields(auto& io, Is<IdHash> auto& self) { io(self.first, self.second); }
  static void fields(auto& io, Is<UniqueJobs::Id> auto& self) { io(self.hash, self.place); }
  // Without `more`.
  static void fields(auto& io, Is<UniqueJobs> auto& self) {
    io(self.forget_below, self.has_batch, self.at_ms, self.ids);
    io(self.producer, self.epoch, self.first_sequence, self.last_sequence);
    io.require(places_rise(self.ids) && (self.has_batch || self.ids.empty()));
  }
  static void fields(auto& io, Is<UniqueJobs::More> auto& self) {
    io(self.rule, self.group, self.free_below, self.forget_tokens_below, self.tokens);
    io.require(self.rule < IdRule::kToken && places_rise(self.tokens));
    io.require(is_until(self.rule) != self.group.empty());
  }
  static void fields(auto& io, Is<KeptId> auto& self) {
    io(self.offset, self.hash, self.rule, self.at_ms, self.transaction);
  }
};

}  // namespace kontiki::partition
