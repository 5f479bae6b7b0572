#include "multiraft/expiry_limits.h"

#include "raft/quorum.h"

#include <algorithm>
#include <functional>
#include <limits>

namespace kontiki::multiraft {

ExpiryLimits ExpiryLimits::of(const storage::Retention& retention, std::int64_t wall_ms) {
  const auto before = [&](std::int64_t ms) { return ms < 0 || wall_ms < ms ? 0 : wall_ms - ms; };
  return {before(retention.time_ms), before(retention.finished_ms), retention.bytes, retention.keep_from};
}

ExpiryLimits ExpiryLimits::of_majority(const Configuration& members,
                                       const std::map<NodeId, ExpiryLimits>& answers) {
  // Returns the largest number that a majority reaches. No number is negative.
  const auto reached = [&](const std::function<std::int64_t(const ExpiryLimits&)>& number) {
    const Index most = raft::quorum_index(members, [&](NodeId voter) {
      const auto answer = answers.find(voter);
      return Index(answer == answers.end() ? 0 : static_cast<std::uint64_t>(number(answer->second)));
    });
    return static_cast<std::int64_t>(most.value);
  };
  constexpr std::int64_t kBytesMax = std::numeric_limits<std::int64_t>::max();
  const std::int64_t spared =
      reached([](const ExpiryLimits& one) { return one.bytes < 0 ? 0 : kBytesMax - one.bytes; });
  return {.expired_before_ms = reached(&ExpiryLimits::expired_before_ms),
          .finished_before_ms = reached(&ExpiryLimits::finished_before_ms),
          .bytes = spared == 0 ? -1 : kBytesMax - spared,
          .keep_from = Offset(reached([](const ExpiryLimits& one) { return one.keep_from.value; }))};
}

storage::Retention ExpiryLimits::narrow(storage::Retention retention, std::int64_t wall_ms) const {
  const auto longer = [&](std::int64_t own_ms, std::int64_t before_ms) {
    return own_ms < 0 || before_ms == 0 ? -1 : std::max(own_ms, wall_ms - before_ms);
  };
  retention.finished_ms = longer(retention.finished_ms, finished_before_ms);
  retention.time_ms = longer(retention.time_ms, expired_before_ms);
  retention.bytes = retention.bytes < 0 || bytes < 0 ? -1 : std::max(retention.bytes, bytes);
  retention.keep_from = std::min(retention.keep_from, std::max(keep_from, retention.below));
  return retention;
}

}  // namespace kontiki::multiraft
