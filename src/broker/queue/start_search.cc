#include "broker/queue/start_search.h"

namespace kontiki::broker {

std::optional<Offset> StartSearch::next(const PartitionLog& partition_log, WakeUp& wake_up) {
  for (;;) {
    const TimeLookup::Step step = lookup_.next(partition_log, &wake_up);
    if (step.pending) {
      pending_ = *step.pending;
      return std::nullopt;
    }
    has_failed_ = step.error != kafka::ErrorCode::kNone;
    if (has_failed_) return std::nullopt;
    const bool is_found = step.found && step.found->offset < end_;
    if (first_) return is_found ? end_ : *first_;
    if (!is_found) return end_;
    first_ = step.found->offset;
    if (!future_ms_) return first_;
    lookup_ = TimeLookup::since(std::max<std::int64_t>(*future_ms_, 0));
  }
}

}  // namespace kontiki::broker
