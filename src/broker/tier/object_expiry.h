// ObjectExpiry: decides which objects retention.ms and retention.bytes take from a tiered partition. A value of its leader.
#pragma once

#include "broker/log/bucket_reader.h"
#include "multiraft/state_machine.h"
#include "partition/tier.h"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace kontiki::broker {

class ObjectExpiry {
 public:
  // Records expire by their time only after they have stood in the log for `rest_ms`. So a consumer that keeps up also gets
  // records that are old when they come.
  void let_rest(Offset high_watermark, std::int64_t steady_ms, std::int64_t rest_ms);
  // An object that may hide times stays until this has read its records. It reads only the oldest objects, and one with a
  // time in its name only once that has expired.
  void read_oldest(Downloads& downloads, LogId log_id, const partition::Tier& tier,
                   storage::Retention retention, std::int64_t wall_ms);
  // The bucket has left-out objects that end at these offsets, and have these times. The start would pass them with the
  // row that covers them, so that row waits for their time. Nothing expires by its time while they are not known.
  using LeftOutTimes = std::optional<std::map<Offset, std::int64_t>>;
  void set_left_out(LeftOutTimes times) { left_out_ = std::move(times); }
  // The end of the last object that may go, or 0. The size counts only the objects.
  Offset expired_below(const partition::Tier& tier, const storage::Retention& retention,
                       std::int64_t wall_ms) const;

 private:
  std::optional<std::int64_t> newest_of(const partition::Tier& tier, std::size_t number) const;

  // These are the largest timestamps of the few objects that read_oldest() has read, by their first offsets.
  std::map<Offset, std::int64_t> read_;
  LeftOutTimes left_out_{std::in_place};
  Offset rested_{0};
  Offset resting_{0};
  std::optional<std::int64_t> resting_since_ms_;
};

}  // namespace kontiki::broker
